package migrate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// runUndo is --undo.
func (j *joiner) runUndo(ctx context.Context) error {
	if err := j.checkQuorum(); err != nil {
		return err
	}
	running, _, err := j.countOld(ctx)
	if err != nil {
		return err
	}
	mightVote := len(j.progress().Members) > 0 && (j.isAt(v1alpha2.JoinVote) || j.isAt(v1alpha2.JoinOwn))
	if running == 0 && mightVote {
		return fmt.Errorf("cannot undo: no old member is serving: continue with %s", j.commandWith("--finish"))
	}
	var steps []step
	if !j.isUnstarted() && j.cluster.DeletionTimestamp == nil {
		steps = []step{
			{"switch the old Services back to the old members", j.switchClientsBack},
			{"remove the new members", j.leave},
		}
	}
	steps = append(steps, j.sourceReconcileStep("enable reconciliation of the old EtcdCluster", false)...)
	steps = append(steps, j.markSourceStep("remove the annotation from the source", false)...)
	locked, err := j.findLocked(ctx)
	if err != nil {
		return err
	}
	closing, err := j.undoneMessage(ctx)
	if err != nil {
		return err
	}
	return j.runSteps(ctx, slices.Concat(steps, j.unlockStep(locked), []step{{"delete the new EtcdCluster", j.deleteCluster}}), closing)
}

// undoneMessage returns the closing message. It distinguishes removed members from members that are only down, and still need their data.
func (j *joiner) undoneMessage(ctx context.Context) (string, error) {
	var removed, down []string
	for i, m := range j.record.Members {
		stopped, err := j.isStopped(ctx, i)
		if err != nil {
			return "", err
		}
		status := j.statusOf(m)
		switch {
		case status.Role == v1alpha2.MemberRoleUnlisted, stopped && j.isAt(v1alpha2.JoinOwn):
			removed = append(removed, m.Name)
		case status.Role != "" && !status.Healthy:
			down = append(down, m.Name)
		}
	}
	closing := "The old etcd is on its own again."
	if len(down) > 0 {
		closing += " These members are down, but still voters. Start them with their data: " + strings.Join(down, ", ") + "."
	}
	if len(removed) > 0 {
		closing += " These members were removed. Add them as new ones, without their old data: " + strings.Join(removed, ", ") + "."
	}
	return printable.Line(closing), nil
}

// countOld counts the old members that are still serving, and those that were stopped but still have a vote.
func (j *joiner) countOld(ctx context.Context) (running, leaving int, err error) {
	for i, m := range j.record.Members {
		switch stopped, err := j.isStopped(ctx, i); {
		case err != nil:
			return 0, 0, err
		case j.statusOf(m).Role != v1alpha2.MemberRoleVoter:
		case stopped:
			leaving++
		case j.statusOf(m).Healthy:
			running++
		}
	}
	return running, leaving, nil
}

// switchClientsBack switches the Services back. First it waits until the operator has removed any member that was just stopped, because
// that member would still count towards the old etcd's quorum.
func (j *joiner) switchClientsBack(ctx context.Context) error {
	if j.cluster.Spec.Join.Stage == v1alpha2.JoinOwn {
		err := j.await(ctx, func() (bool, error) {
			running, leaving, err := j.countOld(ctx)
			if err == nil && running == 0 {
				err = errors.New("no old member is serving")
			}
			return leaving == 0 && err == nil, err
		})
		if err != nil {
			return err
		}
	}
	return j.restoreServices(ctx)
}

// dropProtection lets the new PVCs be deleted with their members. Leftover PVCs would block another attempt.
func (j *joiner) dropProtection(ctx context.Context) error {
	return patchObject(ctx, j.api, j.cluster.DeepCopy(), func(o *v1alpha2.EtcdCluster) {
		if o.Spec.Join != nil && (o.Spec.Join.Stage == v1alpha2.JoinLeave || j.isUnstarted()) {
			storage.GiveUpData(&o.Spec)
		}
	})
}

func (j *joiner) leave(ctx context.Context) error {
	if err := j.setStage(ctx, v1alpha2.JoinLeave); err != nil {
		return err
	}
	if err := j.dropProtection(ctx); err != nil {
		return err
	}
	if err := j.reachStage(ctx, v1alpha2.JoinLeave); err != nil {
		return err
	}
	return j.restoreServices(ctx) // again: a concurrent --finish may have moved them before it saw the stage
}

func (j *joiner) deleteCluster(ctx context.Context) error {
	uid := j.cluster.UID
	if err := j.dropProtection(ctx); err != nil {
		return client.IgnoreNotFound(err)
	}
	var err error
	if j.cluster.DeletionTimestamp == nil { // in the foreground, so that the names are free for another attempt when the command ends
		err = j.api.Delete(ctx, j.cluster, client.Preconditions{UID: &uid}, client.PropagationPolicy(metav1.DeletePropagationForeground))
	}
	if err == nil {
		err = everySecond.Await(ctx, func() (bool, error) { return false, j.refresh(ctx) })
	}
	return client.IgnoreNotFound(err)
}
