package status

import (
	"errors"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// RolloutProgress is the state of a rollout for a command that waits for it.
type RolloutProgress struct {
	Done bool
	// Unobserved is true until the operator acts on the change. It is true again after the last member is updated, until the operator
	// has recorded that.
	Unobserved bool
	Text       string
}

// RolloutOutcome describes the progress of a rollout. It returns an error if the rollout needs manual action.
func RolloutOutcome(c *v1alpha2.EtcdCluster) (RolloutProgress, error) {
	c = intent.WithWantedVersion(c)
	o := PublishedSummary(c)
	r := recordedRollout(c, o)
	unobserved := RolloutProgress{Unobserved: true, Text: "waiting for the operator to see the change"}
	switch {
	case o.Behind != "" || isStaleFailure(c, o):
		return unobserved, nil
	case remote.DesiredMembers(c) == 0:
		return RolloutProgress{Done: true, Text: "paused: members get the changes when the cluster resumes"}, nil
	case r == nil && !isRolloutRecorded(c):
		return unobserved, nil
	case r == nil && meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionReady):
		text := fmt.Sprintf("done: %s, version %s", ui.Plural(len(c.Status.Members), "member"), c.Status.Version)
		return RolloutProgress{Done: true, Text: text}, nil
	case r == nil:
		return RolloutProgress{Text: o.sentence()}, nil
	}
	p := RolloutProgress{Text: fmt.Sprintf("%d/%d  %s", r.Updated, r.Members, o.sentence())}
	switch r.Phase {
	case RolloutFailed:
		return p, fmt.Errorf("%s (%s)", r.sentence(), failureText(r.Failed))
	case RolloutStopped:
		return p, errors.New("the rollout is stalled: " + o.sentence())
	default:
		return p, nil
	}
}

// isStaleFailure reports whether the failed rollout or startup check in the status belongs to an earlier configuration.
// observedGeneration cannot answer that: a restart is requested by an annotation, and annotations do not change the generation.
func isStaleFailure(c *v1alpha2.EtcdCluster, o Operator) bool {
	r := c.Status.Rollout
	switch {
	case r == nil:
		return false
	case r.Failed != nil:
		return r.Failed.Template != intent.TemplateHash(intent.Template(c))
	}
	return o.Reason == v1alpha2.ReasonRehearsalFailed && r.Rehearsal != nil && r.Rehearsal.Template != intent.StartupCheckHash(c)
}

// isRolloutRecorded reports whether the operator has recorded that all members got the requested settings. If the restart
// annotation was removed in the meantime, no restart is requested.
func isRolloutRecorded(c *v1alpha2.EtcdCluster) bool {
	t, at := c.Status.Template, c.Annotations[v1alpha2.AnnotationRestartedAt]
	return t != nil && t.Version == c.Spec.Version && (at == "" || t.RestartedAt == at)
}
