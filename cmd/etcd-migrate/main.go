// Command etcd-migrate moves an existing etcd to this operator: by taking over another operator's Pods, by joining a running cluster,
// or by copying its data.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/go-logr/logr"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"k8s.io/klog/v2"
	"k8s.io/klog/v2/textlogger"
	"k8s.io/utils/clock"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/internal/cmd/deadline"
	"github.com/cozystack/etcd-operator/internal/cmd/migrate"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/permission"
)

func main() {
	stderr := printable.Writer{To: os.Stderr}
	klog.SetLogger(textlogger.NewLogger(textlogger.NewConfig(textlogger.Output(stderr)))) // client-go logs untrusted text from servers
	ctrllog.SetLogger(logr.Discard())
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	streams := genericiooptions.IOStreams{In: os.Stdin, Out: os.Stdout, ErrOut: os.Stderr}
	err := migrate.Command(streams, clock.RealClock{}.Now).ExecuteContext(ctx)
	if err != nil {
		fmt.Fprintln(stderr, "error:", deadline.Describe(ctx, permission.Explain(err)))
		os.Exit(1)
	}
	stop()
}
