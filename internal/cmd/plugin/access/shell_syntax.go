package access

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/mattn/go-shellwords"
)

// trailingComment matches the start of a comment after a command: a # between spaces, and then a word that is no flag.
var trailingComment = regexp.MustCompile(`^\s#\s+[^-\s]`)

// splitLine returns the words of a line, without its comment.
func splitLine(line string) ([]string, error) {
	line = strings.TrimPrefix(line, "\ufeff") // concatenated files have several byte order marks
	if strings.ContainsRune(line, 0) {
		return nil, errors.New("the command has NUL bytes, as in UTF-16 without a byte order mark: save the file as UTF-8")
	}
	words, err := splitBeforeComment(line)
	// Outside quotes, a carriage return would count as a space, and "del a\rexit" would delete a range.
	if strings.Count(strings.Trim(line, "\r"), "\r") > strings.Count(strings.Join(words, ""), "\r") {
		return nil, errors.Join(err, errors.New("the line has a carriage return outside quotes: end lines with LF or CRLF"))
	}
	return words, err
}

// splitBeforeComment returns the words before a comment. Unlike in a shell, "put colour #fff" and "put # 1" have no comment.
func splitBeforeComment(line string) ([]string, error) {
	if strings.HasPrefix(strings.TrimSpace(line), "#") {
		return nil, nil
	}
	for i, c := range line {
		if c != '#' || !trailingComment.MatchString(line[i-1:]) {
			continue
		}
		switch words, err := splitWords(line[:i-1]); {
		case err != nil: // the # is quoted
		case !lacksKeyOrValue(words):
			return words, nil
		case len(words) == 2 && words[0] == "put" && !trailingComment.MatchString(line[i+1:]): // etcdctl would ignore the words after it
			return nil, errors.New("put has a comment, but no value: quote a value that begins with #")
		}
	}
	return splitWords(line)
}

// splitWords splits a command into words, as a shell does. It drops a leading "etcdctl", which people type out of habit.
func splitWords(command string) ([]string, error) {
	parser := shellwords.NewParser()
	words, err := parser.Parse(command)
	if err != nil {
		return nil, fmt.Errorf("parse the command: %w", err)
	}
	if parser.Position >= 0 { // the parser has stopped at a shell operator, and left out the rest of the line
		return nil, errors.New("the command has one of & ; | < > outside quotes: put the whole word in quotes, as in 'a&b'")
	}
	if len(words) > 0 && words[0] == "etcdctl" {
		return words[1:], nil
	}
	return words, nil
}
