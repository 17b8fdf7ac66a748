package main

import (
	"context"
	"fmt"
	"os/signal"
	"syscall"
)

// startSuccessor runs one container of a recovery's first new member: a check, or etcd once the operator has released the member.
func startSuccessor(ctx context.Context, o options) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	if o.check == "" {
		if !o.successor.AwaitRelease(ctx) {
			return nil
		}
		stop()
		return start(o)
	}
	if o.successor.IsReleased() {
		return nil
	}
	if err := o.launcher.Admit(); err != nil {
		return err
	}
	if err := o.hosts.Write(""); err != nil { // DNS does not know the member's name yet
		return err
	}
	switch o.check {
	case "settings":
		return o.successor.CheckSettings(ctx, o.launcher.Volume, o.snapshot, o.command)
	case "data":
		return o.successor.CheckData(ctx, o.launcher, o.snapshot, o.command)
	}
	return fmt.Errorf("unknown check %q: --check must be settings or data", o.check)
}
