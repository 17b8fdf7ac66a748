package operator

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
)

// maxNoteBytes is the longest note that the API server accepts for an Event.
const maxNoteBytes = 1024

// NewRecorder returns the recorder of the operator's Events.
func NewRecorder(mgr ctrl.Manager) events.EventRecorder {
	return truncatingRecorder{mgr.GetEventRecorder("etcd-operator")}
}

// truncatingRecorder truncates notes that are too long. The API server would reject the whole Event.
type truncatingRecorder struct{ events.EventRecorder }

// Eventf implements events.EventRecorder.
func (r truncatingRecorder) Eventf(regarding, related runtime.Object, kind, reason, action, note string, args ...any) {
	r.EventRecorder.Eventf(regarding, related, kind, reason, action, "%s", shorten(fmt.Sprintf(note, args...)))
}

// shorten cuts a note to maxNoteBytes, never in the middle of a UTF-8 character.
func shorten(note string) string {
	const more = "…"
	if len(note) <= maxNoteBytes {
		return note
	}
	end := maxNoteBytes - len(more)
	for !utf8.RuneStart(note[end]) {
		end--
	}
	return strings.TrimRight(note[:end], " ") + more
}
