// Command chart-docs describes the values of charts from the comments in their values.yaml:
//
//	chart-docs CHART...
//
// It writes the table of values in the README.md of each chart, and the descriptions in its values.schema.json.
package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// The table of values is between these lines of README.md.
const (
	tableBegin = "<!-- The table is generated from values.yaml. -->\n"
	tableEnd   = "<!-- End of the table. -->\n"
)

func main() {
	for _, chart := range os.Args[1:] {
		if err := describe(chart); err != nil {
			fmt.Fprintf(os.Stderr, "chart-docs: describe %s: %v\n", chart, err)
			os.Exit(1)
		}
	}
}

// value is one setting of a chart.
type value struct {
	path        []string
	value       *yaml.Node
	description string
}

func describe(chart string) error {
	root, err := readYAML(filepath.Join(chart, "values.yaml"))
	if err != nil {
		return err
	}
	values := collect(root, nil, "")
	for _, v := range values {
		if v.description == "" {
			return fmt.Errorf("value %s has no comment", strings.Join(v.path, "."))
		}
	}
	if err := writeTable(filepath.Join(chart, "README.md"), values); err != nil {
		return err
	}
	return writeSchema(filepath.Join(chart, "values.schema.json"), values)
}

func readYAML(file string) (*yaml.Node, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var document yaml.Node
	if err := yaml.Unmarshal(text, &document); err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	if len(document.Content) != 1 || document.Content[0].Kind != yaml.MappingNode {
		return nil, fmt.Errorf("read %s: the top level is not a mapping", file)
	}
	return document.Content[0], nil
}

// collect returns the values below a mapping. A value without a comment inherits the comment of its parent. A nested mapping counts as one
// value, unless one of its keys has a comment.
func collect(mapping *yaml.Node, path []string, inherited string) (all []value) {
	for i := 0; i < len(mapping.Content); i += 2 {
		key, node := mapping.Content[i], mapping.Content[i+1]
		description := comment(key)
		if description == "" {
			description = inherited
		}
		here := slices.Concat(path, []string{key.Value})
		if hasComments(node) {
			all = append(all, collect(node, here, description)...)
		} else {
			all = append(all, value{here, node, description})
		}
	}
	return all
}

func hasComments(node *yaml.Node) bool {
	if node.Kind != yaml.MappingNode {
		return false
	}
	for i := 0; i < len(node.Content); i += 2 {
		if comment(node.Content[i]) != "" {
			return true
		}
	}
	return false
}

// comment returns the text directly above a key. Text above an empty line is not about the key.
func comment(key *yaml.Node) string {
	blocks := strings.Split(key.HeadComment, "\n\n")
	lines := strings.Split(blocks[len(blocks)-1], "\n")
	for i, line := range lines {
		lines[i] = strings.TrimSpace(strings.TrimPrefix(line, "#"))
	}
	return strings.Join(lines, " ")
}

func writeTable(file string, values []value) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	before, rest, found := strings.Cut(string(text), tableBegin)
	_, after, foundEnd := strings.Cut(rest, tableEnd)
	if !found || !foundEnd {
		return fmt.Errorf("README.md needs the lines %q and %q around the table of values", tableBegin, tableEnd)
	}
	var table strings.Builder
	table.WriteString("| Value | Default | Purpose |\n|---|---|---|\n")
	for _, v := range values {
		shown, err := compact(v.value)
		if err != nil {
			return err
		}
		if shown == `""` {
			shown = ""
		} else {
			shown = "`" + shown + "`"
		}
		fmt.Fprintf(&table, "| `%s` | %s | %s |\n", strings.Join(v.path, "."), cell(shown), cell(v.description))
	}
	return os.WriteFile(file, []byte(before+tableBegin+table.String()+tableEnd+after), 0o644)
}

func cell(text string) string { return strings.ReplaceAll(text, "|", `\|`) }
