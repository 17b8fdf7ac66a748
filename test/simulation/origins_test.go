package simulation

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/test/features"
)

// begin brings the cluster into being, with all its features. It calls disturb with the events that may happen meanwhile. It returns false
// if these have made the cluster leave the one that it joined.
func (r *randomHistory) begin(origin features.Name, size int32, disturb func([]event)) bool {
	switch origin {
	case features.New:
		r.create(size, "")
		r.turnOn(r.set)
	case features.Restored:
		r.restore(size)
		r.turnOn(r.set)
		r.supplySnapshot()
	case features.TakenOver:
		r.beginInherited(size, disturb)
	case features.Standby:
		r.beginStandby(size, disturb)
	case features.Joined:
		if !r.beginJoined(disturb) {
			return false
		}
	default:
		r.t.Fatalf("the simulation lacks the origin %s", origin)
	}
	r.awaitSpec()
	r.turnOnByHand()
	r.requestSnapshot("saved")
	r.waitFor("the snapshot is saved", r.hasSnapshot)
	return true
}

// turnOn leaves out ByHand, with which the other features would never reach a running cluster.
func (r *randomHistory) turnOn(set features.Set) {
	if set.Has(features.TLS) && r.tls == nil {
		r.allowTLS()
	}
	c := r.cluster()
	if c.Spec.Storage.Size.IsZero() {
		c.Spec.Storage.Size = apiresource.MustParse("1Gi")
	}
	set.Only(func(f features.Feature) bool { return f.Name != features.ByHand }).TurnOn(c)
	r.change(func(s *clusterSpec) { *s = c.Spec })
	r.sizes.setMemory("2Gi", "2Gi")
	r.syncCache()
}

func (r *randomHistory) turnOnByHand() {
	c := r.cluster()
	r.set.Only(func(f features.Feature) bool { return f.Name == features.ByHand }).TurnOn(c)
	r.change(func(s *clusterSpec) { *s = c.Spec })
}

// supplySnapshot moves the snapshot to a file share, so that it takes no member's disk. It is missing at first.
func (r *randomHistory) supplySnapshot() {
	r.must(r.store.Delete(r.t.Context(), barePVC("backups")))
	r.kubelet.sync(r.t.Context())
	r.syncCache()
	r.runTurns(10)
	share := barePVC("backups")
	share.Spec.AccessModes = []corev1.PersistentVolumeAccessMode{corev1.ReadWriteMany}
	r.must(r.store.Create(r.t.Context(), share))
}

// beginInherited turns features on during the take-over, except those for access: a take-over waits while spec.tls differs from the Pods.
func (r *randomHistory) beginInherited(size int32, disturb func([]event)) {
	r.create(size, "")
	r.turnOn(r.set.Only(func(f features.Feature) bool { return f.Name == features.InMemory || f.Name == features.Placement }))
	r.awaitSpec()
	r.logf("version 0.5 of the operator has created the cluster")
	inheritCluster(r.world)
	r.turnOn(r.set.Only(func(f features.Feature) bool { return f.Name != features.TLS && f.Needs == "" }))
	r.runTurns(r.rng.IntN(60))
	disturb(r.commonEvents())
	r.awaitSpec()
	r.turnOn(r.set)
}

func (r *randomHistory) beginStandby(size int32, disturb func([]event)) {
	r.createStandby(size)
	disturb([]event{r.deletePodOf, r.failWrite, r.restartOperator, r.advanceOneHour, r.changeSettings})
	if r.set.Has(features.TLS) {
		r.outliveCA()
	}
	r.promote()
}

func (r *randomHistory) createStandby(size int32) {
	r.create(size, "")
	r.change(func(s *clusterSpec) {
		archive := &v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Endpoint: "https://store", Bucket: "etcd", Key: "demo"}}
		s.Standby = true
		s.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{Source: archive, Until: &v1alpha2.ArchiveTarget{}}}
	})
	r.turnOn(r.set)
	if r.set.Has(features.TLS) {
		r.change(func(s *clusterSpec) {
			s.TLS.Client.Auto.CADuration, s.TLS.Client.Auto.CertificateDuration = days(90), days(30)
			s.TLS.Peer.Auto.CADuration, s.TLS.Peer.Auto.CertificateDuration = days(90), days(30)
		})
	}
	r.waitFor("the standby has data", func() bool { return r.status().Standby != nil && r.status().Standby.Reached != nil })
}

func (r *randomHistory) promote() {
	r.logf("the standby is promoted")
	request := string(r.cluster().UID)
	if r.script.IntN(2) == 0 {
		r.change(func(s *clusterSpec) { s.Standby = false })
		request = v1alpha2.PromoteForce
	}
	c := r.cluster()
	metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationPromote, request)
	if request == v1alpha2.PromoteForce && r.set.Has(features.Auth) { // the primary has no users
		metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationOverwriteAccess, intent.OverwriteRequest(c, v1alpha2.OverwriteAll))
	}
	r.must(r.store.Update(r.t.Context(), c))
}

func days(n int) *metav1.Duration {
	return &metav1.Duration{Duration: time.Duration(n) * 24 * time.Hour}
}

// outliveCA lets a standby wait until its first CAs have expired, and the second ones are being replaced. No jump skips a renewal.
func (r *randomHistory) outliveCA() {
	for range 18 {
		r.jump(days(7).Duration)
		r.runTurns(20)
	}
}

// beginJoined never destroys the quorum: the operator offers no way out of that during a join yet.
func (r *randomHistory) beginJoined(disturb func([]event)) bool {
	theirs := outside{size: oneOf(r.script, 1, 3, 3)}
	if r.set.Has(features.Auth) {
		r.allowTLS()
		theirs.password = r.tls.rootPasswords[0]
	}
	r.join(theirs, v1alpha2.JoinVote)
	r.turnOn(r.set)
	if r.tls != nil {
		r.change(func(s *clusterSpec) { s.TLS.Peer = nil }) // the outside members have no certificates
	}
	begun := 1 + r.rng.IntN(3)
	r.expectWithin(repairBound, "members exist", func() bool { return len(r.members()) >= begun })
	disturb(r.joinEvents())
	r.startOutside()
	if r.cluster().Spec.Join.Stage != v1alpha2.JoinLeave {
		r.setStage(v1alpha2.JoinOwn)
	}
	r.expectWithin(stormBound, "the join ends", r.hasEndedJoin)
	list, _ := r.memberList()
	if !intent.HasJoined(r.cluster()) {
		r.verifySides(len(list.Members), 0, 0)
		return false
	}
	learners := 0
	if r.set.Has(features.Spare) {
		learners = len(list.Members) - 3
	}
	r.verifySides(0, 3, learners)
	r.logf("the join has ended")
	r.change(func(s *clusterSpec) { s.Join = nil })
	return true
}
