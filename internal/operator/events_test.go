package operator

import (
	"strings"
	"testing"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/runtime"
)

// lastNote is an event recorder that keeps the note of the last Event.
type lastNote string

func (n *lastNote) Eventf(_, _ runtime.Object, _, _, _, note string, args ...any) {
	if note != "%s" || len(args) != 1 {
		panic("the note would be formatted twice")
	}
	*n = lastNote(args[0].(string))
}

func TestNotesOfEventsAreCutTo1024Bytes(t *testing.T) {
	var got lastNote
	for _, note := range []string{
		"100 % of them", strings.Repeat("x", 1024), strings.Repeat("ä", 512), strings.Repeat("y", 1025), "z" + strings.Repeat("ä", 2000),
	} {
		truncatingRecorder{&got}.Eventf(nil, nil, "", "", "", "%s", note)
		switch text, cut := strings.CutSuffix(string(got), "…"); {
		case len(note) <= 1024 && string(got) != note:
			t.Errorf("a note of %d bytes was changed", len(note))
		case len(note) > 1024 && (!cut || len(got) > 1024 || len(got) < 1020 || !strings.HasPrefix(note, text) || !utf8.ValidString(text)):
			t.Errorf("a note of %d bytes became %d bytes: %q", len(note), len(got), got)
		}
	}
}
