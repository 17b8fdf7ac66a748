// Package untrusted decodes JSON that a tenant can write, such as an annotation, a record in a bucket or a Pod's response.
//
// resource.Quantity computes 10^N for the exponent N. For "1e-999999999" that takes hours and gigabytes, and cannot be
// canceled. A number with a million digits takes minutes.
package untrusted

import (
	"bytes"
	"encoding/json"
	"errors"

	"k8s.io/apimachinery/pkg/api/resource"
)

var errSlowQuantity = errors.New("a quantity has more than 64 digits, or an exponent of more than three digits")

// Decode is json.Unmarshal, except that a quantity with too many digits or too long an exponent is an error.
func Decode[T any](text []byte) (value T, err error) {
	if MayHang(text) {
		err = Try(text, func(harmless []byte) error { return json.Unmarshal(harmless, new(T)) })
	}
	if err == nil {
		err = json.Unmarshal(text, &value)
	}
	return value, err
}

// MayHang reports whether text seems to contain a quantity that is too slow to parse.
func MayHang(text []byte) bool {
	_, changed := defuse(text)
	return changed
}

// Try calls decode with a copy of text in which slow quantities are made invalid. If that succeeds, it is safe to decode text itself.
func Try(text []byte, decode func(harmless []byte) error) error {
	harmless, changed := defuse(text)
	err := decode(harmless)
	if changed && errors.Is(err, resource.ErrFormatWrong) {
		return errSlowQuantity
	}
	return err
}

// defuse replaces one character of each slow number with an x: 1e-999999999 becomes 1x-999999999. In a quantity field, the result fails
// to parse at once. In a string field, such as the ID 12e3456, it still decodes.
func defuse(text []byte) (defused []byte, changed bool) {
	run := 0 // consecutive digits
	for i, c := range text {
		run++
		if c < '0' || c > '9' {
			run = 0
		}
		longExponent := (c == 'e' || c == 'E') && beginsLongExponent(text, i)
		if run == maxDigits+1 || longExponent {
			if !changed {
				defused = bytes.Clone(text)
				changed = true
			}
			defused[i] = 'x'
		}
	}
	if !changed {
		return text, false
	}
	return defused, true
}

const (
	digits    = "0123456789"
	maxDigits = 64
)

func beginsLongExponent(text []byte, at int) bool {
	return isLongExponent(text[at+1:]) && !endsWithLetter(bytes.TrimRight(text[:at], digits+".+-"))
}

func isLongExponent(text []byte) bool {
	if len(text) == 0 || text[0] > '9' { // fast path
		return false
	}
	text = bytes.TrimLeft(text, "+-")
	rest := bytes.TrimLeft(text, digits)
	partOfWord := len(rest) > 0 && (rest[0] == '-' || isLetter(rest[0])) // as in a UID
	return len(text)-len(rest) >= 4 && !partOfWord
}

func endsWithLetter(text []byte) bool { return len(text) > 0 && isLetter(text[len(text)-1]) }

func isLetter(c byte) bool { return ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') }
