// Package untrusted decodes JSON that a tenant can write, such as an annotation, a record in a bucket or the answer of a Pod.
//
// Kubernetes' type for quantities computes 10^N for the exponent N. For "1e-999999999" that takes hours and gigabytes, and cannot be
// canceled. A number with a million digits takes minutes.
package untrusted

import (
	"bytes"
	"encoding/json"
	"errors"

	"k8s.io/apimachinery/pkg/api/resource"
)

var errSlowQuantity = errors.New("a quantity has more than 64 digits, or an exponent of more than three")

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

// MayHang reports whether text has what looks like such a quantity.
func MayHang(text []byte) bool {
	_, changed := defuse(text)
	return changed
}

// Try calls decode with a harmless copy of text. If that succeeds, it is safe to decode text itself.
func Try(text []byte, decode func(harmless []byte) error) error {
	harmless, changed := defuse(text)
	err := decode(harmless)
	if changed && errors.Is(err, resource.ErrFormatWrong) {
		return errSlowQuantity
	}
	return err
}

// defuse returns a copy of text in which such numbers have an x for one character. As quantities they then fail at once. As strings,
// such as the ID 12e3456, they still decode.
func defuse(text []byte) (defused []byte, changed bool) {
	run := 0 // of digits
	for i, c := range text {
		if run++; c < '0' || c > '9' {
			run = 0
		}
		if run == maxDigits+1 || (c == 'e' || c == 'E') && beginsLongExponent(text, i) {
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
	if len(text) == 0 || text[0] > '9' { // most cases, quickly
		return false
	}
	text = bytes.TrimLeft(text, "+-")
	rest := bytes.TrimLeft(text, digits)
	return len(text)-len(rest) >= 4 && (len(rest) == 0 || rest[0] != '-' && !isLetter(rest[0]))
}

func endsWithLetter(text []byte) bool { return len(text) > 0 && isLetter(text[len(text)-1]) }

func isLetter(c byte) bool { return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' }
