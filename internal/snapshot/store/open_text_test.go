package store

import "testing"

func TestCredentialsAreReadAsEditorsSaveThem(t *testing.T) {
	for _, text := range []string{"k", " k\r\n", "\ufeffk\r", "\xff\xfek\x00\r\x00\n\x00"} {
		access := Access{Secret: func(string) string { return text }}
		if got := access.value("key"); got != "k" {
			t.Errorf("%q: got %q", text, got)
		}
	}
}
