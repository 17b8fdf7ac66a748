// Package manual reads commands and manifests from the manual, so that tests run what users read.
package manual

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// folder is relative to test/e2e.
const folder = "../../docs/operations"

// Section is the text between two headings.
type Section struct {
	Link      string    // such as recovery.md#try-a-recovery, or only the page for the text below its title
	Chapter   string    // link of the enclosing section of the second level
	Steps     []Command // from code blocks and numbered steps
	Mentions  []Command // from other sentences and tables
	Manifests []string
	Scripts   []Script // the code blocks for a shell, unchanged
}

// Command is a line for a shell.
type Command struct {
	Text  string
	Fails bool // the page shows an error as its output, or has the comment "# fails"
}

var (
	heading      = regexp.MustCompile(`^(##+) (.*)`)
	notInAnchors = regexp.MustCompile(`[^a-z0-9 -]`)
	numbered     = regexp.MustCompile(`^(\| )?\d+\. `)
	inline       = regexp.MustCompile("`(kubectl [^`]+)`")
	comment      = regexp.MustCompile(`(^|\s+)# .*`)
	assignment   = regexp.MustCompile(`^\w+=\S+$`)
	continuation = regexp.MustCompile(`(?:\\|(&&|\|))(?: +# .*)?\n\s*`)
)

// Read returns the sections of a page. Its path is relative to docs/operations.
func Read(page string) ([]*Section, error) {
	text, err := os.ReadFile(filepath.Join(folder, page))
	if err != nil {
		return nil, fmt.Errorf("read the manual: %w", err)
	}
	all := []*Section{{Link: page, Chapter: page}}
	for i, part := range strings.Split(string(text), "```") {
		if i%2 == 1 {
			all[len(all)-1].addBlock(part)
			continue
		}
		for line := range strings.Lines(strings.ReplaceAll(part, "\n   ", " ")) { // an indented line continues a step
			s := all[len(all)-1]
			title := heading.FindStringSubmatch(line)
			if title == nil {
				s.addProse(line)
				continue
			}
			anchor := strings.ReplaceAll(notInAnchors.ReplaceAllString(strings.ToLower(title[2]), ""), " ", "-")
			next := &Section{Link: page + "#" + anchor, Chapter: s.Chapter}
			if title[1] == "##" {
				next.Chapter = next.Link
			}
			all = append(all, next)
		}
	}
	return all, nil
}

func (s *Section) addProse(line string) {
	for _, span := range inline.FindAllStringSubmatch(line, -1) {
		if numbered.MatchString(line) {
			s.Steps = append(s.Steps, Command{Text: span[1]})
		} else {
			s.Mentions = append(s.Mentions, Command{Text: span[1]})
		}
	}
}

func (s *Section) addBlock(block string) {
	language, body, _ := strings.Cut(block, "\n")
	if language == "yaml" {
		s.Manifests = append(s.Manifests, body)
		return
	}
	isScript := slices.Contains([]string{"sh", "bash", "shell"}, language)
	if isScript {
		s.Scripts = append(s.Scripts, Script{Text: body})
	} else if language == "text" && len(s.Scripts) > 0 {
		s.Scripts[len(s.Scripts)-1].Output += body
	}
	s.addSteps(body, isScript)
}

func (s *Section) addSteps(body string, isScript bool) {
	variables := "" // each command gets a shell of its own
	for rest := continuation.ReplaceAllString(body, "$1"); rest != ""; {
		var line string
		line, rest, _ = strings.Cut(rest, "\n")
		text, hasPrompt := strings.CutPrefix(strings.TrimSpace(comment.ReplaceAllString(line, "")), "$ ")
		isCommand := isScript || hasPrompt || strings.HasPrefix(text, "kubectl ")
		if isCommand && assignment.MatchString(text) {
			variables += text + "; "
		} else if isCommand && text != "" {
			fails := strings.Contains(line, "# fails") || strings.HasPrefix(strings.ToLower(rest), "error")
			s.Steps = append(s.Steps, Command{Text: variables + text, Fails: fails})
		}
	}
}

// Find returns the section of a link.
func Find(link string) (*Section, error) {
	page, _, _ := strings.Cut(link, "#")
	all, err := Read(page)
	if err != nil {
		return nil, err
	}
	for _, s := range all {
		if s.Link == link {
			return s, nil
		}
	}
	return nil, fmt.Errorf("find %s: the page has no such heading", link)
}

// Commands returns the steps of a section that match a regular expression. If none does, it returns the first mention that matches.
func Commands(link, pattern string) ([]Command, error) {
	s, err := Find(link)
	if err != nil {
		return nil, err
	}
	wanted, err := regexp.Compile(pattern)
	if err != nil {
		return nil, fmt.Errorf("find commands in %s: %w", link, err)
	}
	differs := func(c Command) bool { return !wanted.MatchString(c.Text) }
	if steps := slices.DeleteFunc(s.Steps, differs); len(steps) > 0 {
		return steps, nil
	}
	if mentions := slices.DeleteFunc(s.Mentions, differs); len(mentions) > 0 {
		return mentions[:1], nil
	}
	return nil, fmt.Errorf("find commands in %s: none matches %q", link, pattern)
}
