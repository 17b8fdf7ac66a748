package build

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/cozystack/etcd-operator/test/testbed/internal/progress"
)

// buildFlags apply to every target. They produce static programs that do not contain paths of this machine. The Makefile compiles
// the operator with the same tags, so that libraries which both use are compiled only once.
var buildFlags = []string{"-trimpath", "-buildvcs=false", tagsFlag}

const tagsFlag = "-tags=grpcnotrace,kustomize_disable_go_plugin_support"

// Builder compiles targets.
type Builder struct {
	// Source is the folder of the testbed's sources.
	Source string
	// Bin is the folder for programs, Logs the folder for the compiler's output.
	Bin, Logs string
	// Cache is the folder that caches programs for all clones on this machine. If it is empty, nothing is cached.
	Cache string
	// Out shows the progress.
	Out *progress.Printer
}

// Stale returns the targets that must be built. It maps the name of each to its stamp, which is the hash of its inputs.
func (b Builder) Stale(ctx context.Context, targets []Target) (map[string]string, error) {
	out, err := exec.CommandContext(ctx, "go", "env", "GOVERSION").Output()
	if err != nil {
		return nil, fmt.Errorf("get the version of the go command: %w", err)
	}
	stale := map[string]string{}
	for _, t := range targets {
		stamp, err := t.stamp(b.Source, strings.TrimSpace(string(out)))
		if err != nil {
			return nil, err
		}
		if !t.isFresh(b.Bin, stamp) {
			stale[t.Name] = stamp
		}
	}
	return stale, nil
}

// Build compiles a target, or copies it from the cache, and installs its programs, links and stamp.
func (b Builder) Build(ctx context.Context, t Target, stamp string) error {
	for _, d := range []string{b.Bin, b.Logs} {
		if err := os.MkdirAll(d, 0o755); err != nil {
			return fmt.Errorf("create build folder: %w", err)
		}
	}
	tmp, err := os.MkdirTemp(b.Bin, ".build-")
	if err != nil {
		return fmt.Errorf("create build folder: %w", err)
	}
	defer func() { _ = os.RemoveAll(tmp) }()
	// If the installation is cut off, the old stamp must not stay beside new programs.
	if err := os.RemoveAll(t.stampFile(b.Bin)); err != nil {
		return fmt.Errorf("remove old stamp: %w", err)
	}
	if !b.copyFromCache(t, stamp, tmp) {
		if err := b.compile(ctx, t, tmp); err != nil {
			return err
		}
		now, err := b.Stale(ctx, []Target{t})
		if err != nil {
			return err
		}
		if now[t.Name] != stamp {
			return fmt.Errorf("build %s: its sources have changed during the build: run the command again", t.Name)
		}
		if err := b.addToCache(t, stamp, tmp); err != nil {
			b.Out.Say("%s is built, but could not be cached for other clones: %v", t.Name, err)
		}
	}
	if err := b.install(t, tmp); err != nil {
		return fmt.Errorf("install %s: %w", t.Name, err)
	}
	return t.writeStamp(b.Bin, stamp)
}

// install moves new files into place by renaming, so that running programs keep their old files.
func (b Builder) install(t Target, tmp string) error {
	dir := filepath.Join(b.Bin, t.Out)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("create folder: %w", err)
	}
	for made, name := range t.Programs {
		if err := os.Rename(filepath.Join(tmp, made), filepath.Join(dir, name)); err != nil {
			return fmt.Errorf("move program: %w", err)
		}
	}
	if t.Folder.To != "" {
		to := filepath.Join(b.Bin, t.Folder.To)
		if err := os.RemoveAll(to); err != nil {
			return fmt.Errorf("remove old folder: %w", err)
		}
		if err := os.Rename(filepath.Join(tmp, t.Folder.To), to); err != nil {
			return fmt.Errorf("move folder: %w", err)
		}
	}
	for link, target := range t.Links {
		f := filepath.Join(b.Bin, link)
		if err := os.Remove(f); err != nil && !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("remove old link: %w", err)
		}
		if err := os.Symlink(target, f); err != nil {
			return fmt.Errorf("link program: %w", err)
		}
	}
	return nil
}
