package main

import (
	"errors"
	"os"
	"regexp"
	"strings"
)

// link matches a relative link of Markdown.
var link = regexp.MustCompile(`\]\(([^:)#]+(#[^)]*)?)\)`)

// writeNotes writes what users have to know when they upgrade: the section of this version in the changelog, or the unreleased one.
func (r release) writeNotes() error {
	changelog, err := os.ReadFile("CHANGELOG.md")
	if err != nil {
		return err
	}
	notes := section(string(changelog), r.version)
	if notes == "" {
		notes = section(string(changelog), "Unreleased")
	}
	if notes == "" {
		return errors.New("CHANGELOG.md has neither a section for this version nor a section [Unreleased]")
	}
	return r.write("notes.md", []byte(r.linkAbsolutely(notes)))
}

// linkAbsolutely turns relative links into URLs of the files at the tag of this version, if the repository is known.
func (r release) linkAbsolutely(text string) string {
	if r.repository == "" {
		return text
	}
	return link.ReplaceAllString(text, "]("+r.tree()+"$1)")
}

// section returns the text below the heading of a version.
func section(changelog, version string) string {
	_, rest, found := strings.Cut(changelog, "\n## ["+version+"]")
	if !found {
		return ""
	}
	_, text, _ := strings.Cut(rest, "\n") // the heading may end with a date
	text, _, _ = strings.Cut(text, "\n## ")
	return strings.TrimSpace(text) + "\n"
}
