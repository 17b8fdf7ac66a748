package cluster

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// setSpare sets status.spare.
func setSpare(s *observe.State, observed model.Cluster, st *v1alpha2.EtcdClusterStatus, now time.Time) {
	p, exists := observed.Spare.Current()
	if !exists {
		st.Spare = nil
		return
	}
	var before v1alpha2.MemberSummary
	if st.Spare != nil && st.Spare.Name == p.Name {
		before = *st.Spare
	}
	st.Spare = new(memberSummary(s, s.Find(p.Name), p, before, now))
	if lifecycle.IsSpareUnhealthy(observed, p) {
		st.Spare.UnhealthySince = before.UnhealthySince
		if before.UnhealthySince == nil || before.UnhealthySince.After(now) {
			st.Spare.UnhealthySince = &metav1.Time{Time: now.Truncate(time.Second)}
		}
	}
}
