// Command etcd-launcher is PID 1 of every member. It checks that the volume belongs to the member, and then runs a command: etcd, or
// the program that fetches a snapshot for a restore.
//
//	etcd-launcher install TARGET [HOSTS]          copies itself to TARGET, and creates the file HOSTS
//	etcd-launcher start FLAGS -- COMMAND ARGS...  starts a member; with --install=TARGET it also copies itself
//	etcd-launcher start --enable-auth=HOW ...     creates the data of a new cluster with authentication, and exits
//	etcd-launcher rehearse FLAGS -- ETCD ARGS...  is a startup check: it starts etcd alone on an empty directory
//	etcd-launcher --version                       prints its version
//
// If it is called through a link named etcdctl, it runs the real etcdctl with the endpoint and certificates of the member.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/launcher/etcdctl"
	"github.com/cozystack/etcd-operator/internal/permission"
	"github.com/cozystack/etcd-operator/internal/version"
)

const terminationLog = "/dev/termination-log"

func main() {
	err := run(os.Args[1:])
	if err == nil {
		return
	}
	if refusal, ok := errors.AsType[*launcher.Refusal](err); ok {
		reportExit(refusal.Line())
		os.Exit(refusal.Reason.ExitCode())
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok { // etcd has logged the reason
		os.Exit(exitCodeOf(exit))
	}
	fmt.Fprintln(os.Stderr, "etcd-launcher:", permission.Explain(err))
	os.Exit(1)
}

func run(args []string) error {
	if filepath.Base(os.Args[0]) == etcdctl.Name {
		return etcdctl.Exec(args)
	}
	if len(args) == 1 && args[0] == "--version" {
		_, err := fmt.Fprintln(os.Stdout, "etcd-launcher version", version.Get())
		return err
	}
	if len(args) >= 2 && len(args) <= 3 && args[0] == "install" {
		return install(args[1], launcher.Hosts{Path: strings.Join(args[2:], "")})
	}
	if len(args) > 0 && args[0] == "rehearse" {
		ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
		defer stop()
		return runStartupCheck(ctx, args[1:])
	}
	if len(args) == 0 || args[0] != "start" {
		return errors.New("usage: etcd-launcher install TARGET [HOSTS] | etcd-launcher start|rehearse FLAGS -- COMMAND ARGS")
	}
	return runStart(args[1:])
}

func runStart(args []string) error {
	o, err := parseArgs(args)
	if err == nil {
		err = launcher.DropInjectedVariables(o.install != "")
	}
	switch {
	case err != nil:
		return err
	case o.rootAuth != "":
		return createInitialData(context.Background(), o)
	case o.successor.Release != "":
		return startSuccessor(context.Background(), o)
	case o.peers != "" && o.launcher.ReportsMissingTool(o.command[0]):
		reportExit([]byte(launcher.MissingToolMessage + "\n"))
		return nil
	}
	return start(o)
}

// start checks the volume and starts the command.
func start(o options) error {
	if o.install != "" {
		if err := install(o.install, o.hosts); err != nil {
			return err
		}
	}
	// After a container restart, the peers file may have stale addresses. Follow ignores them until they change.
	known := ""
	followsInit := o.initialData.File != "" && o.launcher.Volume.NeverStarted() // so far only the init container has run
	if !o.launcher.IsFirstStart() && !followsInit {
		known = launcher.ReadPeers(o.peers)
	}
	if err := o.launcher.Admit(); err != nil {
		return err
	}
	if o.install != "" { // the command fetches the data
		if err := o.launcher.Volume.DiscardUnfinishedRestore(); err != nil {
			return err
		}
	}
	if o.peers != "" {
		if err := o.hosts.Write(""); err != nil { // not fatal: the disk of the node may be full, and DNS resolves the names too
			fmt.Fprintln(os.Stderr, "etcd-launcher:", err)
		}
		go o.hosts.Follow(context.Background(), o.peers, known)
	}
	ctx := launcher.UntilRestart(context.Background(), o.restart, o.extraDelay)
	err := startMember(ctx, o)
	if err == nil && errors.Is(context.Cause(ctx), launcher.ErrRestart) {
		reportExit([]byte(launcher.RestartMessage + "\n"))
	}
	return err
}

// install copies the launcher, and creates the file that is mounted as /etc/hosts.
func install(to string, hosts launcher.Hosts) error {
	if hosts.Path != "" {
		if err := hosts.Write(""); err != nil {
			return err
		}
	}
	return launcher.Install(to)
}

// options are the arguments of the command start.
type options struct {
	launcher    launcher.Launcher
	snapshot    launcher.Snapshot
	initialData launcher.Snapshot
	rootAuth    string // how root authenticates, if the launcher creates initialData instead of starting
	successor   launcher.Successor
	check       string // the check that a successor runs instead of starting
	awaitedHost string // DNS name to wait for
	joining     string // URL of etcd's metrics, if the member joins a cluster
	install     string // path for a copy of the launcher
	hosts       launcher.Hosts
	peers       string // file with the addresses of other members, for hosts
	restart     string // file with the request for a restart
	extraDelay  time.Duration
	command     []string
}

func parseArgs(args []string) (options, error) {
	o := options{}
	l := &o.launcher
	flags := flag.NewFlagSet("start", flag.ContinueOnError)
	flags.StringVar(&l.Marker.ClusterToken, "token", "", "cluster token")
	flags.StringVar(&l.Marker.Member, "member", "", "name of the member")
	flags.StringVar(&l.Marker.VolumeUID, "volume", "", "UID of the volume")
	flags.StringVar((*string)(&l.Grant), "grant", "", `permission to start on a volume without a marker: `+
		`"" (none), empty (once, on an empty volume) or adopted (on existing data)`)
	role := flags.String("role", "", "current role label of the Pod: voter if the member was seen to vote")
	recorded := flags.String("recorded", "", "current annotation of the Pod with the member's ID, set once the member was seen to run")
	flags.StringVar(&l.Pod, "pod", "", "UID of the Pod")
	flags.StringVar(&l.RecordedPod, "recorded-pod", "", "current annotation of the Pod with its own UID; in a copy, that of the original")
	flags.StringVar(&l.Volume.DataDir, "data-dir", "", "etcd's data directory")
	flags.StringVar(&l.Volume.Marker, "marker", "", "file with the marker, in the root of the volume")
	flags.StringVar(&l.StateDir, "state-dir", "", "directory that exists as long as the Pod")
	flags.StringVar(&o.install, "install", "", "path to copy the launcher to before the start; empty copies nothing")
	flags.StringVar(&o.awaitedHost, "await-host", "", "DNS name of the member, to wait for before its first start; empty does not wait")
	flags.StringVar(&o.joining, "watch-join", "", "URL of etcd's metrics, to watch the first start of a joining member; empty watches nothing")
	flags.StringVar(&o.snapshot.File, "restore", "", "snapshot to restore before the first start; empty restores nothing")
	flags.StringVar(&o.snapshot.Agent, "restore-agent", "", "program that restores the snapshot without copying it, if it exists")
	flags.Int64Var(&o.snapshot.Bump, "revision-bump", 0, "number to add to the revision of the snapshot")
	flags.Int64Var(&o.snapshot.MinRevision, "min-revision", 0, "revision to raise the snapshot to; --revision-bump then applies only above it")
	flags.StringVar(&o.initialData.File, "first-data", "", "file with the data that all initial members start with; empty starts without data")
	flags.StringVar(&o.rootAuth, "enable-auth", "", "create --first-data with authentication enabled, and exit: "+
		"root authenticates with a Password (the variable ROOT_PASSWORD) or only with a Certificate")
	flags.StringVar(&o.successor.Release, "release", "", "file that must become non-empty before etcd starts; empty does not wait")
	flags.StringVar(&o.check, "check", "", "with --release: check the settings or the data, and exit")
	flags.Int64Var(&o.successor.Expected, "expected-bytes", 0, "with --check: size of the database, if it is known")
	flags.Int64Var(&o.successor.Reserve, "reserve-bytes", 0, "with --check: space that must stay free on the volume")
	flags.StringVar(&o.hosts.Path, "hosts", "", "file that is mounted as /etc/hosts; empty if none is")
	address := flags.String("address", "", "address of the member, for its /etc/hosts")
	flags.StringVar(&o.peers, "peers", "", "file with the lines of the other members for /etc/hosts; the operator keeps it up to date")
	flags.StringVar(&o.restart, "restart-request", "", "file in which the operator requests a restart of the container; needs --peers")
	flags.DurationVar(&o.extraDelay, "extra-shutdown-delay", 0, "how much longer etcd keeps serving before it stops; needs --peers")
	if err := flags.Parse(args); err != nil {
		return options{}, fmt.Errorf("parse the flags: %w", err)
	}
	l.HasRun = *role == "voter" || *recorded != ""
	if *address != "" {
		o.hosts.Own = *address + " " + o.awaitedHost
	}
	o.command = commandOf(flags)
	return o, requireComplete(*l, o.command)
}

// commandOf returns the command after the flags, with the path that its program has in this image.
func commandOf(flags *flag.FlagSet) []string {
	command := flags.Args()
	if len(command) > 0 {
		command[0] = launcher.FindProgram(command[0])
	}
	return command
}

// startMember prepares a first start, if this is one, and then runs the command. With --peers, the command runs as a child, because the
// launcher has to keep /etc/hosts up to date. Otherwise the command replaces the launcher's process.
func startMember(ctx context.Context, o options) error {
	if proceed, err := restoreData(o, o.snapshot); !proceed {
		return err
	}
	if o.awaitedHost != "" && o.launcher.Volume.NeverStarted() && !awaitNames(o) {
		return nil // asked to stop before etcd has started
	}
	if proceed, err := restoreData(o, o.initialData); !proceed { // after awaitNames, which is skipped once there is data
		return err
	}
	if o.joining != "" && o.launcher.Volume.NeverStarted() {
		if again, err := joinCluster(ctx, o); !again {
			return err
		}
	}
	if o.peers != "" {
		ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGINT)
		defer stop()
		return launcher.Run(ctx, o.command, o.extraDelay)
	}
	if err := syscall.Exec(o.command[0], o.command, os.Environ()); err != nil {
		return fmt.Errorf("start %s: %w", o.command[0], err)
	}
	return nil
}

// requireComplete returns an error if a flag is missing. The marker is the file that names the owner of a volume. If its fields could be
// empty, the markers of two members could be equal, and one member would accept the volume of the other.
func requireComplete(l launcher.Launcher, command []string) error {
	for name, value := range map[string]string{
		"token": l.Marker.ClusterToken, "member": l.Marker.Member, "volume": l.Marker.VolumeUID,
		"data-dir": l.Volume.DataDir, "marker": l.Volume.Marker, "state-dir": l.StateDir,
	} {
		if value == "" {
			return fmt.Errorf("flag --%s is missing", name)
		}
	}
	switch l.Grant {
	case launcher.GrantNone, launcher.GrantEmpty, launcher.GrantAdopted:
	default:
		return fmt.Errorf("unknown grant %q: --grant must be \"\", empty or adopted", l.Grant)
	}
	if len(command) == 0 {
		return errors.New("no command after --")
	}
	return nil
}

// restoreData restores a snapshot for the first start, if there is one, and reports whether to proceed.
func restoreData(o options, from launcher.Snapshot) (bool, error) {
	if from.File == "" {
		return true, nil
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	err := o.launcher.Restore(ctx, from, o.command)
	if ctx.Err() != nil { // asked to stop; the next start continues from here
		return false, nil
	}
	return err == nil, err
}

// awaitNames waits until the member's DNS name resolves. The initial members of a new cluster wait for each other's addresses instead,
// and then need no DNS. awaitNames reports whether to proceed.
func awaitNames(o options) bool {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	if o.peers != "" && o.joining == "" {
		o.hosts.AwaitPeers(ctx, o.command)
	} else {
		launcher.AwaitHost(ctx, net.DefaultResolver, o.awaitedHost)
	}
	return ctx.Err() == nil
}

// joinCluster runs etcd for the first time, and reports whether it must be started again.
func joinCluster(ctx context.Context, o options) (bool, error) {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	again, err := launcher.Join(ctx, o.command, o.joining, o.extraDelay)
	if again {
		fmt.Fprintln(os.Stderr, "etcd-launcher: etcd has all data, but does not serve yet: restarting it, because waiting would take longer")
	}
	return again && ctx.Err() == nil, err
}

// exitCodeOf returns the exit code that the container would have had with etcd as PID 1: etcd's own, or 128 plus the number of the signal.
func exitCodeOf(exit *exec.ExitError) int {
	if status, ok := exit.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 128 + int(status.Signal())
	}
	return exit.ExitCode()
}

// reportExit writes the reason to the termination log and to the container log. The kubelet reads the termination log first.
func reportExit(line []byte) {
	fmt.Fprintf(os.Stderr, "%s", line)
	if f, err := os.OpenFile(terminationLog, os.O_WRONLY, 0); err == nil {
		_, _ = f.Write(line) // if this fails the kubelet reads the container log instead
		_ = f.Close()
	}
}
