package cluster

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestOnlyQuickStepsOfANewClusterAreNotReported(t *testing.T) {
	for name, change := range map[string]func(*v1alpha2.EtcdCluster){
		"quiet":          unchanged,
		"after a wait":   func(c *v1alpha2.EtcdCluster) { c.Status.LastProgressTime.Time = noon.Add(-quietPeriod) },
		"a new spec":     func(c *v1alpha2.EtcdCluster) { c.Generation++ },
		"an old cluster": func(c *v1alpha2.EtcdCluster) { c.Status.Template = new(intent.Template(c)) },
	} {
		c := etcdCluster(unchanged)
		c.Status.ObservedGeneration, c.Status.LastProgressTime = 1, &metav1.Time{Time: noon}
		change(c)
		b, recorder := newTestReconciler(t, []client.Object{c}, []client.Object{c.DeepCopy()}), events.NewFakeRecorder(9)
		b.Recorder = recorder
		b.reconcileOnce(t)
		kubetest.Must(t, b.live.Get(t.Context(), demo, c))
		if quiet := name == "quiet"; len(b.writes.Log) != 1 || (len(c.Status.Conditions) == 0) != quiet || (len(recorder.Events) == 0) != quiet {
			t.Errorf("%s: wrote %v, %d conditions and %d Events", name, b.writes.Log, len(c.Status.Conditions), len(recorder.Events))
		}
	}
}
