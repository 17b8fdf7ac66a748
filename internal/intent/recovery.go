package intent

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

// A user requests a recovery in spec.recovery, and the operator tracks it in status.recovery. This file interprets both. The phases are:
//
//	Checking ─► Stopping ─► Replacing ─► Forming ─► Growing
//
// Until Replacing, the old members can resume. A recovery that fails, expires or is canceled before then gets the phase Failed.

// TokenKind is the first word of spec.recovery.token, which has the form KIND-UID-NUMBER. A token confirms one recovery of the cluster
// with that UID. NUMBER must increase, so reapplying an old manifest does not replace the data again.
type TokenKind string

const (
	// QuorumToken is published in status.quorumLoss, and is valid only during that quorum loss.
	QuorumToken TokenKind = "quorum"
	// RestoreToken requests an in-place restore, and is also valid for a healthy cluster.
	RestoreToken TokenKind = "restore"
	// InitialToken is only in the status. It marks the recovery with which a new cluster starts from volumes.
	InitialToken TokenKind = "restore-initial"
)

// RecoveryToken returns a token for the cluster with this UID.
func RecoveryToken(kind TokenKind, uid types.UID, number int64) string {
	return fmt.Sprintf("%s-%s-%d", kind, uid, number)
}

// ParseRecoveryToken returns the kind and the number of a token. ok is false if the token is for another cluster.
func ParseRecoveryToken(token string, uid types.UID) (kind TokenKind, number int64, ok bool) {
	for _, kind := range []TokenKind{QuorumToken, RestoreToken, InitialToken} {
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

// IsInitialRestore reports whether the active recovery gives a new cluster its first data.
func IsInitialRestore(c *v1alpha2.EtcdCluster) bool {
	r := ActiveRecovery(c)
	return r != nil && strings.HasPrefix(r.Request.Token, string(InitialToken))
}

// AwaitsInitialRestore reports whether that recovery has not reached its point of no return, so that a user may choose other data.
func AwaitsInitialRestore(c *v1alpha2.EtcdCluster) bool {
	return IsInitialRestore(c) && !IsIrreversible(c.Status.Recovery)
}

// PreparationOf returns status.quorumLoss.preparation, or the zero value.
func PreparationOf(st *v1alpha2.EtcdClusterStatus) v1alpha2.RecoveryPreparation {
	if st.QuorumLoss == nil || st.QuorumLoss.Preparation == nil {
		return v1alpha2.RecoveryPreparation{}
	}
	return *st.QuorumLoss.Preparation
}

// IsStoppingMembers reports whether a recovery is stopping or removing the old members.
func IsStoppingMembers(c *v1alpha2.EtcdCluster) bool {
	r := c.Status.Recovery
	return r != nil && (r.Phase == v1alpha2.RecoveryStopping || r.Phase == v1alpha2.RecoveryReplacing)
}

// IsRebootstrapping reports whether a recovery is bootstrapping the new cluster from the recovered data.
func IsRebootstrapping(c *v1alpha2.EtcdCluster) bool {
	r := ActiveRecovery(c)
	return r != nil && r.Phase == v1alpha2.RecoveryForming
}

// RecoveryConfirmation returns the nodes that a user has declared as switched off for the current recovery, and whether the user forces the
// recovery. Users can add both to spec.recovery while the recovery waits.
func RecoveryConfirmation(c *v1alpha2.EtcdCluster) (nodesOff []string, force bool) {
	r, requested := ActiveRecovery(c), c.Spec.Recovery
	if r == nil {
		return nil, false
	}
	nodesOff = r.Request.NodesOff
	force = r.Request.Force
	if requested != nil && requested.Token == r.Request.Token {
		nodesOff = slices.Compact(slices.Sorted(slices.Values(slices.Concat(nodesOff, requested.NodesOff))))
		force = force || requested.Force
	}
	return nodesOff, force
}

// HasDataSource reports whether a request specifies a snapshot, an archive or volumes. Otherwise the operator picks the newest data.
func HasDataSource(r v1alpha2.RecoverySpec) bool {
	return !HasSameDataSource(r, v1alpha2.RecoverySpec{})
}

// HasSameDataSource reports whether two requests ask for the same data.
func HasSameDataSource(a, b v1alpha2.RecoverySpec) bool {
	return equality.Semantic.DeepEqual(a.SnapshotRef, b.SnapshotRef) && equality.Semantic.DeepEqual(a.Source, b.Source) &&
		equality.Semantic.DeepEqual(a.Until, b.Until) &&
		slices.Equal(slices.Sorted(slices.Values(a.Volumes)), slices.Sorted(slices.Values(b.Volumes)))
}

// RecoveryRequestTime returns when spec.recovery was written at the latest, according to managedFields. The timeout counts from then, so a
// request also expires while the operator is down.
func RecoveryRequestTime(c *v1alpha2.EtcdCluster, now time.Time) time.Time {
	at := now
	for _, f := range c.ManagedFields {
		if f.Subresource != "" || f.FieldsV1 == nil || f.Time == nil || !strings.Contains(f.FieldsV1.String(), `"f:token"`) {
			continue
		}
		if f.Time.Time.Before(at) {
			at = f.Time.Time
		}
	}
	return at
}

// RecoveryDeadline returns when a recovery expires. If its record lacks expiresAt, defaultTimeout counts from the start of the recovery,
// or from now if the members have already stopped.
func RecoveryDeadline(r *v1alpha2.RecoveryStatus, defaultTimeout time.Duration, now time.Time) *metav1.Time {
	start := now
	if r.Phase == v1alpha2.RecoveryChecking {
		start = r.StartedAt.Time
	}
	return cmp.Or(r.ExpiresAt, &metav1.Time{Time: start.Add(defaultTimeout)})
}

// IsIrreversible reports whether a recovery has reached the phase Replacing, and can no longer be canceled. A Failed one has replaced
// nothing.
func IsIrreversible(r *v1alpha2.RecoveryStatus) bool {
	return r.Phase != v1alpha2.RecoveryChecking && r.Phase != v1alpha2.RecoveryStopping && r.Phase != v1alpha2.RecoveryFailed
}

// LastRecoverySource returns the data source of the last recovery that has replaced the cluster's data, or nil.
func LastRecoverySource(c *v1alpha2.EtcdCluster) *v1alpha2.RecoveryData {
	r := c.Status.Recovery
	switch {
	case r == nil:
		return nil
	case !IsIrreversible(r) || r.Data == nil:
		return r.Origin // the source of the recovery before r
	}
	return RecoveryDataOf(r)
}

// RecoveryDataOf returns a copy of r.Data, or nil. A stored record may lack the kind. It then also lacks the cluster ID, and until the
// point of no return it describes the newest source, even if the request names another one.
func RecoveryDataOf(r *v1alpha2.RecoveryStatus) *v1alpha2.RecoveryData {
	data := r.Data.DeepCopy()
	switch {
	case data == nil || data.Kind != "":
		return data
	case HasDataSource(r.Request) && !IsIrreversible(r):
		return nil
	}
	data.ClusterID = r.PreviousClusterID
	return data
}

// IsAncestor reports whether a snapshot is an earlier state of the current data of c. A recovery changes the cluster ID. If it restored
// revision 100, snapshots of the previous cluster ID up to revision 100 still count. Later ones contain discarded writes.
func IsAncestor(c *v1alpha2.EtcdCluster, s *v1alpha2.EtcdSnapshot) bool {
	a, origin := s.Status.Artifact, LastRecoverySource(c)
	neverFormed := c.Status.ClusterID == "" && origin == nil
	switch {
	case a == nil || s.Status.CompletedAt == nil:
		return false
	case a.ClusterID == "" || neverFormed: // no IDs to compare: accept a snapshot that is newer than the EtcdCluster
		return !s.Status.CompletedAt.Before(&c.CreationTimestamp)
	}
	precedesRecovery := origin != nil && a.ClusterID == origin.ClusterID && a.Revision <= origin.Revision
	return a.ClusterID == c.Status.ClusterID || precedesRecovery
}
