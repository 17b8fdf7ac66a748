package backup

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
)

// Archive is the continuous backup of a schedule, as the operator reports it.
type Archive struct {
	Schedule string `json:"schedule"`
	// Archiving is true while the newest changes can be restored.
	Archiving bool   `json:"archiving"`
	Reason    string `json:"reason,omitempty"`
	Message   string `json:"message"`
	// RestorableSince is the earliest time that can be restored.
	RestorableSince *metav1.Time `json:"restorableSince,omitempty"`
	// RestorableUntil is the latest such time. It is absent while the archive is up to date.
	RestorableUntil metav1.Time `json:"restorableUntil,omitzero"`
	// Gaps counts the periods in between that cannot be restored.
	Gaps int `json:"gaps,omitempty"`
}

// ArchiveOf returns nil for a schedule without continuous backup.
func ArchiveOf(s *v1alpha2.EtcdSnapshotSchedule) *Archive {
	if s.Spec.Continuous == nil {
		return nil
	}
	a := &Archive{Schedule: s.Name, Message: "archiving has not begun yet"}
	if c := meta.FindStatusCondition(s.Status.Conditions, v1alpha2.ConditionArchiving); c != nil {
		a.Archiving = c.Status == metav1.ConditionTrue
		a.Reason = c.Reason
		a.Message = c.Message
	}
	if status := s.Status.Continuous; status != nil {
		a.RestorableSince = status.RestorableSince
		a.Gaps = len(status.Gaps)
		if status.End != nil {
			a.RestorableUntil = status.End.Time
		}
	}
	return a
}

// Sentence says whether changes are archived, and what can be restored.
func (a Archive) Sentence() (string, ui.Paint) {
	text := a.Message
	if a.RestorableSince != nil {
		text += "; restorable from " + ui.Time(a.RestorableSince.Time)
	}
	if !a.RestorableUntil.IsZero() {
		text += " to " + ui.Time(a.RestorableUntil.Time)
	}
	if a.Gaps > 0 {
		text += ", with " + ui.Plural(a.Gaps, "gap")
	}
	if !a.Archiving {
		return text, ui.Yellow
	}
	return text, ui.Plain
}
