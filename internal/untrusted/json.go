// Package untrusted decodes JSON that a tenant can write, such as an annotation, a record in a bucket or the answer of a Pod.
//
// Kubernetes' type for quantities computes 10^N for the exponent N. For "1e-999999999" that takes hours and gigabytes, and cannot be
// canceled.
package untrusted

import (
	"bytes"
	"encoding/json"
	"errors"

	"k8s.io/apimachinery/pkg/api/resource"
)

var errExponent = errors.New("the exponent of a quantity has more than three digits")

// Decode is json.Unmarshal, except that a quantity with an exponent of four or more digits is an error.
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
		return errExponent
	}
	return err
}

// defuse returns a copy of text in which such numbers have an x for their e. As quantities they then fail at once. As strings, such as
// the ID 12e3456, they still decode.
func defuse(text []byte) (defused []byte, changed bool) {
	for i, c := range text {
		if (c == 'e' || c == 'E') && isLongExponent(text[i+1:]) && !endsWithLetter(bytes.TrimRight(text[:i], digits+".+-")) {
			if !changed {
				defused, changed = bytes.Clone(text), true
			}
			defused[i] = 'x'
		}
	}
	if !changed {
		return text, false
	}
	return defused, true
}

const digits = "0123456789"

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
