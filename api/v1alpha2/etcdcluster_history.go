package v1alpha2

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// AnnotationRestoredKeys on an EtcdCluster reports the last "kubectl etcd restore-keys", for status.history. Its value is a time in
// RFC 3339, a space, and a description.
const AnnotationRestoredKeys = "etcd-operator.cozystack.io/restored-keys"

// HistoryKind is what has happened to a cluster. It is also the reason of the entry's Events.
type HistoryKind string

const (
	// HistoryOutage: the cluster did not serve reads and writes.
	HistoryOutage HistoryKind = "Outage"
	// HistoryQuorumGone: the data of a majority is gone, so the outage cannot end without a recovery.
	HistoryQuorumGone HistoryKind = "QuorumGone"
	// HistoryReplacement: a member was replaced or moved.
	HistoryReplacement HistoryKind = "Replacement"
	// HistoryRollout: the members got other settings, or were restarted.
	HistoryRollout HistoryKind = "Rollout"
	// HistoryRestore: the cluster got its data from a backup, or from the volume of a member.
	HistoryRestore HistoryKind = "Restore"
	// HistoryKeyRestore: some keys were restored.
	HistoryKeyRestore HistoryKind = "KeyRestore"
)

// HistoryEntry is something that has happened to a cluster.
type HistoryEntry struct {
	// Kind is Outage, QuorumGone, Replacement, Rollout, Restore or KeyRestore.
	Kind HistoryKind `json:"kind"`
	// ID distinguishes entries of the same kind. For a Replacement, it is the name of the replaced member.
	// +optional
	ID string `json:"id,omitempty"`
	// StartedAt is when the operator saw it begin.
	StartedAt metav1.Time `json:"startedAt"`
	// EndedAt is when the operator saw it end. It is unset until then.
	// +optional
	EndedAt *metav1.Time `json:"endedAt,omitempty"`
	// Message says what has happened, and why.
	Message string `json:"message"`
	// Members maps the members that failed during an outage to the reason of their failure.
	// +optional
	Members map[string]string `json:"members,omitempty"`
	// Result says how it has ended.
	// +optional
	Result string `json:"result,omitempty"`
}
