package migrate

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// joining is the command "etcd-migrate join". The operator changes the membership, as spec.join asks. The command does the rest with the
// rights of its user: it reads the old etcd, moves its Services, and stops its Pods.
//
//   - join_source.go finds and stops the old members, join_plan.go and join_tls.go draft the new cluster.
//   - join_record.go checks what an earlier run has recorded.
//   - join_guards.go, join_network.go and helm.go find what would work against the move.
//   - join_stages.go and join_undo.go have the steps, join_services.go those for the addresses of clients.
//   - join_lock.go keeps Helm out, join_repair.go mends what others have changed, and join_advice.go says how to remove the old etcd.
type joining struct {
	*command
	joinFlags
	draft
	record  joinRecord
	old     oldEtcd  // once the join has begun, only its workload and settings are read
	foreign []string // recorded Services that do not belong to the source
}

type joinFlags struct {
	to, manifest, domain     string
	finish, peerAutoTLS      bool
	caKey, peerCA, peerCAKey string
	dnsWait                  time.Duration
	access                   etcdAccess
}

// defaultDNSWait covers a DNS cache of 30 s, and the pause that gRPC then makes before it tries a failed address again.
const defaultDNSWait = 75 * time.Second

// annotationJoin on the new EtcdCluster holds the joinRecord. It comes and goes in the same writes as spec.join.
const annotationJoin = "etcd-operator.cozystack.io/joining"

// annotationJoined holds the joinRecord afterwards, for repairs.
const annotationJoined = "etcd-operator.cozystack.io/joined"

// joinRecord is what later runs have to know about the old etcd.
type joinRecord struct {
	Source   joinSource   `json:"source"`
	Members  []retiree    `json:"members"` // in the order in which they stop
	Services []oldService `json:"services,omitempty"`
	Domain   string       `json:"domain"`
	// Release is the Helm release, and OldSecrets are its Secrets that clients may use, too.
	Release    types.NamespacedName `json:"release,omitzero"`
	OldSecrets []string             `json:"oldSecrets,omitempty"`
	NewSecrets []string             `json:"newSecrets,omitempty"`
}

func joinCommand(c *command) *cobra.Command {
	j := &joining{command: c}
	cmd := &cobra.Command{
		Use:   "join [SOURCE] --to NAMESPACE/CLUSTER",
		Short: "Move a running etcd, from version 3.5 on, into a new cluster while it serves",
		Long: `Move a running etcd, from version 3.5 on, into a new cluster while it serves. New members join it, and the old ones
leave. The cluster ID, revisions, leases and watches stay. SOURCE is one of:

  NAMESPACE/statefulset/NAME     a StatefulSet, such as that of a chart
  NAMESPACE/pods/LABEL=VALUE     the Pods of another operator
  NAMESPACE/etcdcluster/NAME     a cluster of this operator
  ENDPOINT...                    members on machines, which you stop yourself

Without --apply, the command only shows what it would do. If it is interrupted, run it again. --finish and --undo
need SOURCE only if it is in another namespace, and no object there confirms the join.`,
		Example: `  etcd-migrate join shop/statefulset/etcd --to shop/main            # shows the plan
  etcd-migrate join shop/statefulset/etcd --to shop/main --apply    # saves a snapshot, and adds one learner
  etcd-migrate join --to shop/main --finish --apply                 # moves the clients, and stops the old members
  etcd-migrate join --to shop/main --undo --apply                   # removes the new members`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := j.connect(); err != nil {
				return err
			}
			j.reader.dialer = etcd.Adapter{Connect: j.reachOld}
			return j.execute(cmd.Context(), args)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&j.to, "to", "", "The new cluster, as NAMESPACE/CLUSTER")
	flags.BoolVar(&c.apply, "apply", false, "Make the changes")
	flags.BoolVarP(&c.apply, "yes", "y", false, "The same as --apply")
	addSharedFlags(cmd, &c.apply)
	flags.BoolVar(&j.finish, "finish", false, "Let the new members vote, move the clients, and stop the old members. Repeat it to repair")
	flags.BoolVar(&c.undo, "undo", false, "Remove the new members, as long as an old one runs")
	flags.BoolVar(&c.force, "force", false, "Confirm that you have stopped the operator or the GitOps tool of the old members")
	flags.StringVarP(&j.manifest, "file", "f", "", fileUsage)
	flags.StringVar(&c.backup.directory, "backup-dir", ".", "Directory on this machine for the snapshot")
	flags.BoolVar(&c.backup.skip, "skip-backup", false, "Take no snapshot before the first change")
	flags.StringVar(&j.caKey, "ca-key", "", "File with the key of the old CA (default: from a Secret beside the old members)")
	flags.StringVar(&j.peerCA, "peer-cacert", "", "File with the CA for connections between members, if it is another one")
	flags.StringVar(&j.peerCAKey, "peer-ca-key", "", "File with the key of --peer-cacert")
	flags.BoolVar(&j.peerAutoTLS, "peer-auto-tls", false, "The members on machines run with --peer-auto-tls")
	flags.StringVar(&j.domain, "cluster-domain", "", "DNS domain of the Kubernetes cluster (default: that of the old members)")
	flags.DurationVar(&j.dnsWait, "dns-wait", defaultDNSWait, "How long the last old member runs on, for clients that use names of Pods")
	j.access.add(flags)
	_ = cmd.MarkFlagRequired("to") // fails only for a flag that does not exist
	cmd.MarkFlagsMutuallyExclusive("finish", "undo")
	return cmd
}

func (j *joining) execute(ctx context.Context, args []string) error {
	key, err := parseTarget(j.to)
	if err != nil {
		return err
	}
	j.draft = newDraft(key)
	switch err := j.refresh(ctx); {
	case err == nil:
		return j.resume(ctx, args)
	case !apierrors.IsNotFound(err):
		return err
	case j.undo:
		return j.undoWithoutCluster(ctx, args)
	case j.finish:
		return fmt.Errorf("EtcdCluster %s does not exist: begin with \"etcd-migrate join SOURCE --to %[1]s --apply\"", j.to)
	}
	if j.record.Source, err = j.parseSource(args); err != nil {
		return err
	}
	return j.begin(ctx)
}

// refresh reads the new EtcdCluster.
func (j *joining) refresh(ctx context.Context) error {
	now := &v1alpha2.EtcdCluster{}
	if err := j.reader.get(ctx, j.cluster.Namespace, j.cluster.Name, now); err != nil {
		return err
	}
	if j.cluster.UID != "" && now.UID != j.cluster.UID {
		return fmt.Errorf("another EtcdCluster has taken the name %s", j.to)
	}
	j.cluster = now
	return nil
}

// resume continues a join whose EtcdCluster exists.
func (j *joining) resume(ctx context.Context, args []string) error {
	if j.cluster.Spec.Join == nil {
		return j.resumeAfterJoin(ctx, args)
	}
	if err := j.loadRecord(ctx, args); err != nil {
		return err
	}
	switch stage := j.cluster.Spec.Join.Stage; {
	case j.undo:
		return j.giveUp(ctx)
	case stage == v1alpha2.JoinLeave:
		return fmt.Errorf("the new members are leaving: complete that with %s", j.commandWith("--undo"))
	case j.isUnstarted() && j.finish:
		return errors.New("the first command was interrupted: run it again, without --finish")
	case j.isUnstarted():
		return j.begin(ctx)
	case j.finish:
		return j.complete(ctx)
	case stage != v1alpha2.JoinLearn:
		return fmt.Errorf("the join is in the stage %s: continue with %s", stage, j.commandWith("--finish"))
	}
	if err := j.dropForeignRelease(ctx); err != nil {
		return err
	}
	return j.perform(ctx, append(j.lockStep(), j.learnStep()), j.afterLearning())
}

func (j *joining) resumeAfterJoin(ctx context.Context, args []string) error {
	switch {
	case resource.IsJoinGivenUp(j.cluster) && j.mode() != "":
		return j.reopen(ctx, args)
	case j.undo && resource.HasJoined(j.cluster):
		return fmt.Errorf("the move to %s is complete, and its members have the only current data: there is no way back", j.to)
	case !j.finish:
		return j.noOpenJoin()
	case j.recordText() == "" || !resource.HasJoined(j.cluster):
		_, err := fmt.Fprintf(j.Out, "EtcdCluster %s joins no other etcd, so there is nothing to finish.\n", j.to)
		return err
	}
	if err := j.loadRecord(ctx, args); err != nil {
		return err
	}
	return j.repair(ctx)
}

func (j *joining) noOpenJoin() error {
	return fmt.Errorf("EtcdCluster %s exists, and this command has no unfinished join for it", j.to)
}

// isUnstarted reports whether the operator has never worked on the new EtcdCluster. It records the ID before it adds a member.
func (j *joining) isUnstarted() bool { return isHeld(j.cluster) && j.cluster.Status.ClusterID == "" }

func isHeld(o client.Object) bool {
	return o.GetAnnotations()[v1alpha2.AnnotationReconcile] == v1alpha2.ReconcileDisabled
}

// commandWith returns the command for another stage. It names a source in another namespace, which then needs no other confirmation.
func (j *joining) commandWith(flag string) string {
	if j.changesNamespace() {
		return j.commandFor(j.record.Source.word()+" ", flag)
	}
	return j.commandFor("", flag)
}

func (j *joining) commandFor(source, flag string) string {
	return fmt.Sprintf(`"etcd-migrate join %s--to %s --apply"`, source, strings.TrimSpace(j.to+" "+flag))
}

// perform takes the steps and prints the closing words. Without --apply, it only lists the steps.
func (j *joining) perform(ctx context.Context, steps []step, closing string) error {
	if j.record.Source.Kind != "" {
		fmt.Fprintf(j.Out, "%s to %s\n", j.record.Source.word(), j.to)
	}
	if !j.apply {
		printSteps(j.Out, steps)
		return printUnchanged(j.Out)
	}
	began := j.now()
	for i, s := range steps {
		fmt.Fprintf(j.Out, "  %d. %s\n", i+1, s.does)
		if err := s.run(ctx); err != nil {
			return fmt.Errorf("%s: %w; run the command again to continue", s.does, err)
		}
	}
	_, err := fmt.Fprintf(j.Out, "Done after %.0f s. %s\n", j.now().Sub(began).Seconds(), closing)
	return err
}
