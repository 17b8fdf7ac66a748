package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"go.yaml.in/yaml/v3"
)

// maxWidth is the length up to which an object of the schema stays on one line.
const maxWidth = 140

// writeSchema sets the descriptions of values in a JSON schema, and keeps everything else, also the order of keys.
func writeSchema(file string, values []value) error {
	schema, err := readYAML(file) // JSON is also YAML, whose parser keeps the order
	if err != nil {
		return err
	}
	for _, v := range values {
		node := schema
		for _, key := range v.path {
			if properties := get(node, "properties"); properties != nil {
				node = get(properties, key)
			} else {
				node = nil
			}
			if node == nil {
				return fmt.Errorf("values.schema.json has no property for the value %s", strings.Join(v.path, "."))
			}
		}
		setDescription(node, v.description)
	}
	text, err := render(schema, "")
	if err != nil {
		return err
	}
	return os.WriteFile(file, []byte(text+"\n"), 0o644)
}

func get(mapping *yaml.Node, key string) *yaml.Node {
	for i := 0; i < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return mapping.Content[i+1]
		}
	}
	return nil
}

func setDescription(node *yaml.Node, text string) {
	description := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text}
	if old := get(node, "description"); old != nil {
		*old = *description
		return
	}
	key := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: "description"}
	node.Content = append([]*yaml.Node{key, description}, node.Content...)
}

// render returns a node as JSON. Objects and lists that are too long for one line have one entry on each line.
func render(node *yaml.Node, indent string) (string, error) {
	short, err := compact(node)
	if err != nil || node.Kind == yaml.ScalarNode || len(indent)+len(short) <= maxWidth {
		return short, err
	}
	deeper := indent + "  "
	var lines []string
	step, begin, end := 1, "[", "]"
	if node.Kind == yaml.MappingNode {
		step, begin, end = 2, "{", "}"
	}
	for i := 0; i < len(node.Content); i += step {
		text, err := render(node.Content[i+step-1], deeper)
		if err != nil {
			return "", err
		}
		if step == 2 {
			text = quote(node.Content[i].Value) + ": " + text
		}
		lines = append(lines, deeper+text)
	}
	return begin + "\n" + strings.Join(lines, ",\n") + "\n" + indent + end, nil
}

// compact returns a node as JSON on one line.
func compact(node *yaml.Node) (string, error) {
	var parts []string
	switch node.Kind {
	case yaml.MappingNode:
		for i := 0; i < len(node.Content); i += 2 {
			text, err := compact(node.Content[i+1])
			if err != nil {
				return "", err
			}
			parts = append(parts, quote(node.Content[i].Value)+": "+text)
		}
		return "{" + strings.Join(parts, ", ") + "}", nil
	case yaml.SequenceNode:
		for _, item := range node.Content {
			text, err := compact(item)
			if err != nil {
				return "", err
			}
			parts = append(parts, text)
		}
		return "[" + strings.Join(parts, ", ") + "]", nil
	default:
	}
	var scalar any
	if err := node.Decode(&scalar); err != nil {
		return "", err
	}
	if text, is := scalar.(string); is {
		return quote(text), nil
	}
	text, err := json.Marshal(scalar)
	return string(text), err
}

func quote(text string) string {
	var quoted bytes.Buffer
	encoder := json.NewEncoder(&quoted)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(text) // a string and a buffer never fail
	return strings.TrimSpace(quoted.String())
}
