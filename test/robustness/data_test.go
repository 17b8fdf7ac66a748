//go:build robustness

package robustness

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/identity"
)

// claimOf returns the PVC of a member as last seen.
func (k *kubelet) claimOf(member string) *corev1.PersistentVolumeClaim {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.claims[identity.PVCName(member)]
}

// wipe empties the volume at dir. Like most functions in this file, it damages the data of a member that is not running.
func wipe(_ *faultRun, dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
	}
	return err
}

func removeLog(_ *faultRun, dir string) error { return os.RemoveAll(dir + "/data/member/wal") }

// readNewestLog returns the path and the used part of the last file of the write-ahead log.
func readNewestLog(dir string) (string, []byte, error) {
	logs, err := filepath.Glob(dir + "/data/member/wal/*.wal")
	if err != nil || len(logs) == 0 {
		return "", nil, fmt.Errorf("find the log in %s: %w", dir, errors.Join(err, os.ErrNotExist))
	}
	slices.Sort(logs)
	path := logs[len(logs)-1]
	text, err := os.ReadFile(path)
	return path, bytes.TrimRight(text, "\x00"), err
}

// indexOfLastValue returns where the last value that the test's writer has put begins in a write-ahead log, or -1.
func indexOfLastValue(log []byte) int { return bytes.LastIndex(log, []byte("of "+journalPrefix)) }

var errNoValue = errors.New("the log has no value")

// afterFirstValue returns a fault that runs do once the member's write-ahead log has a value that the test has written. Otherwise the
// first fault could come before the first write, and find nothing to damage.
func afterFirstValue(do func(*faultRun, *podRunner) error) func(*faultRun, *podRunner) error {
	return func(s *faultRun, r *podRunner) error {
		err := s.world.await(func(context.Context) error {
			_, log, err := readNewestLog(r.dataDir)
			if err == nil && indexOfLastValue(log) < 0 {
				err = errNoValue
			}
			return err
		})
		if err != nil {
			return err
		}
		return do(s, r)
	}
}

// flipLog changes a byte in the last value of the log. The checksum is wrong then, but the entry is complete, so etcd must not ignore it.
func flipLog(_ *faultRun, dir string) error {
	path, log, err := readNewestLog(dir)
	if err != nil {
		return err
	}
	at := indexOfLastValue(log)
	if at < 0 {
		return errNoValue
	}
	return overwrite(path, int64(at+4), []byte{'#'})
}

// truncateLog truncates the log. etcd treats that as an incomplete last write.
func truncateLog(s *faultRun, dir string) error {
	path, text, err := readNewestLog(dir)
	if err != nil {
		return err
	}
	return os.Truncate(path, int64(len(text)/4+s.rng.IntN(len(text)*3/4)))
}

// overwriteDatabase overwrites either both meta pages of the database or all others.
func overwriteDatabase(s *faultRun, dir string) error {
	path := dir + "/data/member/snap/db"
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	page := int64(os.Getpagesize())
	if s.rng.IntN(2) == 0 {
		return overwrite(path, 0, bytes.Repeat([]byte{0xa5}, int(2*page)))
	}
	return overwrite(path, 2*page, bytes.Repeat([]byte{0xa5}, int(info.Size()-2*page)))
}

func truncateDatabase(_ *faultRun, dir string) error {
	path := dir + "/data/member/snap/db"
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	return os.Truncate(path, min(info.Size()/2, 8192))
}

func overwrite(path string, at int64, text []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(text, at)
	return errors.Join(err, f.Close())
}

// swapData swaps the data of two volumes, and the marker files in which the launcher records whose data it is.
func swapData(a, b string) error {
	for _, name := range []string{"data", "member.json"} {
		err := errors.Join(
			os.Rename(filepath.Join(a, name), filepath.Join(a, name+".was")),
			move(filepath.Join(b, name), filepath.Join(a, name)),
			move(filepath.Join(a, name+".was"), filepath.Join(b, name)),
		)
		if err != nil {
			return err
		}
	}
	return nil
}

func move(from, to string) error { return os.Rename(from, to) }

// useForeignData replaces the data of a volume with that of another cluster.
func useForeignData(s *faultRun, dir string) error {
	sample, err := s.world.h.foreignVolume(s.world.cfg.version)
	if err != nil {
		return err
	}
	if err := wipe(s, dir); err != nil {
		return err
	}
	return command("cp", "-a", sample+"/.", dir)
}

// foreignVolume returns a volume on which a member of another cluster has run.
func (h *harness) foreignVolume(version string) (string, error) {
	h.foreignMu.Lock()
	defer h.foreignMu.Unlock()
	if dir := h.foreign[version]; dir != "" {
		return dir, nil
	}
	dir, state := workDir+"/foreign/"+version, workDir+"/foreign/state-"+version
	if err := errors.Join(makeVolume(dir), makeVolume(state)); err != nil {
		return "", err
	}
	cmd := exec.Command(launcherBinary, "start", "--token=elsewhere", "--member=foreign", "--volume=another", "--grant=empty",
		"--data-dir="+dir+"/data", "--marker="+dir+"/member.json", "--state-dir="+state, "--", etcdBinary(version),
		"--name=foreign", "--data-dir="+dir+"/data", "--listen-peer-urls=http://127.0.0.1:0", "--listen-client-urls=http://127.0.0.1:0",
		"--advertise-client-urls=http://127.0.0.1:1", "--initial-advertise-peer-urls=http://127.0.0.1:2",
		"--initial-cluster=foreign=http://127.0.0.1:2", "--initial-cluster-state=new")
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobodyUser, Gid: nobodyUser, NoSetGroups: true}}
	if err := cmd.Start(); err != nil {
		return "", err
	}
	for until := time.Now().Add(waitLimit); time.Now().Before(until); time.Sleep(100 * time.Millisecond) {
		if _, err := os.Stat(dir + "/data/member/snap/db"); err == nil && hasLog(dir) {
			break
		}
	}
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
	if !hasLog(dir) {
		return "", errors.New("the foreign etcd did not start")
	}
	h.foreign[version] = dir
	return dir, nil
}
