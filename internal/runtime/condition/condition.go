// Package condition writes the conditions in the status of an object.
package condition

import (
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

const maxMessage = 32768

// Writer updates a list of conditions. It stamps each one with the observed generation and the time of the reconcile.
type Writer struct {
	conditions *[]metav1.Condition
	generation int64
	now        metav1.Time
}

// NewWriter returns a Writer for the conditions of an object with this generation.
func NewWriter(conditions *[]metav1.Condition, generation int64, now time.Time) Writer {
	return Writer{conditions, generation, metav1.NewTime(now)}
}

// Put adds c, or replaces the condition of its type. LastTransitionTime changes only with the status.
func (w Writer) Put(c metav1.Condition) {
	c.ObservedGeneration = w.generation
	c.LastTransitionTime = w.now
	if len(c.Message) > maxMessage { // it may quote a Pod's output, and the API server would reject the whole status
		c.Message = strings.ToValidUTF8(c.Message[:maxMessage], "")
	}
	meta.SetStatusCondition(w.conditions, c)
}

// Remove removes a condition, if it exists.
func (w Writer) Remove(kind string) {
	if meta.FindStatusCondition(*w.conditions, kind) != nil { // the removal copies the list in any case
		meta.RemoveStatusCondition(w.conditions, kind)
	}
}

// Set sets a condition to True or False.
func (w Writer) Set(kind string, holds bool, reason, message string) {
	status := metav1.ConditionFalse
	if holds {
		status = metav1.ConditionTrue
	}
	w.Put(metav1.Condition{Type: kind, Status: status, Reason: reason, Message: message})
}

// SetWhile sets a condition to True while it holds, and removes it otherwise.
func (w Writer) SetWhile(kind string, holds bool, reason, message string) {
	if !holds {
		w.Remove(kind)
		return
	}
	w.Set(kind, true, reason, message)
}

// SetKStatus sets Ready, Reconciling and Stalled, as kubectl, Helm and Flux read them (kstatus).
func (w Writer) SetKStatus(s progress.Condition) {
	w.Set(v1alpha2.ConditionReady, s.Status == progress.Ready, s.Reason, s.Message)
	w.SetWhile(v1alpha2.ConditionReconciling, s.Status == progress.Progressing || s.Status == progress.Waiting, s.Reason, s.Message)
	w.SetWhile(v1alpha2.ConditionStalled, s.Status == progress.Stalled, s.Reason, s.Message)
}
