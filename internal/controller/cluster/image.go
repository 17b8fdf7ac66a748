package cluster

import (
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// setImage sets status.image. It removes the result of a startup check whose image is no longer desired.
func (r *Reconciler) setImage(s *observe.State) {
	st := &s.Cluster.Status
	st.Image = s.CheckedImage(r.EtcdRepository)
	if st.Rollout == nil || st.Rollout.Rehearsal == nil {
		return
	}
	if image := st.Rollout.Rehearsal.Image; image != intent.DesiredImages(r.EtcdImages, s.Cluster)[etcdversion.OfImage(image)] {
		st.Rollout.Rehearsal = nil
		clearEmptyRollout(st)
	}
}
