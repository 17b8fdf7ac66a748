package inventory

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/copies"
	"github.com/cozystack/etcd-operator/internal/storage"
)

var agreedAt = time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)

func snapshotOf(member string, afterAgreement time.Duration, recorded copies.Trust) *v1alpha2.EtcdSnapshot {
	o := &v1alpha2.EtcdSnapshot{Namespace: "ns", Name: member}
	o.Spec.Destination.S3 = &v1alpha2.S3Location{Bucket: "etcd", Key: "demo"}
	o.Status.CompletedAt = &metav1.Time{Time: agreedAt.Add(afterAgreement)}
	o.Status.Artifact = &v1alpha2.SnapshotArtifact{ClusterID: "1", Member: member}
	storage.SetDataRecord(o, RecordOf(copies.Mark{Trust: recorded}))
	return o
}

func TestSnapshotSharesTheFateOfItsMember(t *testing.T) {
	c := &v1alpha2.EtcdCluster{}
	c.Status.ClusterID = "1"
	c.Status.Consistency = &v1alpha2.ConsistencyCheck{Verdict: v1alpha2.ConsistencyDiverged, AgreedAt: &metav1.Time{Time: agreedAt}}
	marks := Marks{"right": {Trust: copies.Trusted}, "wrong": {Trust: copies.Outvoted}}
	for name, tc := range map[string]struct {
		snapshot *v1alpha2.EtcdSnapshot
		want     copies.Trust
	}{
		"taken before all voters agreed":  {snapshotOf("wrong", -time.Hour, ""), copies.Unverified},
		"taken since":                     {snapshotOf("wrong", time.Hour, ""), copies.Outvoted},
		"of another member":               {snapshotOf("right", time.Hour, ""), copies.Unverified},
		"its member has won the dispute":  {snapshotOf("right", time.Hour, copies.Disputed), copies.Unverified},
		"its member was repaired since":   {snapshotOf("right", -time.Hour, copies.Outvoted), copies.Outvoted},
		"its member has left the cluster": {snapshotOf("gone", -time.Hour, copies.Disputed), copies.Disputed},
	} {
		if got := marks.OfSnapshot(c, tc.snapshot).Trust; got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

// The member had the losing data, and has received the leader's database since.
func TestSnapshotOfADisputeStaysMarkedOnceAllVotersAgree(t *testing.T) {
	o := snapshotOf("repaired", -time.Hour, "")
	want := copies.Mark{Trust: copies.Disputed, Group: "repaired"}
	storage.SetDataRecord(o, RecordOf(want))
	for verdict, member := range map[v1alpha2.ConsistencyVerdict]copies.Trust{
		v1alpha2.ConsistencyAgreed: copies.Trusted, v1alpha2.ConsistencyDiverged: copies.Trusted,
		v1alpha2.ConsistencyUnclear: copies.Disputed,
	} {
		c := &v1alpha2.EtcdCluster{}
		c.Status.ClusterID = "1"
		c.Status.Consistency = &v1alpha2.ConsistencyCheck{Verdict: verdict, AgreedAt: &metav1.Time{Time: agreedAt}}
		if got := (Marks{"repaired": {Trust: member}}).OfSnapshot(c, o); got != want {
			t.Errorf("after the verdict %s: got %+v, want %+v", verdict, got, want)
		}
	}
}

func TestSnapshotThatCompletesAfterItsMemberWasOutvotedAndRemoved(t *testing.T) {
	c := &v1alpha2.EtcdCluster{}
	c.Status.ClusterID = "1"
	c.Status.Consistency = &v1alpha2.ConsistencyCheck{Verdict: v1alpha2.ConsistencyAgreed, AgreedAt: &metav1.Time{Time: agreedAt}}
	replacedAt := metav1.Time{Time: agreedAt.Add(-time.Minute)}
	c.Status.Replacements = []v1alpha2.ReplacementRecord{
		{Member: "wrong", Reason: v1alpha2.FailureDataDiverged, Time: replacedAt}, {Member: "moved", Reason: "Requested", Time: replacedAt},
	}
	for o, want := range map[*v1alpha2.EtcdSnapshot]copies.Trust{
		snapshotOf("wrong", -time.Second, ""): copies.Outvoted,
		snapshotOf("wrong", -time.Hour, ""):   copies.Unverified,
		snapshotOf("moved", -time.Second, ""): copies.Unverified,
	} {
		if got := (Marks{}).OfSnapshot(c, o).Trust; got != want {
			t.Errorf("of %s, at %s: got %q, want %q", o.Name, o.Status.CompletedAt, got, want)
		}
	}
}

// The user may give its member up before the upload ends.
func TestRunningSnapshotIsMarkedInADispute(t *testing.T) {
	o := &v1alpha2.EtcdSnapshot{Status: v1alpha2.EtcdSnapshotStatus{Phase: v1alpha2.SnapshotStarted}}
	for other, want := range map[copies.Trust]copies.Trust{copies.Disputed: copies.Disputed, copies.Trusted: copies.Unverified} {
		marks := Marks{"a": {Trust: copies.Disputed}, "b": {Trust: other}}
		if got := marks.OfSnapshot(&v1alpha2.EtcdCluster{}, o).Trust; got != want {
			t.Errorf("beside a member that is %s: got %q, want %q", other, got, want)
		}
	}
}

func TestMemberWithoutAnOwnerKeepsItsMark(t *testing.T) {
	m := v1alpha2.EtcdMember{Name: "wrong"}
	storage.SetDataRecord(&m, RecordOf(copies.Mark{Trust: copies.Outvoted}))
	c := &v1alpha2.EtcdCluster{UID: "1"}
	if got := MarksOf(c, []v1alpha2.EtcdMember{m})["wrong"]; !got.IsWrong() {
		t.Errorf("got %+v", got)
	}
}

func TestOnlyUnsoundSnapshotsOfTheArchiveAreAvoided(t *testing.T) {
	right := snapshotOf("right", 0, "")
	elsewhere := snapshotOf("elsewhere", 0, copies.Outvoted)
	elsewhere.Spec.Destination.S3.Bucket = "other"
	all := []v1alpha2.EtcdSnapshot{*right, *snapshotOf("wrong", 0, copies.Outvoted), *elsewhere}
	folder := v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Bucket: "etcd", Key: "demo/"}}
	if got := BasesToAvoid(all, folder); !slices.Equal(got, []string{"wrong.db"}) {
		t.Errorf("got %v", got)
	}
}
