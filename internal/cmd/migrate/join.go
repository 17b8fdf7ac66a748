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
	"github.com/cozystack/etcd-operator/internal/intent"
)

// joiner is the command "etcd-migrate join". The operator changes the membership according to spec.join. The command does the rest with
// its user's RBAC permissions: it reads the old etcd, switches its Services, and stops its Pods.
//
//   - join_source.go finds and stops the old members. join_plan.go, join_tls.go and join_tokens.go draft the new cluster.
//   - join_record.go validates what an earlier run has recorded.
//   - join_guards.go and join_network.go are the preflight checks.
//   - join_stages.go and join_undo.go have the steps. join_services.go keeps the clients' addresses working.
//   - join_lock.go blocks Helm upgrades, and join_repair.go reverts changes by other tools.
//   - join_advice.go tells the user how to remove the old etcd.
type joiner struct {
	*command
	joinFlags
	draft
	record  joinRecord
	old     oldEtcd  // once the join has begun, only its workload and settings are read
	foreign []string // Services in the record that do not route to the source; they are left unchanged
}

type joinFlags struct {
	to, manifest, domain     string
	finish, peerAutoTLS      bool
	caKey, peerCA, peerCAKey string
	dnsWait                  time.Duration
	access                   etcdAccess
}

// defaultDNSWait covers a DNS cache of 30 s, and gRPC's reconnect backoff after that.
const defaultDNSWait = 75 * time.Second

// annotationJoin on the new EtcdCluster holds the joinRecord. It is added and removed in the same writes as spec.join.
const annotationJoin = "etcd-operator.cozystack.io/joining"

// annotationJoined holds the joinRecord after the join, so that --finish can still repair the old Services.
const annotationJoined = "etcd-operator.cozystack.io/joined"

// joinRecord is what the first run of the command stores about the old etcd, for later runs with --finish or --undo.
type joinRecord struct {
	Source   joinSource   `json:"source"`
	Members  []oldMember  `json:"members"` // in the order in which they stop
	Services []oldService `json:"services,omitempty"`
	Domain   string       `json:"domain"`
	// Release is the Helm release, and OldSecrets are its Secrets that clients may use, too.
	Release    types.NamespacedName `json:"release,omitzero"`
	OldSecrets []string             `json:"oldSecrets,omitempty"`
	NewSecrets []string             `json:"newSecrets,omitempty"`
}

func joinCommand(c *command) *cobra.Command {
	j := &joiner{command: c}
	cmd := &cobra.Command{
		Use:   "join [SOURCE] --to NAMESPACE/CLUSTER",
		Short: "Migrate a running etcd (3.5 or later) live into a new cluster",
		Long: `Migrate a running etcd (3.5 or later) live into a new cluster. New members join it, and the old ones
leave. The cluster ID, revisions, leases and watches are preserved. SOURCE is one of:

  NAMESPACE/statefulset/NAME     a StatefulSet, such as that of a chart
  NAMESPACE/pods/LABEL=VALUE     the Pods of another operator
  NAMESPACE/etcdcluster/NAME     a cluster of this operator
  ENDPOINT...                    members outside Kubernetes, which you stop yourself

Without --apply, the command only shows what it would do. If it is interrupted, run it again. --finish and --undo
need SOURCE only if it is in another namespace, and the first run could not annotate it.`,
		Example: `  etcd-migrate join shop/statefulset/etcd --to shop/main            # shows the plan
  etcd-migrate join shop/statefulset/etcd --to shop/main --apply    # saves a snapshot, and adds one learner
  etcd-migrate join --to shop/main --finish --apply                 # moves the clients, and stops the old members
  etcd-migrate join --to shop/main --undo --apply                   # removes the new members`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := j.connect(); err != nil {
				return err
			}
			j.api.dialer = etcd.Adapter{Connect: j.dialOld}
			return j.execute(cmd.Context(), args)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&j.to, "to", "", "The new cluster, as NAMESPACE/CLUSTER")
	flags.BoolVar(&c.apply, "apply", false, "Make the changes")
	flags.BoolVarP(&c.apply, "yes", "y", false, "The same as --apply")
	c.addSharedFlags(cmd, &c.apply)
	flags.BoolVar(&j.finish, "finish", false, "Promote the new members, switch the clients, and stop the old members. Rerun to repair")
	flags.BoolVar(&c.undo, "undo", false, "Remove the new members, as long as an old one runs")
	flags.BoolVar(&c.force, "force", false, "Confirm that you have stopped the operator or the GitOps tool of the old members")
	flags.StringVarP(&j.manifest, "file", "f", "", fileUsage)
	flags.StringVar(&c.backup.directory, "backup-dir", ".", "Directory on this machine for the snapshot")
	flags.BoolVar(&c.backup.skip, "skip-backup", false, "Take no snapshot before the first change")
	flags.StringVar(&j.caKey, "ca-key", "", "File with the key of the old CA (default: from a Secret in the source namespace)")
	flags.StringVar(&j.peerCA, "peer-cacert", "", "File with the peer CA, if it differs from --cacert")
	flags.StringVar(&j.peerCAKey, "peer-ca-key", "", "File with the key of --peer-cacert")
	flags.BoolVar(&j.peerAutoTLS, "peer-auto-tls", false, "The members outside Kubernetes run with --peer-auto-tls")
	flags.StringVar(&j.domain, "cluster-domain", "", "DNS domain of the Kubernetes cluster (default: that of the old members)")
	flags.DurationVar(&j.dnsWait, "dns-wait", defaultDNSWait, "How long to keep the last old member, for clients that use Pod DNS names")
	j.access.addFlags(flags)
	_ = cmd.MarkFlagRequired("to") // fails only for a flag that does not exist
	cmd.MarkFlagsMutuallyExclusive("finish", "undo")
	return cmd
}

func (j *joiner) execute(ctx context.Context, args []string) error {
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
func (j *joiner) refresh(ctx context.Context) error {
	current := &v1alpha2.EtcdCluster{}
	if err := j.api.get(ctx, j.cluster.Namespace, j.cluster.Name, current); err != nil {
		return err
	}
	if j.cluster.UID != "" && current.UID != j.cluster.UID {
		return fmt.Errorf("EtcdCluster %s was deleted and recreated while the command ran", j.to)
	}
	j.cluster = current
	return nil
}

// resume continues a join whose EtcdCluster exists.
func (j *joiner) resume(ctx context.Context, args []string) error {
	if j.cluster.Spec.Join == nil {
		return j.resumeAfterJoin(ctx, args)
	}
	if err := j.loadRecord(ctx, args); err != nil {
		return err
	}
	switch stage := j.cluster.Spec.Join.Stage; {
	case j.undo:
		return j.runUndo(ctx)
	case stage == v1alpha2.JoinLeave:
		return fmt.Errorf("the new members are leaving: complete that with %s", j.commandWith("--undo"))
	case j.isUnstarted() && j.finish:
		return errors.New("the first command was interrupted: run it again, without --finish")
	case j.isUnstarted():
		return j.begin(ctx)
	case j.finish:
		return j.runFinish(ctx)
	case stage != v1alpha2.JoinLearn:
		return fmt.Errorf("the join is in the stage %s: continue with %s", stage, j.commandWith("--finish"))
	}
	if err := j.dropForeignRelease(ctx); err != nil {
		return err
	}
	return j.runSteps(ctx, append(j.lockStep(), j.learnStep()), j.learnerReadyMessage())
}

func (j *joiner) resumeAfterJoin(ctx context.Context, args []string) error {
	switch {
	case intent.IsJoinGivenUp(j.cluster) && j.mode() != "":
		return j.reopen(ctx, args)
	case j.undo && intent.HasJoined(j.cluster):
		return fmt.Errorf("cannot undo: the migration to %s is complete, and only its members have the current data", j.to)
	case !j.finish:
		return j.noOpenJoin()
	case j.recordText() == "" || !intent.HasJoined(j.cluster):
		_, err := fmt.Fprintf(j.Out, "EtcdCluster %s is not joining another etcd, so there is nothing to finish.\n", j.to)
		return err
	}
	if err := j.loadRecord(ctx, args); err != nil {
		return err
	}
	return j.repair(ctx)
}

func (j *joiner) noOpenJoin() error {
	return fmt.Errorf("EtcdCluster %s exists, and this command has no unfinished join for it", j.to)
}

// isUnstarted reports whether the operator has never reconciled the new EtcdCluster. An empty status.clusterID proves that no member was
// added.
func (j *joiner) isUnstarted() bool {
	return isReconcileDisabled(j.cluster) && j.cluster.Status.ClusterID == ""
}

func isReconcileDisabled(o client.Object) bool {
	return o.GetAnnotations()[v1alpha2.AnnotationReconcile] == v1alpha2.ReconcileDisabled
}

// commandWith returns the command line with a flag such as --finish. It includes SOURCE if that is in another namespace: see
// needsNamedSource.
func (j *joiner) commandWith(flag string) string {
	if j.changesNamespace() {
		return j.commandFor(j.record.Source.shellArg()+" ", flag)
	}
	return j.commandFor("", flag)
}

func (j *joiner) commandFor(source, flag string) string {
	return fmt.Sprintf(`"etcd-migrate join %s--to %s --apply"`, source, strings.TrimSpace(j.to+" "+flag))
}

// runSteps runs the steps and prints the closing message. Without --apply, it only lists the steps.
func (j *joiner) runSteps(ctx context.Context, steps []step, closing string) error {
	if j.record.Source.Kind != "" {
		fmt.Fprintf(j.Out, "%s to %s\n", j.record.Source.shellArg(), j.to)
	}
	if !j.apply {
		printSteps(j.Out, steps)
		return printUnchanged(j.Out)
	}
	began := j.now()
	for i, s := range steps {
		fmt.Fprintf(j.Out, "  %d. %s\n", i+1, s.description)
		if err := s.run(ctx); err != nil {
			return fmt.Errorf("%s: %w; run the command again to continue", s.description, err)
		}
	}
	_, err := fmt.Fprintf(j.Out, "Done after %.0f s. %s\n", j.now().Sub(began).Seconds(), closing)
	return err
}
