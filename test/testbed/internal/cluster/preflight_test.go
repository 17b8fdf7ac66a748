package cluster

import (
	"strings"
	"testing"
)

func TestUpChecksTheMachineBeforeItBuilds(t *testing.T) {
	t.Setenv("PATH", t.TempDir()) // without go and apt-get, nothing is built or installed
	err := stopped(t).Up(t.Context(), UpOptions{With: []string{"azure"}})
	if err == nil || !strings.Contains(err.Error(), "azure needs npm") {
		t.Errorf("the error does not name npm: %v", err)
	}
}
