// Command kubectl-etcd is the kubectl plugin "kubectl etcd". It shows the state of etcd clusters, and requests changes of them.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/go-logr/logr"
	"k8s.io/klog/v2"
	"k8s.io/klog/v2/textlogger"
	"k8s.io/utils/clock"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
)

func main() {
	stderr := printable.Writer{To: os.Stderr}
	klog.SetLogger(textlogger.NewLogger(textlogger.NewConfig(textlogger.Output(stderr)))) // client-go logs what servers say
	ctrllog.SetLogger(logr.Discard())
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := plugin.Command(cli.NewSession(cli.Environment{
		In: os.Stdin, Out: os.Stdout, ErrOut: os.Stderr,
		Clock:  clock.RealClock{},
		Getenv: os.Getenv,
	})).ExecuteContext(ctx)
	code, report := cli.CodeOf(err)
	if report {
		fmt.Fprintln(stderr, "error:", cli.Describe(ctx, err))
	}
	stop()
	os.Exit(code)
}
