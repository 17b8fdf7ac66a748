package textfile

import "testing"

func TestTextIsDecodedAndItsInvisiblePartsAreNamed(t *testing.T) {
	for _, c := range []struct{ data, text, invisible string }{
		{"", "", ""},
		{" a\xe4 ", " a\xe4 ", ""},
		{"a\r", "a\n", "ends with a line break"},
		{"a\r\n\rb\nc", "a\n\nb\nc", "contains a line break"},
		{"\ufeffa\r\n\ufeffb\n", "a\nb\n", "begins with a byte order mark and ends with a line break"},
		{"\xff\xfe\xe4\x00\r\x00\n\x00", "\u00e4\n", "is in UTF-16 with a byte order mark"},
		{"\xfe\xff\x00a\x00", "a\ufffd", "is in UTF-16 with a byte order mark"},
	} {
		if text, invisible := string(Decode([]byte(c.data))), Invisible(c.data); text != c.text || invisible != c.invisible {
			t.Errorf("%q: got %q and %q", c.data, text, invisible)
		}
	}
}
