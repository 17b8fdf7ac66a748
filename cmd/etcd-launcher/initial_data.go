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
	isKnown := o.rootAuth == "Password" || o.rootAuth == "Certificate"
	if !isKnown || o.initialData.File == "" {
		return fmt.Errorf("--enable-auth is %q: it must be Password or Certificate, and needs --first-data", o.rootAuth)
	}
	if err := o.launcher.Admit(); err != nil {
		return err
	}
	if !o.launcher.Volume.NeverStarted() {
		return nil
	}
	password := os.Getenv("ROOT_PASSWORD")
	if o.rootAuth == "Certificate" { // root authenticates with a certificate, so it gets a password that nobody knows
		password = rand.Text()
	}
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	return o.initialData.CreateWithAuth(ctx, o.command[0], password)
}
