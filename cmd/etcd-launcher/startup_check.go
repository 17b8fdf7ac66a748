package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/launcher"
)

// runStartupCheck starts etcd once, alone, and returns nil if it served.
func runStartupCheck(ctx context.Context, args []string) error {
	r := launcher.StartupCheck{}
	flags := flag.NewFlagSet("rehearse", flag.ContinueOnError)
	flags.StringVar(&r.URL, "url", "", "URL where etcd will serve clients")
	flags.StringVar(&r.Version, "version", "", "expected version of etcd; only major and minor count")
	flags.DurationVar(&r.Timeout, "limit", time.Minute, "how long etcd may take until it serves")
	if err := flags.Parse(args); err != nil {
		return fmt.Errorf("parse the flags: %w", err)
	}
	r.Command = commandOf(flags)
	if len(r.Command) == 0 || r.URL == "" || r.Version == "" {
		return errors.New("rehearse needs --url, --version and a command after --")
	}
	if err := launcher.DropInjectedVariables(false); err != nil {
		return err
	}
	return r.Run(ctx)
}
