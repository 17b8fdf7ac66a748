package manager

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/leaderelection"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
)

// formerLeaseName is the Lease that version 0.5 of this operator uses for leader election. The Role in the Helm chart contains the name
// too.
const formerLeaseName = "aa20b3a9.etcd-operator.cozystack.io"

// bothLeases is a lock for leader election that consists of two Leases: this operator's own, and the only one that version 0.5
// knows. The leader holds both, so the two versions never work at the same time, neither during an upgrade nor after a rollback.
//
//   - The elector of client-go leads only after Update has written both Leases. The process exits unless it renews both in time.
//   - It takes a Lease from another process only after both Leases have stayed unchanged for the longer of their two durations.
//   - All replicas take the Leases in the same order, so two of them never wait for each other.
type bothLeases struct {
	own, former *optionalLease
	namespace   string
	// findOldPod returns the name of a Pod in which version 0.5 runs without leader election, or "". No Lease shows such an operator.
	findOldPod func(context.Context) (string, error)
	// leads is true from the time this process acquires both Leases until it releases them.
	leads bool
	// term fires renewDeadline after the last successful Update began.
	term *time.Timer
	// steppedDown is true once this process has lost the leadership, and lost receives the cause.
	steppedDown atomic.Bool
	lost        chan string
	// awaited describes the operator that this process last waited for, so that each wait is reported only once.
	awaited string
}

// connect completes the lock after the manager was created. The two need each other, so the manager first gets an empty lock.
func (b *bothLeases) connect(mgr ctrl.Manager, namespace, shard string) error {
	lock, err := leaderelection.NewResourceLock(rest.CopyConfig(mgr.GetConfig()), mgr, leaderelection.Options{
		LeaderElection: true, LeaderElectionID: kube.LeaseOf(shard), LeaderElectionNamespace: namespace, RenewDeadline: renewDeadline,
	})
	if err != nil {
		return fmt.Errorf("set up leader election: %w", err)
	}
	own, isLease := lock.(*resourcelock.LeaseLock)
	if !isLease {
		return fmt.Errorf("set up leader election: %T is not a Lease", lock)
	}
	former := *own
	former.LeaseMeta.Name = formerLeaseName
	b.own = &optionalLease{Interface: own}
	b.former = &optionalLease{Interface: &former}
	b.lost = make(chan string, 1)
	b.namespace = own.LeaseMeta.Namespace
	if shard != v1alpha2.DefaultShard {
		b.former.Interface = unusedLease{own}
	}
	b.findOldPod = func(ctx context.Context) (string, error) {
		var pods corev1.PodList
		err := mgr.GetAPIReader().List(ctx, &pods, client.InNamespace(own.LeaseMeta.Namespace))
		return findPodWithoutElection(pods.Items), err
	}
	return mgr.Add(everyReplica(b.watch))
}

// watch stops the manager as soon as leadership is lost. The elector would stop the controllers too late: it first tries to reacquire
// the Leases, and then to release them, for up to renewDeadline each.
func (b *bothLeases) watch(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case cause := <-b.lost:
		return fmt.Errorf("this operator process stops, because it lost the leader election: %s", cause)
	}
}

// stepDown ends the leadership of this process permanently.
func (b *bothLeases) stepDown(cause string) {
	if !b.steppedDown.Swap(true) {
		b.lost <- cause
	}
}

// Get presents both Leases to the elector as one record. If another process holds either Lease, the record names that
// process. Otherwise it names this process if that holds a Lease, and else no holder.
func (b *bothLeases) Get(ctx context.Context) (*resourcelock.LeaderElectionRecord, []byte, error) {
	own, ownText, err := b.own.Get(ctx)
	if err != nil {
		return nil, nil, err
	}
	former, formerText, err := b.former.Get(ctx)
	if err != nil {
		return nil, nil, err
	}
	record := own
	if own.HolderIdentity == "" || b.isOther(former) {
		record = former
	}
	record.LeaseDurationSeconds = max(own.LeaseDurationSeconds, former.LeaseDurationSeconds)
	switch {
	case b.leads && b.isOther(record):
		b.stepDown(record.HolderIdentity + " has taken over its Lease")
	case b.isOther(former) && former.HolderIdentity != own.HolderIdentity:
		b.reportWait(ctx, b.former, former.HolderIdentity+", which holds the leader election Lease of operator version 0.5")
	}
	return record, slices.Concat(ownText, formerText), nil
}

func (b *bothLeases) isOther(record *resourcelock.LeaderElectionRecord) bool {
	return record.HolderIdentity != "" && record.HolderIdentity != b.Identity()
}

// Update takes, renews or releases both Leases. The term counts from before the first write, because other processes count
// leaseDuration from the change of each Lease, however late the response arrives here.
func (b *bothLeases) Update(ctx context.Context, record resourcelock.LeaderElectionRecord) error {
	if b.steppedDown.Load() { // the elector would release the Leases even if they belong to the next leader
		return errors.New("this process has lost the leader election")
	}
	end := clock.RealClock{}.Now().Add(renewDeadline)
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	if err := b.own.Update(ctx, record); err != nil {
		return err
	}
	if !b.leads {
		if pod, err := b.findOldPod(ctx); err != nil {
			return fmt.Errorf("look for an operator of version 0.5: %w", err)
		} else if pod != "" {
			b.reportWait(ctx, b.own, "Pod "+pod+", in which version 0.5 of the operator runs without leader election")
			return errors.New("version 0.5 of the operator still runs, without leader election")
		}
	}
	if err := b.former.Update(ctx, record); err != nil {
		return err
	}
	if b.term != nil {
		b.term.Stop()
	}
	b.leads = record.HolderIdentity != ""
	if b.leads {
		b.term = time.AfterFunc(time.Until(end), func() { b.stepDown("it could not renew its Leases for " + renewDeadline.String()) })
	}
	return nil
}

// reportWait reports that this process cannot lead until another operator stops, which "who" describes. It writes to the log and records an
// Event about a Lease, once for each operator that it waits for.
func (b *bothLeases) reportWait(ctx context.Context, about resourcelock.Interface, who string) {
	if b.awaited != who {
		b.awaited = who
		log.FromContext(ctx).Info("waiting for another operator to stop", "operator", who)
		about.RecordEvent("waits for " + who)
	}
}

// Create implements resourcelock.Interface. The elector does not call it, because Get finds a record even without Leases.
func (b *bothLeases) Create(ctx context.Context, record resourcelock.LeaderElectionRecord) error {
	return b.Update(ctx, record)
}

// RecordEvent implements resourcelock.Interface.
func (b *bothLeases) RecordEvent(text string) { b.own.RecordEvent(text) }

// Identity implements resourcelock.Interface.
func (b *bothLeases) Identity() string { return b.own.Identity() }

// Describe implements resourcelock.Interface.
func (b *bothLeases) Describe() string { return b.own.Describe() + " and " + b.former.Describe() }

// optionalLease is a Lease that is free while it does not exist.
type optionalLease struct {
	resourcelock.Interface
	missing bool
}

// Get returns an empty record if the Lease does not exist.
func (l *optionalLease) Get(ctx context.Context) (*resourcelock.LeaderElectionRecord, []byte, error) {
	record, text, err := l.Interface.Get(ctx)
	l.missing = apierrors.IsNotFound(err)
	if l.missing {
		return &resourcelock.LeaderElectionRecord{}, nil, nil
	}
	return record, text, err
}

// Update creates the Lease if it does not exist.
func (l *optionalLease) Update(ctx context.Context, record resourcelock.LeaderElectionRecord) error {
	if !l.missing {
		return l.Interface.Update(ctx, record)
	}
	err := l.Create(ctx, record)
	l.missing = err != nil
	return err
}

// findPodWithoutElection returns the name of a Pod in which version 0.5 runs without leader election, or "". That version has
// leader election off by default; only its Helm chart turns it on.
func findPodWithoutElection(pods []corev1.Pod) string {
	hasImage := func(v corev1.EnvVar) bool { return v.Name == "OPERATOR_IMAGE" } // other operators have a program /manager too
	elects := func(arg string) bool {
		name, value, _ := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		return name == "leader-elect" && value != "false"
	}
	for _, pod := range pods {
		if phase := pod.Status.Phase; phase == corev1.PodSucceeded || phase == corev1.PodFailed {
			continue
		}
		for _, c := range pod.Spec.Containers {
			command := slices.Concat(c.Command, c.Args)
			if slices.Index(command, "/manager") == 0 && slices.ContainsFunc(c.Env, hasImage) && !slices.ContainsFunc(command, elects) {
				return pod.Name
			}
		}
	}
	return ""
}
