package maintain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
)

const (
	// defragTTLSeconds is the ttlSecondsAfterFinished of the command's EtcdDefrag.
	defragTTLSeconds = 3600
	// defragTimeout exceeds the total time that the liveness probes allow for defragmenting all members.
	defragTimeout = 3 * time.Hour
	// messageDebounce is how long a status message must persist before it is printed. Many last under a second while a member restarts.
	messageDebounce = 30 * time.Second

	noFurtherMember = "A running defragmentation finishes, and the remaining members are skipped"
)

// prepareEtcdDefrag builds an EtcdDefrag and validates it with a dry run. It returns an error if the operator cannot do the work.
func (m *defragOptions) prepareEtcdDefrag(ctx context.Context, kube client.Client, o *remote.Observation) (*v1alpha2.EtcdDefrag, error) {
	defrag := &v1alpha2.EtcdDefrag{Namespace: o.Cluster.Namespace, GenerateName: o.Cluster.Name + "-"}
	defrag.Spec = v1alpha2.EtcdDefragSpec{Rule: &v1alpha2.DefragRule{All: true}, TTLSecondsAfterFinished: new(int32(defragTTLSeconds))}
	defrag.Spec.ClusterRef.Name = o.Cluster.Name
	if m.Pod != "" {
		defrag.Spec.Members = []string{m.Pod}
	}
	if err := kube.Create(ctx, defrag.DeepCopy(), client.DryRunAll); err != nil {
		return nil, fmt.Errorf("nothing was changed: cannot create an EtcdDefrag: %s", remote.ShortError(err))
	}
	return defrag, nil
}

// runEtcdDefrag creates the EtcdDefrag and reports its progress. If the command is interrupted, it deletes the EtcdDefrag.
func (m *defragOptions) runEtcdDefrag(ctx context.Context, kube client.Client, defrag *v1alpha2.EtcdDefrag) error {
	if err := createDefrag(ctx, kube, defrag); err != nil {
		return fmt.Errorf("create an EtcdDefrag: %w", err)
	}
	_, _ = fmt.Fprintf(m.ErrOut, "The operator is running EtcdDefrag %s.\n", defrag.Name)
	progress := &defragProgress{defragOptions: m, since: m.Clock.Now()}
	err := m.Await(ctx, max(m.Timeout, defragTimeout), func() (bool, error) {
		if err := kube.Get(ctx, client.ObjectKeyFromObject(defrag), defrag); err != nil {
			return false, err
		}
		progress.report(defrag.Status)
		return defrag.Status.CompletedAt != nil, nil
	}, func() error { return errors.New(progress.message) })
	switch {
	case apierrors.IsNotFound(err):
		return fmt.Errorf("EtcdDefrag %s was deleted. %s", defrag.Name, noFurtherMember)
	case err != nil:
		return errors.Join(fmt.Errorf("wait for EtcdDefrag %s: %w", defrag.Name, err), m.cancelEtcdDefrag(ctx, kube, defrag))
	case defrag.Status.Phase != v1alpha2.EtcdDefragPhaseComplete:
		return errors.New(progress.message)
	}
	return m.PrintManifest(kube, defrag)
}

// createDefrag waits for the response even if ctx is cancelled, because the cleanup needs the generated name.
func createDefrag(ctx context.Context, kube client.Client, defrag *v1alpha2.EtcdDefrag) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	return kube.Create(ctx, defrag)
}

func (m *defragOptions) cancelEtcdDefrag(ctx context.Context, kube client.Client, defrag *v1alpha2.EtcdDefrag) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	if err := client.IgnoreNotFound(kube.Delete(ctx, defrag)); err != nil {
		return fmt.Errorf("the EtcdDefrag continues until you delete it: %w", err)
	}
	_, _ = fmt.Fprintf(m.ErrOut, "EtcdDefrag %s is cancelled. %s.\n", defrag.Name, noFurtherMember)
	return nil
}

// defragProgress prints each result of an EtcdDefrag once, and what it waits for.
type defragProgress struct {
	*defragOptions
	printed []string  // members
	since   time.Time // of the last result

	message      string
	messageSince time.Time // zero once it is printed
}

func (p *defragProgress) report(status v1alpha2.EtcdDefragStatus) {
	for _, member := range status.Members {
		if member.Outcome != v1alpha2.DefragOutcomeDefragmented || slices.Contains(p.printed, member.Name) {
			continue
		}
		_ = p.printResult(member.Name, member.DBSizeBefore, member.DBSizeAfter, p.Clock.Since(p.since))
		p.printed = append(p.printed, member.Name)
		p.since = p.Clock.Now()
	}
	ready := meta.FindStatusCondition(status.Conditions, v1alpha2.ConditionReady)
	switch {
	case ready == nil:
	case ready.Message != p.message:
		p.message = ready.Message
		p.messageSince = p.Clock.Now()
	case !p.messageSince.IsZero() && p.Clock.Since(p.messageSince) >= messageDebounce:
		_, _ = fmt.Fprintln(p.ErrOut, p.message)
		p.messageSince = time.Time{}
	}
}

func (m *defragOptions) printResult(member string, before, after int64, took time.Duration) error {
	_, err := fmt.Fprintf(m.Out, "%s: %s -> %s in %s\n", member, bytesize.Format(before), bytesize.Format(after), ui.Duration(took))
	return err
}
