package resource

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// TokenKind is the first word of spec.recovery.token, which has the form KIND-UID-NUMBER. With such a token, users permit one recovery
// of the cluster with that UID.
type TokenKind string

const (
	// QuorumToken permits a recovery from one loss of quorum.
	QuorumToken TokenKind = "quorum"
	// RestoreToken permits a recovery at any time.
	RestoreToken TokenKind = "restore"
)

// RecoveryToken returns a token for the cluster with this UID.
func RecoveryToken(kind TokenKind, uid types.UID, number int64) string {
	return fmt.Sprintf("%s-%s-%d", kind, uid, number)
}

// ParseRecoveryToken returns the kind and the number of a token. ok is false if the token is for another cluster.
func ParseRecoveryToken(token string, uid types.UID) (kind TokenKind, number int64, ok bool) {
	for _, kind := range []TokenKind{QuorumToken, RestoreToken} {
		if text, is := strings.CutPrefix(token, string(kind)+"-"+string(uid)+"-"); is {
			number, err := strconv.ParseInt(text, 10, 64)
			return kind, number, err == nil
		}
	}
	return "", 0, false
}

// LastRecoveryNumber returns the number of the last token that was used. Tokens with a lower number no longer work.
func LastRecoveryNumber(c *v1alpha2.EtcdCluster) int64 {
	if c.Status.Recovery == nil {
		return 0
	}
	_, number, _ := ParseRecoveryToken(c.Status.Recovery.Request.Token, c.UID)
	return number
}

// ActiveRecovery returns status.recovery while a recovery is in progress, from its first step until the cluster serves again.
// Otherwise it returns nil.
func ActiveRecovery(c *v1alpha2.EtcdCluster) *v1alpha2.RecoveryStatus {
	r := c.Status.Recovery
	if r == nil || !slices.Contains([]v1alpha2.RecoveryPhase{
		v1alpha2.RecoveryChecking, v1alpha2.RecoveryStopping, v1alpha2.RecoveryReplacing, v1alpha2.RecoveryForming,
	}, r.Phase) {
		return nil
	}
	return r
}

// IsStoppingMembers reports whether a recovery pauses or retires all members.
func IsStoppingMembers(c *v1alpha2.EtcdCluster) bool {
	r := c.Status.Recovery
	return r != nil && (r.Phase == v1alpha2.RecoveryStopping || r.Phase == v1alpha2.RecoveryReplacing)
}

// IsFormingAgain reports whether the cluster forms again from the data of a recovery.
func IsFormingAgain(c *v1alpha2.EtcdCluster) bool {
	r := ActiveRecovery(c)
	return r != nil && r.Phase == v1alpha2.RecoveryForming
}

// RecoveryConfirmation returns the nodes that a user has declared as switched off for the current recovery, and whether the user forces the
// recovery. Users can add both to spec.recovery while the recovery waits.
func RecoveryConfirmation(c *v1alpha2.EtcdCluster) (nodesOff []string, force bool) {
	r, asked := ActiveRecovery(c), c.Spec.Recovery
	if r == nil {
		return nil, false
	}
	nodesOff = r.Request.NodesOff
	force = r.Request.Force
	if asked != nil && asked.Token == r.Request.Token {
		nodesOff = slices.Compact(slices.Sorted(slices.Values(slices.Concat(nodesOff, asked.NodesOff))))
		force = force || asked.Force
	}
	return nodesOff, force
}

// NamesData reports whether a request names its snapshot or volumes.
func NamesData(r v1alpha2.RecoverySpec) bool { return !NamesSameData(r, v1alpha2.RecoverySpec{}) }

// NamesSameData reports whether two requests ask for the same data.
func NamesSameData(a, b v1alpha2.RecoverySpec) bool {
	return equality.Semantic.DeepEqual(a.SnapshotRef, b.SnapshotRef) && equality.Semantic.DeepEqual(a.Source, b.Source) &&
		equality.Semantic.DeepEqual(a.Until, b.Until) &&
		slices.Equal(slices.Sorted(slices.Values(a.Volumes)), slices.Sorted(slices.Values(b.Volumes)))
}

// RequestOrigin returns when spec.recovery was written at the latest, so that it also expires while no operator runs. followsSpec is false
// if an earlier version of the plugin wrote it: that sets no timeout, and removes its request as soon as the status has it.
func RequestOrigin(c *v1alpha2.EtcdCluster, now time.Time) (at time.Time, followsSpec bool) {
	at = now
	followsSpec = true
	for _, f := range c.ManagedFields {
		if f.Subresource != "" || f.FieldsV1 == nil || f.Time == nil || !strings.Contains(f.FieldsV1.String(), `"f:token"`) {
			continue
		}
		if f.Time.Time.Before(at) {
			at = f.Time.Time
		}
		followsSpec = !strings.HasPrefix(f.Manager, "kubectl-etcd") || c.Spec.Recovery.TimeoutSeconds != nil
	}
	return at, followsSpec
}

// RecoveryDeadline returns when a recovery expires. Earlier operators recorded no such time: their requests are valid for usual since they
// began, or from now on if the members have stopped.
func RecoveryDeadline(r *v1alpha2.RecoveryStatus, usual time.Duration, now time.Time) *metav1.Time {
	if r.Phase == v1alpha2.RecoveryChecking {
		now = r.StartedAt.Time
	}
	return cmp.Or(r.ExpiresAt, &metav1.Time{Time: now.Add(usual)})
}

// IsFinal reports whether a recovery has passed its point of no return.
func IsFinal(r *v1alpha2.RecoveryStatus) bool {
	return r.Phase != v1alpha2.RecoveryChecking && r.Phase != v1alpha2.RecoveryStopping && r.Phase != v1alpha2.RecoveryFailed
}

// DataOrigin returns the copy from which a recovery has formed the present cluster, or nil.
func DataOrigin(c *v1alpha2.EtcdCluster) *v1alpha2.RecoveryData {
	r := c.Status.Recovery
	switch {
	case r == nil:
		return nil
	case !IsFinal(r) || r.Data == nil:
		return r.Origin
	}
	origin := r.Data.DeepCopy()
	if origin.Kind == "" { // an earlier operator has recorded it
		origin.ClusterID = r.PreviousClusterID
	}
	return origin
}

// IsAncestor reports whether a snapshot shows an earlier state of the present data of c. A recovery changes the cluster ID, but snapshots
// up to the data that it has used still count. Later ones have the writes that it has discarded.
func IsAncestor(c *v1alpha2.EtcdCluster, s *v1alpha2.EtcdSnapshot) bool {
	a, origin := s.Status.Artifact, DataOrigin(c)
	switch {
	case a == nil || s.Status.CompletedAt == nil:
		return false
	case a.ClusterID == "" || c.Status.ClusterID == "" && origin == nil:
		return !s.Status.CompletedAt.Before(&c.CreationTimestamp)
	}
	return a.ClusterID == c.Status.ClusterID || origin != nil && a.ClusterID == origin.ClusterID && a.Revision <= origin.Revision
}

// SnapshotData describes a snapshot as a copy of the data of c. A snapshot has every write that was acknowledged before it was created.
// That says nothing about c if the snapshot is of another cluster, or from before a recovery.
func SnapshotData(c *v1alpha2.EtcdCluster, s *v1alpha2.EtcdSnapshot) v1alpha2.RecoveryData {
	data := v1alpha2.RecoveryData{Name: s.Name, Kind: v1alpha2.DataInSnapshot}
	if a := s.Status.Artifact; a != nil {
		data.ClusterID = a.ClusterID
		data.Revision = a.Revision
	}
	isCopy := s.Status.CompletedAt.Before(&s.CreationTimestamp) // a backup tool has created it again
	if data.ClusterID != "" && data.ClusterID == c.Status.ClusterID && !isCopy {
		data.WrittenAt = s.CreationTimestamp.DeepCopy()
	}
	return data
}
