package migrate

import (
	"fmt"
	"io"
	"regexp"
	"time"

	"github.com/spf13/cobra"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/deadline"
	"github.com/cozystack/etcd-operator/internal/cmd/dryrun"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/version"
)

// command is one run of etcd-migrate: its flags, and its clients for Kubernetes and etcd.
type command struct {
	genericiooptions.IOStreams
	now   func() time.Time
	flags *genericclioptions.ConfigFlags

	apply, yes, undo, force, skipCheck bool
	sourceDeployment, operator         string // Deployments, as NAMESPACE/NAME
	version, rootSecret                string
	backup                             backupFlags
	dryRun                             dryrun.Mode

	api       apiClient
	forwarder *remote.Forwarder
	activity  string // the progress message that was printed last
}

// Command returns the command etcd-migrate.
func Command(streams genericiooptions.IOStreams, now func() time.Time) *cobra.Command {
	streams.Out = printable.Writer{To: streams.Out}
	streams.ErrOut = printable.Writer{To: streams.ErrOut}
	c := &command{IOStreams: streams, now: now, flags: genericclioptions.NewConfigFlags(true)}
	root := &cobra.Command{
		Use:   "etcd-migrate [NAMESPACE/CLUSTER]...",
		Short: "Take over etcd clusters of other operators, without a restart",
		Long: `Take over etcd clusters of the operators etcd.aenix.io/v1alpha1 and operator.etcd.io/v1alpha1, without a restart.

Without --apply, the command only shows what it would do. It works on all clusters of these operators, on those of one
namespace, or on the given ones. If it is interrupted, run it again.

"etcd-migrate join" migrates any other etcd (3.5 or later) live. "etcd-migrate from" copies the data of any etcd.`,
		Example: `  etcd-migrate                              # shows the plan for all clusters
  etcd-migrate shop/etcd --apply            # migrates one cluster
  etcd-migrate shop/etcd --apply --undo     # returns it to the earlier operator`,
		SilenceUsage: true, SilenceErrors: true,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error { return c.run(cmd.Context(), args) },
	}
	root.SetErr(streams.ErrOut)
	shared := root.PersistentFlags()
	shared.StringVarP(c.flags.KubeConfig, "kubeconfig", "k", "", "Path to the kubeconfig file")
	shared.StringVar(c.flags.Context, "context", "", "Context of the kubeconfig file")
	c.addFlags(root.Flags())
	c.addSharedFlags(root, &c.apply)
	root.AddCommand(fromCommand(c), joinCommand(c), versionCommand(streams.Out))
	return root
}

// addSharedFlags adds --timeout, and --dry-run, which overrides --apply.
func (c *command) addSharedFlags(cmd *cobra.Command, apply *bool) {
	const usage = "Only show the plan, even with --apply: none, client, or server to let the API server check the first writes"
	dryrun.AddFlag(cmd, usage, func(mode dryrun.Mode) { c.dryRun = mode })
	cmd.PreRun = func(*cobra.Command, []string) { *apply = *apply && c.dryRun == dryrun.None }
	deadline.AddFlag(cmd, new(time.Duration))
}

func versionCommand(out io.Writer) *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Print the version of this program", Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprintln(out, "etcd-migrate", version.Get())
			return err
		},
	}
}

// connect creates the client for Kubernetes, and the dialer that reaches etcd through port forwarding.
func (c *command) connect() error {
	config, err := c.flags.ToRESTConfig()
	if err != nil {
		return fmt.Errorf("read kubeconfig: %w", err)
	}
	config.QPS = 50
	config.Burst = 100
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		corev1.AddToScheme, appsv1.AddToScheme, batchv1.AddToScheme, policyv1.AddToScheme, coordinationv1.AddToScheme,
		admissionv1.AddToScheme, discoveryv1.AddToScheme, networkingv1.AddToScheme, v1alpha2.AddToScheme,
	} {
		if err := add(scheme); err != nil {
			return fmt.Errorf("register types: %w", err)
		}
	}
	kubernetes, err := client.New(config, client.Options{Scheme: scheme})
	if err != nil {
		return fmt.Errorf("create client: %w", err)
	}
	forwarder, err := remote.NewForwarder(config)
	if err != nil {
		return err
	}
	c.api = apiClient{c.dryRun.Wrap(kubernetes), forwarder.Adapter()}
	c.forwarder = forwarder
	return nil
}

var versionFormat = regexp.MustCompile(`^[0-9]+\.[0-9]+\.[0-9]+$`)

func checkVersion(requested string) error {
	if requested != "" && !versionFormat.MatchString(requested) {
		return fmt.Errorf("--version %q is not a version such as 3.6.18", requested)
	}
	return nil
}

// versionWithoutProbes matches etcd 3.5.0 to 3.5.10, which lack the endpoint for the operator's readiness probe. The API refuses new
// clusters with these versions.
var versionWithoutProbes = regexp.MustCompile(`^3\.5\.([0-9]|10)$`)
