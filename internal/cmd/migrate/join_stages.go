package migrate

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// The command drives a join by setting spec.join.stage, and waiting until the operator has reached that stage:
//
//   - Learn: one new member replicates the data as a learner. The first run of the command stops here.
//   - Vote: all new members become voters. --finish then switches the Services to them.
//   - Own: --finish stops the old members one at a time, and the operator removes them from etcd.

// begin checks the old etcd and adds one learner. The EtcdCluster may exist from an interrupted run.
func (j *joiner) begin(ctx context.Context) error {
	existing := j.cluster
	j.draft = newDraft(client.ObjectKeyFromObject(existing))
	j.record = joinRecord{Source: j.record.Source}
	if err := j.inspect(ctx); err != nil {
		return err
	}
	var steps []step
	if existing.Spec.Join == nil {
		j.checkSourceCluster(ctx)
		j.checkCreation(ctx, j.api)
		if !j.backup.skip {
			steps = append(steps, step{"save a snapshot", j.saveSnapshot})
		}
		steps = append(steps, step{"create the EtcdCluster, with reconciliation disabled", j.createCluster})
	} else {
		j.cluster = existing
		j.checkSecrets(ctx, j.api)
	}
	if err := j.printPlan(); err != nil {
		return err
	}
	steps = append(steps, j.markSourceStep("annotate the source, so that later commands can verify this join", true)...)
	steps = append(steps, j.lockStep()...)
	steps = append(steps, j.sourceReconcileStep("disable reconciliation of the old EtcdCluster", true)...)
	steps = append(steps, step{"create the Secrets, and enable reconciliation of the new EtcdCluster", j.enableReconcile}, j.learnStep())
	return j.runSteps(ctx, steps, j.learnerReadyMessage())
}

// printPlan prints the obstacles last, so that users see the whole plan before they start fixing obstacles.
func (j *joiner) printPlan() error {
	status := j.old.statuses[0]
	fmt.Fprintf(j.Out, "%s, %s\n", headline(len(j.record.Members), status.Version, status.ClusterID), bytesize.Format(status.DBSize))
	if err := j.printDraft(j.Out); err != nil {
		return err
	}
	if j.old.release != nil {
		fmt.Fprintf(j.Out, "After the migration: %s\n\n", j.releaseAdvice())
	}
	return j.printObstacles(j.Out)
}

func (j *joiner) saveSnapshot(ctx context.Context) error {
	file := j.snapshotPath(j.backup.directory, j.cluster)
	if err := saveSnapshot(ctx, j.api.dialer, j.old.target, file); err != nil {
		return err
	}
	_, err := fmt.Fprintf(j.Out, "     saved %s\n", file)
	return err
}

// createCluster creates the EtcdCluster with reconciliation disabled. Otherwise the operator would create its own CA before the old one is
// copied.
func (j *joiner) createCluster(ctx context.Context) error {
	text, err := json.Marshal(j.record)
	if err != nil {
		return err
	}
	j.cluster.Annotations = merged(j.cluster.Annotations, map[string]string{
		annotationJoin: string(text), v1alpha2.AnnotationReconcile: v1alpha2.ReconcileDisabled,
	})
	return j.api.Create(ctx, j.cluster)
}

func (j *joiner) enableReconcile(ctx context.Context) error {
	for _, secret := range j.secrets {
		j.addOwnerReference(secret) // until the end of the migration, so that --undo leaves none behind
	}
	if err := j.addCASecrets(); err != nil {
		return err
	}
	if err := j.createSecrets(ctx, j.api); err != nil {
		return err
	}
	return j.setReconcileDisabled(ctx, j.cluster, false)
}

func (j *joiner) learnStep() step {
	return step{"wait until one learner has all data", func(ctx context.Context) error { return j.reachStage(ctx, v1alpha2.JoinLearn) }}
}

func (j *joiner) learnerReadyMessage() string {
	return fmt.Sprintf("Clients and the quorum are unchanged.\nContinue with %s, or roll back with --undo.", j.commandWith("--finish"))
}

// runFinish is --finish.
func (j *joiner) runFinish(ctx context.Context) error {
	if err := j.recheckGuards(ctx); err != nil {
		return err
	}
	if err := j.printObstacles(j.Out); err != nil {
		return err
	}
	printNotes(j.Out, j.notes...)
	steps := append(j.lockStep(),
		step{"make all new members voters, and compare their data with that of the old ones", j.promoteNewMembers})
	if j.record.Source.Kind == kindMachines {
		steps = append(steps, step{"wait while you move the clients, and stop the old members one at a time", j.awaitMachines})
	} else {
		steps = append(steps,
			step{"switch the old Services to the new members", j.ensureServices},
			step{"stop and remove the old members one at a time; after the last one, --undo is impossible", j.stopOldMembers},
			j.detachStep(),
			step{"check that the old Services and DNS names route to ready members", j.ensureRouting})
	}
	steps = append(steps, j.markSourceStep("remove the annotation from the source", false)...)
	return j.runSteps(ctx, append(steps, step{"remove spec.join", j.completeJoin}),
		"The operator now manages the cluster.\n"+j.removalAdvice())
}

func (j *joiner) detachStep() step {
	if j.record.Release.Name == "" {
		return step{"detach the old Services from their owners", j.detachServices}
	}
	return step{"detach the old Services from their Helm release and their owners", j.detachServices}
}

func (j *joiner) promoteNewMembers(ctx context.Context) error {
	if j.cluster.Spec.Join.Stage == v1alpha2.JoinOwn {
		return nil
	}
	if err := j.updateRecord(ctx); err != nil {
		return err
	}
	if err := j.reachStage(ctx, v1alpha2.JoinVote); err != nil {
		return err
	}
	if err := j.checkSameMembers(); err != nil { // again: the operator's list of old members is final only now
		return err
	}
	return j.await(ctx, func() (bool, error) { return j.areNewPodsReady(ctx) })
}

// updateRecord stores the Services as they are before their move. They may have changed since the join began.
func (j *joiner) updateRecord(ctx context.Context) error {
	text, err := json.Marshal(j.record)
	if err != nil {
		return err
	}
	return patchObject(ctx, j.api, j.cluster.DeepCopy(), func(o *v1alpha2.EtcdCluster) {
		if o.Spec.Join != nil && o.Spec.Join.Stage == v1alpha2.JoinLearn {
			metav1.SetMetaDataAnnotation(&o.ObjectMeta, annotationJoin, string(text))
			j.keepSignedTokens(&o.Spec) // the stored spec of a join in progress may lack the setting
		}
	})
}

// areNewPodsReady reads the Pods, because the EtcdCluster's status goes stale while the operator is down.
func (j *joiner) areNewPodsReady(ctx context.Context) (bool, error) {
	ready, err := j.readyNewPods(ctx)
	return len(ready) >= int(ptr.Deref(j.cluster.Spec.Replicas, 3)), err
}

func (j *joiner) readyNewPods(ctx context.Context) ([]corev1.Pod, error) {
	var pods corev1.PodList
	voters := client.MatchingLabels(resource.ClientService(j.cluster).Spec.Selector)
	err := j.api.List(ctx, &pods, client.InNamespace(j.cluster.Namespace), voters)
	return slices.DeleteFunc(pods.Items, func(pod corev1.Pod) bool { return !kube.IsReady(&pod) }), err
}

// stopOldMembers stops each old member before the operator removes it. In the other order, a start script could add the member again.
func (j *joiner) stopOldMembers(ctx context.Context) error {
	if err := j.setStage(ctx, v1alpha2.JoinOwn); err != nil {
		return err
	}
	var dnsPropagatedAt time.Time // when the first redirected Pod DNS name has reached all clients
	for i, m := range j.record.Members {
		err := j.await(ctx, func() (bool, error) {
			awaitsDNS := i == len(j.record.Members)-1 && j.now().Before(dnsPropagatedAt)
			return j.stopWhenAllowed(ctx, i, awaitsDNS)
		})
		if err != nil {
			return fmt.Errorf("%s: %w", m.Name, err)
		}
		if err := j.redirectPodDNS(ctx, j.record.Members[:i+1]); err != nil { // at once: a client may know no other name
			return err
		}
		if i == 0 && j.waitsForDNS() {
			dnsPropagatedAt = j.now().Add(j.dnsWait)
			fmt.Fprintf(j.Out, "     the last old member runs for at least %s more, until DNS has the new address of %s\n", j.dnsWait, m.Name)
		}
		if err := j.await(ctx, func() (bool, error) { return j.isRemoved(m), nil }); err != nil {
			return fmt.Errorf("%s: %w", m.Name, err)
		}
	}
	return j.reachStage(ctx, v1alpha2.JoinOwn)
}

func (j *joiner) waitsForDNS() bool {
	return j.dnsWait > 0 && len(j.record.Members) > 1 && slices.ContainsFunc(j.record.Services, oldService.isHeadless)
}

// isRemoved reports whether an old member has left etcd. It is false while the operator reports an obstacle, because a member that has
// only changed its peer URL is unlisted, too.
func (j *joiner) isRemoved(m oldMember) bool {
	return j.statusOf(m).Role == v1alpha2.MemberRoleUnlisted && j.progress().Obstacle == ""
}

// stopWhenAllowed stops an old member once the operator allows it, and reports whether it is stopping or gone.
func (j *joiner) stopWhenAllowed(ctx context.Context, index int, awaitsDNS bool) (bool, error) {
	m := j.record.Members[index]
	switch stopped, err := j.isStopped(ctx, index); {
	case err != nil || stopped:
		return stopped, err
	case j.isRemoved(m):
		return false, j.stop(ctx, index)
	case awaitsDNS || !j.statusOf(m).MayStop:
		return false, nil
	}
	if err := j.ensureServices(ctx); err != nil {
		return false, err
	}
	if err := j.refresh(ctx); err != nil || !j.isAt(v1alpha2.JoinOwn) || !j.statusOf(m).MayStop { // ensureServices may have taken a minute
		return false, err
	}
	if ready, err := j.areNewPodsReady(ctx); err != nil || !ready {
		return false, err
	}
	return false, j.stop(ctx, index)
}

func (j *joiner) ensureRouting(ctx context.Context) error {
	if err := j.ensureServices(ctx); err != nil {
		return err
	}
	return j.ensurePodDNS(ctx)
}

func (j *joiner) awaitMachines(ctx context.Context) error {
	if err := j.setStage(ctx, v1alpha2.JoinOwn); err != nil {
		return err
	}
	fmt.Fprintf(j.Out, "     first give the clients the addresses in ConfigMap %s\n", identity.ConnectionName(j.cluster.Name))
	var asked oldMember
	return j.await(ctx, func() (bool, error) {
		i := slices.IndexFunc(j.record.Members, func(m oldMember) bool { return j.statusOf(m).Role != v1alpha2.MemberRoleUnlisted })
		if i >= 0 && asked != j.record.Members[i] && j.statusOf(j.record.Members[i]).MayStop {
			asked = j.record.Members[i]
			fmt.Fprintf(j.Out, "     STOP NOW, and keep it from starting again: %s (%s)\n", asked.Name, asked.PeerURL)
		}
		return j.progress().Reached == v1alpha2.JoinOwn, nil
	})
}

func (j *joiner) completeJoin(ctx context.Context) error {
	for _, name := range j.record.NewSecrets { // a restore needs the passwords even after the cluster was deleted
		err := patchObject(ctx, j.api, &corev1.Secret{ObjectMeta: named(j.cluster.Namespace, name)}, func(o *corev1.Secret) {
			o.OwnerReferences = slices.DeleteFunc(o.OwnerReferences, func(r metav1.OwnerReference) bool { return r.UID == j.cluster.UID })
		})
		if client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	return patchObject(ctx, j.api, j.cluster, func(o *v1alpha2.EtcdCluster) {
		o.Spec.Join = nil
		if text := o.Annotations[annotationJoin]; text != "" && len(j.record.Services) > 0 {
			o.Annotations[annotationJoined] = text
		}
		delete(o.Annotations, annotationJoin)
	})
}

func (j *joiner) progress() *v1alpha2.JoinStatus {
	return cmp.Or(j.cluster.Status.Join, &v1alpha2.JoinStatus{})
}

// statusOf returns what the operator reports about an old member.
func (j *joiner) statusOf(m oldMember) v1alpha2.OutsideMember {
	if j.progress().Reached == v1alpha2.JoinOwn {
		return v1alpha2.OutsideMember{Role: v1alpha2.MemberRoleUnlisted}
	}
	for _, status := range j.progress().Members {
		if m.is(status) {
			return status
		}
	}
	return v1alpha2.OutsideMember{}
}

var errOtherRun = errors.New("spec.join was changed concurrently, for example by another run of this command")

// setStage changes the stage, unless it has changed since the command read it.
func (j *joiner) setStage(ctx context.Context, stage v1alpha2.JoinStage) error {
	from := j.cluster.Spec.Join.Stage
	err := patchObject(ctx, j.api, j.cluster, func(o *v1alpha2.EtcdCluster) {
		if o.Spec.Join != nil && o.Spec.Join.Stage == from {
			o.Spec.Join.Stage = stage
		}
	})
	if err == nil && !j.isAt(stage) {
		return errOtherRun
	}
	return err
}

// stage returns spec.join.stage, which is empty without spec.join.
func (j *joiner) stage() v1alpha2.JoinStage {
	return cmp.Or(j.cluster.Spec.Join, &v1alpha2.JoinSpec{}).Stage
}

func (j *joiner) isAt(stage v1alpha2.JoinStage) bool { return j.stage() == stage }

func (j *joiner) reachStage(ctx context.Context, stage v1alpha2.JoinStage) error {
	if err := j.setStage(ctx, stage); err != nil {
		return err
	}
	return j.await(ctx, func() (bool, error) { return j.progress().Reached == stage, nil })
}

// obstacleTimeout is how long the command tolerates an obstacle. Some are transient, such as a missing DNS record.
const obstacleTimeout = time.Minute

// manualReasons are the reasons of the condition Ready whose messages await does not print. They are instructions for a manual join.
// A user who followed them while this command runs would stop a second member.
var manualReasons = []string{
	reasons.Learning, reasons.Voting, reasons.AwaitingStop, reasons.Joined, reasons.Left, reasons.ReconcilingDisabled,
}

// await shows the operator's progress until isDone. It calls isDone only with a status for the current generation.
func (j *joiner) await(ctx context.Context, isDone func() (bool, error)) error {
	stage := j.cluster.Spec.Join.Stage
	lastUnblocked := j.now()
	return everySecond.Await(ctx, func() (bool, error) {
		switch err := j.refresh(ctx); {
		case err != nil:
			return false, err
		case !j.isAt(stage):
			return false, errOtherRun
		case j.cluster.Status.ObservedGeneration != j.cluster.Generation:
			j.report("     waiting for the operator")
			return false, nil
		case j.progress().Obstacle == "":
			lastUnblocked = j.now()
		case j.now().Sub(lastUnblocked) > obstacleTimeout:
			return false, errors.New(j.progress().Obstacle)
		}
		ready := meta.FindStatusCondition(j.cluster.Status.Conditions, v1alpha2.ConditionReady)
		if ready != nil && !slices.Contains(manualReasons, ready.Reason) {
			j.report("     " + ready.Message)
		}
		return isDone()
	})
}
