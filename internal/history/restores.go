package history

import (
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// followRecovery follows a recovery or a restore in place. It ignores an old one that ended before the cluster had a history.
func (l *log) followRecovery(st *v1alpha2.EtcdClusterStatus) {
	r := st.Recovery
	if r == nil {
		return
	}
	id := shorten(r.Request.Token)
	l.end(l.find(v1alpha2.HistoryRestore, func(e *entry) bool { return isOpen(e) && e.ID != id }), "another request has replaced it")
	e := l.find(v1alpha2.HistoryRestore, withID(id))
	hasEnded := r.Phase == v1alpha2.RecoveryComplete || r.Phase == v1alpha2.RecoveryFailed
	if e == nil && (!hasEnded || l.now.Sub(r.StartedAt.Time) < time.Hour) {
		e = l.begin(v1alpha2.HistoryRestore, id, r.StartedAt, "")
	}
	if e == nil || !isOpen(e) {
		return
	}
	e.Message = shorten(describeData(r.Data))
	if r.Phase == v1alpha2.RecoveryFailed {
		l.end(e, "failed: "+r.Message)
	} else if hasEnded {
		l.end(e, "complete")
	}
}

func describeData(d *v1alpha2.RecoveryData) string {
	if d == nil {
		return "requested"
	}
	text := fmt.Sprintf("from %s %s", strings.ToLower(string(d.Kind)), d.Name)
	if d.Revision > 0 {
		text += fmt.Sprintf(" at revision %d", d.Revision)
	}
	switch {
	case d.Complete:
		return text + ", with every acknowledged write"
	case d.WrittenAt != nil:
		return text + ", which may lack writes after " + d.WrittenAt.UTC().Format(time.DateTime) + " UTC"
	}
	return text
}

// followFirstRestore follows a new cluster that starts from a backup, and the promotion of a standby.
func (l *log) followFirstRestore(c *v1alpha2.EtcdCluster) {
	const id = "bootstrap"
	st := &c.Status
	e := l.find(v1alpha2.HistoryRestore, withID(id))
	isNew := st.Template == nil && st.Recovery == nil && intent.BootstrapOf(c) != nil && !intent.IsStandby(c)
	if e == nil && isNew {
		e = l.begin(v1alpha2.HistoryRestore, id, l.now, "the cluster starts from spec.bootstrap")
	}
	if !meta.IsStatusConditionTrue(st.Conditions, v1alpha2.ConditionAvailable) {
		return
	}
	if from := st.RestoredFrom; from != nil {
		l.end(e, fmt.Sprintf("it serves revision %d of timeline %s", from.Revision, from.Timeline))
	}
	l.end(e, "it serves")
}

// RestoredKeys returns the value of the annotation restored-keys.
func RestoredKeys(at time.Time, description string) string {
	return at.UTC().Format(time.RFC3339Nano) + " " + shorten(description)
}

// followRestoredKeys ignores an annotation that is older than the cluster: it came with a copied manifest.
func (l *log) followRestoredKeys(c *v1alpha2.EtcdCluster) {
	id, description, _ := strings.Cut(c.Annotations[v1alpha2.AnnotationRestoredKeys], " ")
	at, err := time.Parse(time.RFC3339, id)
	if err != nil || at.Before(c.CreationTimestamp.Time) || l.find(v1alpha2.HistoryKeyRestore, withID(shorten(id))) != nil {
		return
	}
	e := l.begin(v1alpha2.HistoryKeyRestore, id, metav1.NewTime(at.Truncate(time.Second)), description)
	e.EndedAt = new(e.StartedAt)
}
