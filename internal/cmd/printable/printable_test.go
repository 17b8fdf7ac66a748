package printable

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

func TestAWriterPassesOnlyLineFeedsAndOwnSequences(t *testing.T) {
	for text, want := range map[string]string{
		"größe █ \"a\" \\ \ufffd\n":  "größe █ \"a\" \\ \ufffd\n",
		"\x00\a\t\r\x1b[31m\x7f":     `\x00\a\t\r\x1b[31m\x7f`,
		"\u0085\u009b\x9b\xff":       `\u0085\u009b\x9b\xff`,
		"\u202e\u2066\u2028\u2029":   `\u202e\u2066\u2028\u2029`,
		Escape + "[1m" + Line("a\n"): "\x1b[1ma\\n",
	} {
		var out strings.Builder
		if n, err := fmt.Fprint(Writer{&out}, text); err != nil || n != len(text) || out.String() != want {
			t.Errorf("%q became %q (%d, %v), want %q", text, &out, n, err, want)
		}
	}
}

func TestAShellReadsAPrintedWordAsItsText(t *testing.T) {
	for _, text := range []string{"", "s3://a/b", "it's $HOME; *", "a\n'b\\", "\x1b[2J\xffa\u202e", "kubectl etcd x"} {
		word := Text(ShellWord(text))
		got, err := exec.Command("bash", "-c", "printf '<%s>' "+word).Output()
		if err != nil || string(got) != "<"+text+">" || strings.Contains(word, "\n") || strings.Contains(word, "kubectl ") {
			t.Errorf("%q is printed as %s, which the shell reads as %q (%v)", text, word, got, err)
		}
	}
}
