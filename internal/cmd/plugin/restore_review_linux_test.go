package plugin

import (
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestARecordedSpecNeedsConsentOnATerminal(t *testing.T) {
	for _, c := range []struct {
		flags, answer    string
		isAsked, creates bool
	}{
		{"--apply", "n\n", true, false}, {"--apply --standby", "\n", true, false}, {"--apply", "y\n", true, true},
		{"--apply --yes", "n\n", false, true},
	} {
		keyboard, terminal := openTerminal(t)
		_, err := keyboard.WriteString(c.answer)
		kubetest.Must(t, err)
		st := withRecord(t, "demo", recordedSpec(t, "extraArgs: {feature-gates: A=true}"))
		st.in = terminal
		out, isCreated, err := restoreRecord(t, st, c.flags)
		if isCreated != c.creates || (err == nil) != c.creates || strings.Contains(out, "[y/N]") != c.isAsked {
			t.Errorf("%s, answer %q: created %t, %v\n%s", c.flags, c.answer, isCreated, err, out)
		}
		beforeQuestion, _, _ := strings.Cut(out, "[y/N]")
		contains(t, beforeQuestion, "feature-gates: A=true", "Note: the restore point is revision")
	}
}

func TestATimeoutEndsAQuestion(t *testing.T) {
	keyboard, terminal := openTerminal(t)
	late := time.AfterFunc(5*time.Second, func() { _, _ = keyboard.WriteString("n\n") })
	out := testEnv{state: roomyState(1), in: terminal}.transcript(t, "defrag demo --timeout 100ms")
	if !late.Stop() {
		t.Errorf("it has waited for the answer:\n%s", out)
	}
}
