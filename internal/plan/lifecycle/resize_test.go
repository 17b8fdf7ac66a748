package lifecycle

import (
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func TestResizeThatNobodyHadToAskForIsDoneAtOnce(t *testing.T) {
	for asked, want := range map[bool]model.ResizePhase{false: model.ResizeApplied, true: model.ResizeAsked} {
		if got := ChooseResize(ResizeFacts{Method: model.InPlaceOnly, Begun: true, Applied: true, Asked: asked}); got.Phase != want {
			t.Errorf("asked: %t; got the phase %d, want %d", asked, got.Phase, want)
		}
	}
}
