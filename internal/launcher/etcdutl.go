package launcher

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
)

// StubSuffix is appended to Snapshot.File to name its stub: the small part of the database that etcdutl changes.
const StubSuffix = ".stub"

// etcdutl creates a member's data directory in Volume.restorePath.
type etcdutl struct {
	program string
	flags   []string
	from    Snapshot
	to      Volume
}

// unpack lets etcdutl create the data. With an agent, it tries a stub first, which saves copying the database.
func (v Volume) unpack(ctx context.Context, s Snapshot, command []string) (err error) {
	tool := etcdutl{program: restoreTool(command[0]), from: s, to: v}
	if tool.flags, err = identityFlags(command); err != nil {
		return err
	}
	database := s.File
	if s.isMemberCopy() {
		if database, err = s.replayWAL(ctx, command[0]); err != nil {
			return err
		}
	}
	if s.isMemberCopy() || exists(s.Agent) { // only snapshots have a checksum, and the agent drops it once it is verified
		tool.flags = append(tool.flags, "--skip-hash-check")
	}
	if exists(s.Agent) {
		if err = tool.restoreStub(ctx, database); err == nil || ctx.Err() != nil {
			return ctx.Err()
		}
		fmt.Fprintln(os.Stderr, "etcd-launcher: etcdutl restores the whole database, because its stub failed:", err)
		if err := os.RemoveAll(v.restorePath()); err != nil {
			return refuseUnreadable(err)
		}
	}
	if err := v.moveToNode(database, s.movedPath()); err != nil {
		return refuseStart(RestoreFailed, "cannot move the fetched database to the node's disk: %v", err)
	}
	return tool.restore(ctx, database)
}

// moveToNode makes room for etcdutl's copy of a database that was fetched to the volume. A symbolic link stays in its place.
func (v Volume) moveToNode(database, to string) error {
	if _, err := os.Readlink(database); err == nil || !exists(v.fetchedPath()) {
		return nil
	}
	link := database + temporarySuffix
	if err := errors.Join(CopyFile(database, to, 0o600), os.RemoveAll(link), os.Symlink(to, link)); err != nil {
		return err
	}
	return os.Rename(link, database)
}

// restoreStub restores the stub of a database, and lets the agent apply the result to the database itself. A retry reuses the stub,
// because the revision of the database may be raised already.
func (e etcdutl) restoreStub(ctx context.Context, database string) error {
	stub := e.from.File + StubSuffix
	if !exists(stub) {
		if _, err := e.run(ctx, e.from.Agent, "snapshot", "write-stub", database, stub, e.program); err != nil {
			return err
		}
	}
	if err := e.restore(ctx, stub); err != nil {
		return err
	}
	_, err := e.run(ctx, e.from.Agent, "snapshot", "replace-stub", database, e.restoredDatabase())
	return err
}

func (e etcdutl) restoredDatabase() string { return Volume{DataDir: e.to.restorePath()}.db() }

func (e etcdutl) restore(ctx context.Context, database string) error {
	bump, err := e.from.bumpArgs(database)
	if err != nil {
		return err
	}
	args := slices.Concat([]string{"snapshot", "restore", database}, e.flags, bump, []string{"--data-dir=" + e.to.restorePath()})
	defer FlushEarly(e.restoredDatabase())() // etcdutl copies and checks gigabytes before it flushes them
	switch output, err := e.run(ctx, e.program, args...); {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return output.refuse(RestoreFailed, "etcdutl cannot restore the snapshot (%v)", err)
	}
	return e.to.checkUnpacked()
}

// run runs etcdutl or the agent.
func (e etcdutl) run(ctx context.Context, program string, args ...string) (*errorFinder, error) {
	runtime.LockOSThread() // Pdeathsig refers to the thread that starts the process
	defer runtime.UnlockOSThread()
	tool, output := newProgram(ctx, e.from.Env, program, args...)
	return output, tool.Run()
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// identityFlags copies the member's identity from etcd's command line.
func identityFlags(command []string) (args []string, _ error) {
	for _, flag := range []string{"--name=", "--initial-cluster=", "--initial-cluster-token=", "--initial-advertise-peer-urls="} {
		given := ""
		for _, arg := range command {
			if strings.HasPrefix(arg, flag) {
				given = arg
			}
		}
		if given == "" {
			return nil, refuseStart(RestoreFailed, "the restore needs etcd's flag %s, which is missing", strings.TrimSuffix(flag, "="))
		}
		args = append(args, given)
	}
	return args, nil
}
