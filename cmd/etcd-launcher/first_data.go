package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/signal"
	"syscall"
)

// createFirstData runs the init container that creates the first data of a cluster with authentication. A Pod repeats that container
// when its node restarts. Then it needs no password, and reports lost data as the etcd container would.
func createFirstData(ctx context.Context, o options) error {
	password, known := map[string]string{"Password": os.Getenv("ROOT_PASSWORD"), "Certificate": rand.Text()}[o.rootLogin]
	if !known || o.firstData.File == "" {
		return fmt.Errorf("--enable-auth is %q: it must be Password or Certificate, and needs --first-data", o.rootLogin)
	}
	if err := o.launcher.Admit(); err != nil || !o.launcher.Volume.NeverStarted() {
		return err
	}
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	return o.firstData.CreateWithAuth(ctx, o.command[0], password)
}
