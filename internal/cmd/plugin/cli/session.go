package cli

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/dryrun"
	"github.com/cozystack/etcd-operator/internal/cmd/outfile"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

// Environment is what the plugin gets from its process: input and output, the clock and the environment variables.
type Environment struct {
	genericiooptions.IOStreams
	Clock  clock.WithTicker
	Getenv func(string) string
}

// Session has what all commands share: the environment, the common flags, and the connections to Kubernetes and etcd.
type Session struct {
	Environment
	DryRun     bool          // the command changes nothing
	DryRunMode dryrun.Mode   // the value of --dry-run
	Timeout    time.Duration // of the whole command; 0 means none

	flags    *genericclioptions.ConfigFlags
	colour   string
	manifest manifestOutput
	// credentials names the Secret with an etcd user. If it is empty, the plugin uses the operator's credentials.
	credentials string
	// These functions connect to Kubernetes, members and stores, and read from them. Tests replace them.
	Stream       Streamer
	Measure      func(ctx context.Context, port etcd.Target) (etcd.Measurements, error)
	ReadMVCC     func(ctx context.Context, port etcd.Target) (etcd.MVCC, error)
	ReadMetrics  func(ctx context.Context, port etcd.Target) ([]byte, error)
	ReadLog      func(ctx context.Context, pod *corev1.Pod, options *corev1.PodLogOptions) ([]byte, error)
	ReadCounters func(ctx context.Context, port etcd.Target) (etcd.Counters, error)
	Attach       func(pod *corev1.Pod, command *corev1.PodExecOptions) (remotecommand.Executor, error)
	Connect      func() (client.Client, etcd.Dialer, func(pod string) error, error)
	OpenFolder   func(v1alpha2.SnapshotLocation, store.Access) (store.Folder, error)
}

// NewSession returns a Session that connects to the Kubernetes cluster of the kubeconfig. Its streams escape control characters.
func NewSession(env Environment) *Session {
	env.Out = printable.Writer{To: env.Out}
	env.ErrOut = printable.Writer{To: env.ErrOut}
	s := &Session{
		Environment: env, flags: genericclioptions.NewConfigFlags(true),
		Stream: outfile.RequestSnapshot, OpenFolder: store.OpenFolder,
	}
	s.Connect = s.connectLive
	s.ReadLog = s.readPodLog
	s.Attach = s.attachLive
	return s
}

// Bind gives the root command the streams of the session, and the flags that all commands have.
func (s *Session) Bind(root *cobra.Command) {
	s.addConnectionFlags(root.PersistentFlags())
	root.PersistentFlags().StringVar(&s.colour, "color", "auto",
		"Colour of the output: auto (on a terminal, unless NO_COLOR is set), always or never")
	root.SetIn(s.In)
	root.SetOut(printable.Unwrap(s.Out)) // shell completions must not be escaped
	root.SetErr(s.ErrOut)
	root.PersistentPreRunE = func(*cobra.Command, []string) error {
		if !slices.Contains([]string{"auto", "always", "never"}, s.colour) {
			return fmt.Errorf("--color is %q: use auto, always or never", s.colour)
		}
		return nil
	}
	CompleteFlag(root, "color", "auto", "always", "never")
}

// addConnectionFlags adds the flags of kubectl, with the short form -k of --kubeconfig, and --credentials-secret.
func (s *Session) addConnectionFlags(flags *pflag.FlagSet) {
	kubeconfig := s.flags.KubeConfig
	s.flags.KubeConfig = nil
	s.flags.AddFlags(flags)
	s.flags.KubeConfig = kubeconfig
	flags.StringVarP(kubeconfig, "kubeconfig", "k", "", "Path to the kubeconfig file to use for CLI requests.")
	flags.StringVar(&s.credentials, "credentials-secret", "",
		"Secret with a username and a password for etcd, or with the password of a user in spec.auth (default: the operator's own). "+
			"If the cluster requires client certificates, only exec and shell use it: the other commands authenticate as root, with the "+
			"operator's certificate")
}
