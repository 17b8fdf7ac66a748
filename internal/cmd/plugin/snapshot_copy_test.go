package plugin

import (
	"fmt"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestCopyDoesNotTakeTheLocationOfItsOriginalForANewSnapshot(t *testing.T) {
	o := snapshotObject("earlier", time.Hour, v1alpha2.SnapshotComplete)
	o.Namespace, o.UID = "prod", "original"
	kubetest.Must(t, identity.RecordOrigin(o))
	o.Namespace, o.UID = "default", "copy"
	_, err := testEnv{state: demoState(1), objects: []client.Object{o}}.run(t, "snapshot", "create", "demo")
	contains(t, fmt.Sprint(err), "no location for the snapshot: add --to")
}
