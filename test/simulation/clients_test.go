package simulation

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/quorum"
)

// votersByService returns the Pods of the voters that the client Service selects, and those of the others.
func (w *world) votersByService() (selected, leftOut []*corev1.Pod) {
	services := stored[*corev1.Service](w)
	at := slices.IndexFunc(services, func(s *corev1.Service) bool { return s.Name == identity.ClientServiceName(demo.Name) })
	if at < 0 {
		return nil, nil
	}
	selector, voters := labels.SelectorFromValidatedSet(services[at].Spec.Selector), w.stayingVoters()
	for _, pod := range stored[*corev1.Pod](w) {
		switch {
		case pod.Labels[v1alpha2.LabelRole] != v1alpha2.RoleVoter || !slices.Contains(voters, pod.Name):
		case selector.Matches(labels.Set(pod.Labels)):
			selected = append(selected, pod)
		default:
			leftOut = append(leftOut, pod)
		}
	}
	return selected, leftOut
}

func (w *world) leftOutVoters() (names []string) {
	_, leftOut := w.votersByService()
	for _, pod := range leftOut {
		names = append(names, pod.Name)
	}
	return names
}

// clientsPatience is how many turns the operator gets to widen the client Service after voters have failed or left.
const clientsPatience = 100

// checkClients requires that the client Service leaves out at most a minority of the voters, and never all that are ready.
func (d *watchdog) checkClients(w *world) {
	d.t.Helper()
	selected, leftOut := w.votersByService()
	hasGrown := len(leftOut) > d.leftOut
	d.leftOut = len(leftOut)
	var wrong string
	switch voters := len(w.stayingVoters()); {
	case len(leftOut) == 0 || w.cluster().Annotations[v1alpha2.AnnotationReconcile] == v1alpha2.ReconcileDisabled:
	case len(leftOut) > quorum.Tolerance(voters):
		wrong = fmt.Sprintf("%d of %d voters", len(leftOut), voters)
	case slices.ContainsFunc(leftOut, isReadyPod) && !slices.ContainsFunc(selected, isReadyPod):
		wrong, hasGrown = "all ready voters", false
	}
	if wrong == "" {
		d.wrongTurns = 0
	} else if d.wrongTurns++; hasGrown || d.wrongTurns > clientsPatience {
		d.t.Fatalf("the client Service leaves out %s, for %d turns: %s", wrong, d.wrongTurns, w.summary())
	}
}

func isReadyPod(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}
