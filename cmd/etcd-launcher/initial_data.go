package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/signal"
	"syscall"
)

// createInitialData is the init container that creates the initial data of a cluster with authentication. Init containers run again
// after a node restart. Such a run needs no password, and reports lost data as the etcd container would.
func createInitialData(ctx context.Context, o options) error {
	passwords := map[string]string{"Password": os.Getenv("ROOT_PASSWORD"), "Certificate": rand.Text()}
	password, known := passwords[o.rootAuth]
	if !known || o.initialData.File == "" {
		return fmt.Errorf("--enable-auth is %q: it must be Password or Certificate, and needs --first-data", o.rootAuth)
	}
	if err := o.launcher.Admit(); err != nil || !o.launcher.Volume.NeverStarted() {
		return err
	}
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	return o.initialData.CreateWithAuth(ctx, o.command[0], password)
}
