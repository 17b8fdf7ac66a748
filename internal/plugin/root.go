package plugin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/utils/clock"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/version"
)

const exitCodes = `Exit codes:
  0  healthy, or paused as requested
  1  error
  2  degraded: it serves, but a member has failed, an alarm is raised, or the spec needs your attention
  3  unavailable: it does not serve linearizable reads and writes
With several clusters, the worst one counts.`

// Exit is the exit code of a command that has already printed its output.
type Exit int

// Error implements error.
func (e Exit) Error() string { return fmt.Sprintf("exit code %d", int(e)) }

// CodeOf returns the exit code for err, and whether err still has to be reported.
func CodeOf(err error) (code int, report bool) {
	var exit Exit
	switch {
	case err == nil:
		return ExitHealthy, false
	case errors.As(err, &exit):
		return int(exit), false
	}
	return ExitError, true
}

// rights is the annotation of a command with the Kubernetes rights that its user needs.
const rights = "rights"

func requiresRights(what string) map[string]string { return map[string]string{rights: what} }

// readRights are the rights that a command needs to observe a cluster.
const readRights = "`get` on `etcdclusters`, `list` on `etcdmembers` and core `pods`, `create` on core `pods/portforward`; for some " +
	"clusters, also the rights that the beginning of this page lists"

// Environment is what the plugin gets from its process: input and output, the clock and the environment variables.
type Environment struct {
	genericiooptions.IOStreams
	Clock  clock.WithTicker
	Getenv func(string) string
}

// cli has what all commands share: the environment, the common flags, and the connections to Kubernetes and etcd.
type cli struct {
	Environment
	flags  *genericclioptions.ConfigFlags
	colour string
	// credentials is the name of the Secret with a user of etcd. If it is empty, the plugin logs in like the operator.
	credentials string
	// These functions connect to Kubernetes and to members, and read from them. Tests replace them.
	stream      streamer
	measure     func(ctx context.Context, metricsURL string) (etcd.Measurements, error)
	readMetrics func(ctx context.Context, metricsURL string) ([]byte, error)
	readLog     func(ctx context.Context, pod *corev1.Pod, options *corev1.PodLogOptions) ([]byte, error)
	readCounter func(ctx context.Context, metricsURL string) (etcd.Counters, error)
	attach      func(pod *corev1.Pod, command *corev1.PodExecOptions) (remotecommand.Executor, error)
	connect     func() (client.Client, etcd.Dialer, func(pod string) error, error)
}

// Command returns the command kubectl-etcd.
func Command(env Environment) *cobra.Command {
	s := &cli{Environment: env, flags: genericclioptions.NewConfigFlags(true), stream: stream}
	s.connect, s.readLog, s.attach = s.connectLive, s.readPodLog, s.attachLive
	return command(s)
}

func command(s *cli) *cobra.Command {
	root := &cobra.Command{
		Use:   "kubectl-etcd",
		Short: "Show etcd clusters, upgrade and restart them, and take snapshots",
		Long: `Show the state of etcd clusters and what the operator does with them. Upgrade and restart clusters, take snapshots,
and restore them. Defragment databases, and run etcdctl.

The argument is the name of a cluster, not of a Pod: NAME, etcd/NAME or etcdcluster/NAME.

The plugin connects to members through the port forwarding of the API server. For that, you need get on
etcdclusters, list on etcdmembers and pods, and create on pods/portforward.

Some clusters need more rights:
  with TLS                  get on ConfigMaps, for the trusted CAs
  with client certificates  get on the Secret CLUSTER-operator-tls
  with authentication       get on the Secret CLUSTER-operator-root
  during upgrades           list on etcdsnapshots and etcdsnapshotschedules (also during defragmentations)
Without one of these rights, the plugin shows the last status that the operator has written, and says so. It also reads
PersistentVolumeClaims, Services and PodDisruptionBudgets. If you may not read them, it assumes that they are correct.`,
		Version:       version.Get().String(),
		Annotations:   map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl etcd"},
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	s.addConnectionFlags(root.PersistentFlags())
	root.PersistentFlags().StringVar(&s.colour, "color", "auto",
		"Colour of the output: auto (on a terminal, unless NO_COLOR is set), always or never")
	root.SetIn(s.In)
	root.SetOut(s.Out)
	root.SetErr(s.ErrOut)
	root.PersistentPreRunE = func(*cobra.Command, []string) error {
		if !slices.Contains([]string{"auto", "always", "never"}, s.colour) {
			return fmt.Errorf("--color is %q: use auto, always or never", s.colour)
		}
		return nil
	}
	completion(root, "color", "auto", "always", "never")
	root.AddCommand(statusCommand(s), explainCommand(s), doctorCommand(s), upgradeCommand(s), restartCommand(s), certificateCommand(s),
		snapshotCommand(s), scheduleCommand(s), restoreCommand(s), recoverCommand(s), topCommand(s), membersCommand(s),
		verifyDataCommand(s), usageCommand(s), copyKeysCommand(s), defragCommand(s), compactCommand(s), alarmCommand(s), moveLeaderCommand(s),
		execCommand(s), shellCommand(s), supportBundleCommand(s))
	root.AddCommand(replacedCommands()...)
	root.SetFlagErrorFunc(addUsage)
	addUsageToArgs(root)
	s.addScope(root)
	return root
}

// addUsageToArgs appends the usage line to errors about wrong arguments, for cmd and all its subcommands.
func addUsageToArgs(cmd *cobra.Command) {
	if check := cmd.Args; check != nil {
		cmd.Args = func(cmd *cobra.Command, args []string) error { return addUsage(cmd, check(cmd, args)) }
	}
	for _, sub := range cmd.Commands() {
		addUsageToArgs(sub)
	}
}

func addUsage(cmd *cobra.Command, err error) error {
	if err == nil {
		return nil
	}
	var names []string
	for _, sub := range cmd.Commands() {
		names = append(names, sub.Name())
	}
	if cmd.HasParent() && len(names) > 0 {
		return fmt.Errorf("%w; usage: %s %s", err, cmd.CommandPath(), strings.Join(names, "|"))
	}
	return fmt.Errorf("%w; usage: %s", err, cmd.UseLine())
}

// exclusive refuses two flags together. Cobra would do that too, but in words that only programmers understand.
func exclusive(cmd *cobra.Command, one, other string) {
	cmd.MarkFlagsMutuallyExclusive(one, other) // the shell completes only one of them
	check := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed(one) && cmd.Flags().Changed(other) {
			return fmt.Errorf("use either --%s or --%s", one, other)
		}
		return check(cmd, args)
	}
}

// completion sets the values that the shell completes for a flag.
func completion(cmd *cobra.Command, flag string, values ...string) {
	// Registering fails only for a flag that does not exist, which every test would notice.
	_ = cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
}

// connectLive connects to the Kubernetes cluster of the kubeconfig.
func (s *cli) connectLive() (client.Client, etcd.Dialer, func(pod string) error, error) {
	config, err := s.flags.ToRESTConfig()
	if err != nil {
		return nil, nil, nil, fmt.Errorf("read kubeconfig: %w", err)
	}
	config.QPS, config.Burst = 50, 100 // above the defaults of client-go, because a person waits for the output
	reader, forwarder, err := connectToKubernetes(config)
	if err != nil {
		return nil, nil, nil, err
	}
	metrics := etcd.NewMetrics(forwarder.Connect)
	s.measure, s.readCounter, s.readMetrics = metrics.Measure, metrics.ReadCounters, metrics.ReadText
	return reader, etcd.NewPool(etcd.Adapter{Connect: forwarder.Connect}, s.Clock, idleConnection), forwarder.Failure, nil
}

func (s *cli) newObserver() (*observer, error) {
	reader, dialer, failure, err := s.connect()
	if err != nil {
		return nil, err
	}
	return &observer{
		reader: reader, dialer: dialer, credentials: s.credentials, failure: failure, now: s.Clock.Now, connected: map[string]bool{},
	}, nil
}

func (s *cli) namespace() (string, error) {
	namespace, _, err := s.flags.ToRawKubeConfigLoader().Namespace()
	if err != nil {
		return "", fmt.Errorf("read kubeconfig: %w", err)
	}
	return namespace, nil
}

// key returns the namespace and name of the cluster that an argument refers to.
func (s *cli) key(arg string) (types.NamespacedName, error) {
	name, err := clusterName(arg)
	if err != nil {
		return types.NamespacedName{}, err
	}
	namespace, err := s.namespace()
	return types.NamespacedName{Namespace: namespace, Name: name}, err
}

// completeCluster completes the first argument with the names of the clusters in the namespace.
func (s *cli) completeCluster(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	reader, _, _, err := s.connect()
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	namespace, err := s.namespace()
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	all, err := listClusters(cmd.Context(), reader, namespace)
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	names := make([]string, len(all))
	for i := range all {
		names[i] = all[i].Name
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}

// terminal returns the size of the terminal in columns and rows, if out is a terminal.
func terminal(out io.Writer) (width, height int, isTerminal bool) {
	file, ok := out.(*os.File)
	if !ok || !term.IsTerminal(int(file.Fd())) {
		return 0, 0, false
	}
	width, height, err := term.GetSize(int(file.Fd()))
	return width, height, err == nil
}

// page describes the page to render for: the width of the terminal, and whether to use colours.
func (s *cli) page(wide bool) page {
	width, _, tty := terminal(s.Out)
	coloured := s.colour == "always" || s.colour == "auto" && tty && s.Getenv("NO_COLOR") == "" && s.Getenv("TERM") != "dumb"
	return page{
		width: width, colour: coloured, wide: wide,
		kubeconfig: ptr.Deref(s.flags.KubeConfig, ""), context: ptr.Deref(s.flags.Context, ""), namespace: ptr.Deref(s.flags.Namespace, ""),
	}
}
