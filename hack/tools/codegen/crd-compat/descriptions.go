package main

import (
	"maps"
	"regexp"
	"slices"
)

// softBreak matches a line break inside a paragraph or a list item.
var softBreak = regexp.MustCompile(`(\S)\n[ \t]*([^\s*-]|[*-]\S)`)

// unwrapDescriptions removes the line breaks of Go comments. "kubectl explain" wraps each line again, which would leave ragged text.
func unwrapDescriptions(schema node) {
	if text, ok := schema["description"].(string); ok {
		schema["description"] = softBreak.ReplaceAllString(text, "$1 $2")
	}
	for _, field := range children(schema) {
		unwrapDescriptions(field)
	}
}

// dropDescriptions removes the descriptions inside a copy of a type. "kubectl apply" accepts no definition of more than 256 KiB.
func dropDescriptions(schema node) {
	for _, field := range children(schema) {
		delete(field, "description")
		dropDescriptions(field)
	}
}

// children returns the schemas of an object's fields, or of a list's items.
func children(schema node) (all []node) {
	for _, inner := range append(slices.Collect(maps.Values(at(schema, "properties"))), schema["items"]) {
		if field := at(inner); field != nil {
			all = append(all, field)
		}
	}
	return all
}
