package authentication

import (
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestAuthReadySaysThatARunningClusterIsStillOpen(t *testing.T) {
	w := newWorld(t, fullAuth())
	w.settle()
	w.expectReady(v1alpha2.ReasonCredentialsMissing, "authentication is off, so every client that can connect has full access")
}
