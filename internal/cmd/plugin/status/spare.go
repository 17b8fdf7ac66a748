package status

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
)

// Spare says whether a spare is ready to replace a lost voter. It is zero if no spare is configured.
type Spare struct {
	Ready   bool   `json:"ready"`
	Message string `json:"message"`
}

func recordedSpare(st *v1alpha2.EtcdClusterStatus) Spare {
	if c := meta.FindStatusCondition(st.Conditions, v1alpha2.ConditionSpareReady); c != nil {
		return Spare{c.Status == metav1.ConditionTrue, c.Message}
	}
	return Spare{}
}

func (s Spare) text(p ui.Page) string {
	switch {
	case s.Message == "":
		return ""
	case s.Ready:
		return p.Field("Spare", s.Message, ui.Plain)
	}
	return p.Field("Spare", s.Message, ui.Yellow)
}
