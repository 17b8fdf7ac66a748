package textfile

import "strings"

// Value returns the content of a file with one value, such as a username, without byte order mark and final line breaks.
func Value(data string) string { return strings.TrimRight(string(Decode([]byte(data))), "\n") }

// Invisible says what a reader does not see in a value, as in "ends with a line break", or returns "". It never quotes the value.
func Invisible(value string) string {
	if strings.HasPrefix(value, "\xff\xfe") || strings.HasPrefix(value, "\xfe\xff") {
		return "is in UTF-16 with a byte order mark"
	}
	var found []string
	if strings.HasPrefix(value, byteOrderMark) {
		found = append(found, "begins with a byte order mark")
	}
	switch {
	case strings.TrimRight(value, "\r\n") != value:
		found = append(found, "ends with a line break")
	case strings.ContainsAny(value, "\r\n"):
		found = append(found, "contains a line break")
	}
	return strings.Join(found, " and ")
}

// Hint returns a suffix for the message about a rejected value, as in "; the password ends with a line break", or "".
func Hint(what, value string) string {
	if found := Invisible(value); found != "" {
		return "; " + what + " " + found
	}
	return ""
}
