// Package wording_test checks that all text of the project is clear English: comments, messages, help and docs.
package wording_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const root = "../.."

// forbidden are patterns that readers have to decode, and what to write instead.
var forbidden = []struct{ pattern, instead string }{
	{`(^|[.;:] )(who|whoever|whom|nobody|what|whatever) [^?]*$`, "name the subject: Clients that..., The operator..."},
	{`\b(is|are|be|was|were|been) told\b`, "gets, is reported, reads"},
	{`\bcom(e|es|ing) by (a|an|it|its|the|them|what)\b`, "gets"},
	{`\bbe (it|they|that) (a|an|the|of|for|by|in|on)\b`, "whether ... or ..., also"},
	{`\bdata (that )?(are|were|have|do|differ|stay|come|belong)\b`, "data is, data was, ..."},
	{`\b(in vain|anew|for good|all the same|but for)\b`, "without result, again, permanently, anyway, except"},
}

// paraphrases replace a term of etcd or Kubernetes. They are checked in the product's code. CONTRIBUTING.md has the whole table.
var paraphrases = []struct{ pattern, instead string }{
	{`\b(next|each|every|this|same) pass\b`, "reconcile"},
	{`\b(moves?|takes?|has|gets?|loses?) the lead\b`, "leadership"},
	{`\bdrops? the history\b`, "compacts"},
	{`\bServices? leads? to\b`, "routes to"},
	{`\b(needs?|lacks?|more|no) rights\b`, "RBAC permissions"},
	{`\b(its|their) turn\b`, "concurrency slot"},
	{`\bmembers? in memory\b`, "in-memory member"},
}

var productCode = regexp.MustCompile(`^\.\./\.\./(api|cmd|internal)/.*\.go:`)

func TestTheProductUsesTheTermsOfTheField(t *testing.T) {
	texts := slices.DeleteFunc(collect(t), func(one text) bool {
		return !productCode.MatchString(one.place) || strings.Contains(one.place, "_test.go")
	})
	for _, p := range paraphrases {
		pattern := regexp.MustCompile("(?i)" + p.pattern)
		for _, text := range texts {
			if found := pattern.FindString(text.words); found != "" {
				t.Errorf("%s: %q\n\tbetter: %s", text.place, found, p.instead)
			}
		}
	}
}

// exceptions are texts that say it best, by a part of their sentence.
var exceptions = []string{
	"What to do",              // the head of a column
	"with equal data have",    // the members have equal hashes
	"without their data were", // the members were replaced
}

func TestTheProjectSpeaksPlainEnglish(t *testing.T) {
	texts := collect(t)
	for _, f := range forbidden {
		pattern := regexp.MustCompile("(?i)" + f.pattern)
		for _, text := range texts {
			for _, sentence := range sentences(text.words) {
				if pattern.MatchString(sentence) && !excepted(sentence) {
					t.Errorf("%s: %q\n\tbetter: %s", text.place, sentence, f.instead)
				}
			}
		}
	}
}

func excepted(sentence string) bool {
	for _, part := range exceptions {
		if strings.Contains(sentence, part) {
			return true
		}
	}
	return false
}

// skipped matches the paths of folders that are hidden, or that a build writes.
var skipped = regexp.MustCompile(`/(\.[^./][^/]*|bin|dist)$|^\.\./\.\./release$`)

// scenarios matches the scenario files of the planner. They are the only test data that is checked.
var scenarios = regexp.MustCompile(`/internal/plan/(\w+/)?testdata/.*\.txt$`)

// commented matches the names of the other files whose # comments are checked.
var commented = regexp.MustCompile(`^(.*\.sh|Makefile|\.golangci\.yml|values\.yaml)$`)

type text struct{ place, words string }

// collect reads comments and messages of Go files, all docs, and the # comments of scenarios, scripts and configuration.
func collect(t *testing.T) (all []text) {
	t.Helper()
	only := os.Getenv("WORDING_ONLY") // a part of the path, for work on a few files
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && skipped.MatchString(path):
			return fs.SkipDir
		case !strings.Contains(path, only) || strings.Contains(path, "zz_generated") || strings.Contains(path, "test/wording"):
			return nil
		}
		switch {
		case scenarios.MatchString(path):
			all = append(all, inComments(t, path)...)
		case strings.Contains(path, "/testdata/"):
		case filepath.Ext(path) == ".go":
			all = append(all, inGo(t, path)...)
		case filepath.Ext(path) == ".md":
			all = append(all, inMarkdown(t, path)...)
		case commented.MatchString(d.Name()):
			all = append(all, inComments(t, path)...)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func inGo(t *testing.T, path string) (all []text) {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, nil, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	at := func(n ast.Node) string { return fmt.Sprintf("%s:%d", path, files.Position(n.Pos()).Line) }
	for _, group := range file.Comments {
		for paragraph := range strings.SplitSeq(group.Text(), "\n\n") {
			all = append(all, text{at(group), paragraph})
		}
	}
	if strings.HasSuffix(path, "_test.go") {
		return all // what tests compare with is not for people
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.ImportSpec:
			return false
		case *ast.BasicLit:
			if words, err := strconv.Unquote(n.Value); n.Kind == token.STRING && err == nil && strings.Count(words, " ") > 2 {
				all = append(all, text{at(n), words})
			}
		}
		return true
	})
	return all
}

func inMarkdown(t *testing.T, path string) (all []text) {
	t.Helper()
	code := false
	paragraph := text{}
	for i, line := range lines(t, path) {
		fence := strings.HasPrefix(strings.TrimSpace(line), "```")
		if code = code != fence; code || fence || line == "" || strings.HasPrefix(line, "#") || strings.HasPrefix(line, "|") {
			all = append(all, paragraph)
			paragraph = text{place: fmt.Sprintf("%s:%d", path, i+2)}
			if strings.HasPrefix(line, "|") {
				for cell := range strings.SplitSeq(line, "|") {
					all = append(all, text{fmt.Sprintf("%s:%d", path, i+1), cell})
				}
			}
			continue
		}
		paragraph.words += " " + strings.TrimLeft(line, "-* >")
	}
	return append(all, paragraph)
}

// trailingComment matches a comment after code, such as the help of a make target or the problem of a member in a scenario.
var trailingComment = regexp.MustCompile(`\s##? (.*)`)

// inComments reads the # comments of a file. Consecutive comment lines form one text, up to an empty comment line.
func inComments(t *testing.T, path string) (all []text) {
	t.Helper()
	continued := false
	for i, line := range lines(t, path) {
		place := fmt.Sprintf("%s:%d", path, i+1)
		line = strings.TrimSpace(line)
		words := strings.TrimLeft(line, "#")
		isComment := words != line && words != "" && !strings.HasPrefix(line, "#!")
		switch {
		case isComment && continued:
			all[len(all)-1].words += " " + words
		case isComment:
			all = append(all, text{place, words})
		default:
			if match := trailingComment.FindStringSubmatch(line); match != nil {
				all = append(all, text{place, match[1]})
			}
		}
		continued = isComment
	}
	return all
}

func lines(t *testing.T, path string) []string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(string(content), "\n")
}

var end = regexp.MustCompile(`[.!?](\s+|$)`)

// sentences splits a text after full stops, with white space made single.
func sentences(words string) (all []string) {
	words = strings.Join(strings.Fields(words), " ")
	for words != "" {
		at := end.FindStringIndex(words)
		if at == nil {
			return append(all, words)
		}
		all = append(all, words[:at[0]+1])
		words = words[at[1]:]
	}
	return all
}
