package access

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/utils/exec"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// runner runs etcdctl in a member, for the commands "exec" and "shell".
type runner struct {
	cli.Target
	recent *remote.Observation // with which the last line of a shell has succeeded
}

func execCommand(s *cli.Session) *cobra.Command {
	r := &runner{Session: s, AnyUser: true}
	cmd := &cobra.Command{
		Use:   "exec CLUSTER -- ARGUMENTS...",
		Short: "Run etcdctl in a healthy member, for example to read keys",
		Long: `Run etcdctl in a healthy member, with its endpoint and certificates.

Members started by operator 0.5 or another operator provide neither endpoint nor certificates to etcdctl until their next restart.

With authentication enabled, etcdctl authenticates as root, or as the user in --credentials-secret or in etcdctl's --user.
The password is passed on stdin, and never appears on a command line.

Stdin is forwarded only if etcdctl reads it: for txn, put without a value, password prompts and watch -i.`,
		Example: `  kubectl etcd exec demo -- get --prefix /registry --keys-only
  kubectl etcd exec demo -- put greeting hello
  kubectl etcd exec demo -- put greeting < greeting.txt
  kubectl etcd exec demo -- watch greeting`,
		Annotations: cli.RequiresPermissions(cli.ReadPermissions + "; also `create` on core `pods/exec`"),
		Args:        cobra.MinimumNArgs(1), ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			clusterArgs := 1              // how many arguments name the cluster; the rest is for etcdctl
			if cmd.ArgsLenAtDash() == 0 { // --pod names a member instead
				clusterArgs = 0
			}
			if len(args) == clusterArgs {
				return errors.New("add the arguments of etcdctl: kubectl etcd exec CLUSTER -- ARGUMENTS")
			}
			o, err := r.Find(cmd.Context(), args[:clusterArgs])
			if err != nil {
				return err
			}
			pod, err := r.healthyPod(o)
			if err != nil {
				return err
			}
			return r.runEtcdctl(cmd.Context(), o, pod, args[clusterArgs:])
		},
	}
	cmd.Flags().StringVarP(&r.Pod, "pod", "p", "", "Use this member, by the name of its Pod")
	cmd.SetFlagErrorFunc(func(_ *cobra.Command, err error) error {
		if strings.HasSuffix(err.Error(), "--dry-run") {
			return errors.New("exec has no --dry-run, because etcdctl has none")
		}
		return fmt.Errorf("%w: put -- before the arguments of etcdctl", err)
	})
	return cmd
}

// healthyPod returns the Pod of the member in --pod, or of any healthy one.
func (r *runner) healthyPod(o *remote.Observation) (*corev1.Pod, error) {
	for i, member := range o.State.Members {
		serves := o.PlannerInput.Members[i].Healthy()
		if errors.Is(member.Probe.Err, etcd.ErrPermission) { // the user has logged in, but may not read the status
			serves = o.PlannerInput.Members[i].Ready
		}
		if serves && member.Pod != nil && (r.Pod == "" || r.Pod == member.Object.Name) {
			return member.Pod, nil
		}
	}
	if r.Pod != "" {
		return nil, fmt.Errorf("%s is not healthy yet: see kubectl etcd status %s", r.Pod, o.Cluster.Name)
	}
	return nil, fmt.Errorf("no member of %[1]s is healthy: see kubectl etcd status %[1]s", o.Cluster.Name)
}

// quotedPasswordFlag tells the launcher, which wraps etcdctl, that the password is a Go string literal. A running Pod may have a
// launcher that passes the flag on, and etcdctl refuses it. So it is used only for passwords that need it.
const quotedPasswordFlag = "--quoted-password"

// login adds --user to the arguments of etcdctl, and returns the password, which etcdctl reads as the first line of its input. It changes
// nothing if authentication is off, if the arguments name a user, or if no password is known.
func (r *runner) login(ctx context.Context, o *remote.Observation, args []string) (all []string, password string, err error) {
	if namesUser(args) || !o.Cluster.Status.AuthEnabled {
		return args, "", nil
	}
	name, password := etcd.Root, o.State.RootPassword()
	if r.Observer.Credentials != "" {
		if name, password, err = r.Observer.ReadUser(ctx, o.Cluster); err != nil {
			return nil, "", err
		}
	}
	if password == "" {
		return args, "", nil
	}
	if strings.Contains(password, "\n") || strings.HasSuffix(password, "\r") {
		return append([]string{quotedPasswordFlag, "--user=" + name}, args...), strconv.Quote(password) + "\n", nil
	}
	return append([]string{"--user=" + name}, args...), password + "\n", nil
}

func (r *runner) runEtcdctl(ctx context.Context, o *remote.Observation, pod *corev1.Pod, args []string) error {
	if c, err := parseEtcdctl(args); err == nil && c.is(0, "snapshot") && c.is(1, "save") {
		return fmt.Errorf("etcdctl would save the file in the member's Pod, where it fills the volume, and can be neither fetched nor deleted: "+
			"use kubectl etcd -n %s snapshot save %s FILE", o.Cluster.Namespace, o.Cluster.Name)
	}
	passesInput := readsInput(args)
	named := namesUser(args)
	args, password, err := r.login(ctx, o, args)
	if err != nil {
		return err
	}
	var stderr head
	streams := remotecommand.StreamOptions{Stdout: printable.Unwrap(r.Out), Stderr: io.MultiWriter(printable.Unwrap(r.ErrOut), &stderr)}
	switch {
	case passesInput:
		streams.Stdin = io.MultiReader(strings.NewReader(password), r.In)
	case password != "": // leave our own input unread: in a script, later commands read it
		streams.Stdin = strings.NewReader(password)
	}
	executor, err := r.Attach(pod, &corev1.PodExecOptions{
		Command: append([]string{"etcdctl"}, args...), Stdin: streams.Stdin != nil, Stdout: true, Stderr: true,
	})
	if err != nil {
		return err
	}
	err = executor.StreamWithContext(ctx, streams)
	if failed, ok := errors.AsType[exec.ExitError](err); ok && failed.Exited() {
		if !named && password == "" {
			r.adviseLogin(o)
		}
		r.advisePassword(o, pod, string(stderr))
		return cli.Exit(failed.ExitStatus())
	}
	if err != nil {
		return fmt.Errorf("run etcdctl in %s: %w", pod.Name, err)
	}
	return nil
}

func namesUser(args []string) bool {
	return slices.ContainsFunc(args, func(arg string) bool { return arg == "--user" || strings.HasPrefix(arg, "--user=") })
}

// head is a writer that keeps the first 16 KiB.
type head []byte

func (h *head) Write(p []byte) (int, error) {
	room := 16<<10 - len(*h)
	*h = append(*h, p[:min(len(p), room)]...)
	return len(p), nil
}

// advisePassword names a line break or a byte order mark in a password, if etcdctl may have failed because of it.
func (r *runner) advisePassword(o *remote.Observation, pod *corev1.Pod, stderr string) {
	switch remarks := observe.PasswordRemarks(o.Cluster); {
	case strings.Contains(stderr, "unknown flag: "+quotedPasswordFlag):
		_, _ = fmt.Fprintf(r.ErrOut, `The password has a line break. %s cannot pass that to etcdctl, because an older operator started it.
Remove the line break from the Secret. Or upgrade the operator, and then run: kubectl etcd restart %s -n %s
`, pod.Name, o.Cluster.Name, o.Cluster.Namespace)
	case remarks != "" && strings.Contains(stderr, "invalid user ID or password"):
		_, _ = fmt.Fprintf(r.ErrOut, "Note: %s. --credentials-secret sends a password as its Secret has it.\n", printable.Line(remarks))
	}
}

// adviseLogin explains how to authenticate after etcdctl has failed without a user. Member Pods have no user certificate.
func (r *runner) adviseLogin(o *remote.Observation) {
	if !o.Cluster.Status.AuthEnabled {
		return
	}
	_, _ = fmt.Fprintf(r.ErrOut, `Authentication is enabled, and the root password is unknown. Name a user with --credentials-secret.
If the users came with restored data, set spec.auth.enabled, and the operator gives root a password.
If root has only a certificate, run etcdctl on your machine:

  umask 077
  for file in ca.crt tls.crt tls.key; do
    kubectl get secret -n %[1]s %[2]s -o go-template="{{index .data \"$file\" | base64decode}}" >$file
  done
  kubectl port-forward -n %[1]s svc/%[3]s 2379     # in another terminal
  etcdctl --endpoints=https://localhost:2379 --cacert=ca.crt --cert=tls.crt --key=tls.key ...
`, o.Cluster.Namespace, identity.OperatorClientName(o.Cluster.Name), identity.ClientServiceName(o.Cluster.Name))
}
