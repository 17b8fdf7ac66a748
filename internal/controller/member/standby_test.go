package member

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestThePodOfAStandbyLearnsOfItsPromotionWithoutARestart(t *testing.T) {
	w := newRestoringMember(t, nil)
	cluster := &v1alpha2.EtcdCluster{}
	w.get(cluster, w.member().Spec.ClusterName)
	edit(w, cluster, func(c *v1alpha2.EtcdCluster) { c.Spec.Standby = true })
	edit(w, w.member(), func(m *v1alpha2.EtcdMember) {
		m.Spec.Restore.Until, m.Spec.Restore.Standby = &v1alpha2.ArchiveTarget{}, true
	})
	w.settle()
	before := w.pod()
	if args := strings.Join(before.Spec.InitContainers[0].Args, " "); before.Annotations[v1alpha2.AnnotationPromoted] != "" ||
		!strings.Contains(args, `"standby":true`) {
		t.Fatalf("the Pod would serve: %v, %s", before.Annotations, args)
	}
	edit(w, cluster, func(c *v1alpha2.EtcdCluster) { c.Status.Promotion = &v1alpha2.PromotionStatus{} })
	w.settle()
	if after := w.pod(); after.UID != before.UID || after.Annotations[v1alpha2.AnnotationPromoted] == "" {
		t.Errorf("after the promotion: %+v", after.ObjectMeta)
	}
	edit(w, cluster, func(c *v1alpha2.EtcdCluster) {
		c.Annotations = map[string]string{v1alpha2.AnnotationOverwriteAccess: intent.OverwriteRequest(c, v1alpha2.OverwriteRoot)}
	})
	w.settle()
	if got := w.pod().Annotations[v1alpha2.AnnotationPromoted]; got != task.PromotedWithNewRoot {
		t.Errorf("after the request for a new password of root, the Pod has %q", got)
	}
}
