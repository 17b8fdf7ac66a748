package plugin

import (
	"context"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// followRollout prints what the operator does, one line per change with the elapsed time, until all members are
// updated.
func (r *rolloutRequest) followRollout(ctx context.Context) error {
	began, last := r.Clock.Now(), ""
	line := r.progressLine()
	line.keep = true
	defer line.end()
	return r.await(ctx, r.timeout, func() (bool, error) {
		c := &v1alpha2.EtcdCluster{}
		if err := r.kube.Get(ctx, r.key, c); err != nil {
			if apierrors.IsNotFound(err) {
				return false, fmt.Errorf("EtcdCluster %s was deleted", r.key.Name)
			}
			return false, fmt.Errorf("get EtcdCluster: %w", err)
		}
		c.Spec.Version = resource.WantedVersion(c)
		done, text, err := rolloutOutcome(c)
		if text == notSeenYet && last != "" && last != notSeenYet {
			text = "all members are updated: waiting for the operator to record it"
		}
		if text != last {
			last = text
			line.update(fmt.Sprintf("%5s  %s", duration(int64(r.Clock.Since(began).Seconds())), text), "")
		}
		return done, err
	}, func() error {
		return fmt.Errorf("the rollout was not finished within %s, and continues: %s", r.timeout, last)
	})
}

// notSeenYet is the text until the operator acts on the change. It also appears after the last member is updated, until
// the operator has recorded that.
const notSeenYet = "waiting for the operator to see the change"

// rolloutOutcome describes the progress of a rollout. It returns an error if the rollout does not continue without
// help.
func rolloutOutcome(c *v1alpha2.EtcdCluster) (done bool, text string, err error) {
	o := publishedAnswer(c)
	r := recordedRollout(c, o)
	switch {
	case o.Behind != "" || isOtherFailure(c, o):
		return false, notSeenYet, nil
	case wantedMembers(c) == 0:
		return true, "paused: members get the changes when the cluster resumes", nil
	case r == nil && !isRecorded(c):
		return false, notSeenYet, nil
	case r == nil && meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionReady):
		return true, fmt.Sprintf("done: %s, version %s", plural(len(c.Status.Members), "member"), c.Status.Version), nil
	case r == nil:
		return false, o.sentence(), nil
	}
	switch text = fmt.Sprintf("%d/%d  %s", r.Updated, r.Members, o.sentence()); r.Phase {
	case RolloutFailed:
		return false, text, fmt.Errorf("%s (%s)", r.sentence(), failureText(r.Failed))
	case RolloutStopped:
		return false, text, errors.New("the rollout is stalled: " + o.sentence())
	default:
		return false, text, nil
	}
}

// isOtherFailure reports whether the failed rollout or startup check in the status belongs to earlier settings than the present ones.
// observedGeneration cannot answer that: a restart is requested by an annotation, and annotations do not change the generation.
func isOtherFailure(c *v1alpha2.EtcdCluster, o Operator) bool {
	r := c.Status.Rollout
	switch {
	case r == nil:
		return false
	case r.Failed != nil:
		return r.Failed.Template != resource.TemplateHash(resource.Template(c))
	}
	return o.Reason == v1alpha2.ReasonRehearsalFailed && r.Rehearsal != nil && r.Rehearsal.Template != resource.StartupCheckHash(c)
}

// isRecorded reports whether the operator has recorded that all members got the requested settings. If the restart
// annotation was removed in the meantime, no restart is requested.
func isRecorded(c *v1alpha2.EtcdCluster) bool {
	t, at := c.Status.Template, c.Annotations[v1alpha2.AnnotationRestartedAt]
	return t != nil && t.Version == c.Spec.Version && (at == "" || t.RestartedAt == at)
}
