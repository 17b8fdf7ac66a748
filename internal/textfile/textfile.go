// Package textfile reads text as editors and shells write it.
package textfile

import (
	"bytes"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const byteOrderMark = "\ufeff"

// Decode returns the text in UTF-8, with \n for CRLF and CR. It recognizes UTF-16 by its byte order mark. It drops that mark at the start
// of every line, because concatenated files have several. It damages binary data.
func Decode(data []byte) []byte {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), data) // invalid UTF-16 becomes U+FFFD, without an error
	for _, lineBreak := range []string{"\r\n", "\r", "\n" + byteOrderMark} {
		text = bytes.ReplaceAll(text, []byte(lineBreak), []byte("\n"))
	}
	return bytes.TrimPrefix(text, []byte(byteOrderMark))
}
