package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
)

// asNobody builds the launcher, and returns the settings to run it without root's rights, because root can read and write everything.
func asNobody(t *testing.T) (binary string, as *syscall.SysProcAttr, owner int) {
	t.Helper()
	binary = etcdtest.BuildLauncher(t)
	if os.Geteuid() != 0 {
		return binary, nil, os.Geteuid()
	}
	for d := filepath.Dir(binary); d != os.TempDir() && d != "/"; d = filepath.Dir(d) {
		if err := os.Chmod(d, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	const nobody = 65532
	return binary, &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}, nobody
}

// etcd is a shell script that stands in for etcd. It creates a write-ahead log in the data directory $0, and prints "became".
const etcd = `rm -r "$0/member/wal"; mkdir "$0/member/wal"; > "$0/member/wal/0.wal"; echo became`

// The steps run in order on one volume. The first start writes a marker, a file that assigns the volume to member m. The grant "empty"
// is the permission to start once on an empty volume, so it does not cover data that is lost later.
func TestTheLauncherRunsItsCommandOrSaysWhyItRefuses(t *testing.T) {
	binary, as, owner := asNobody(t)
	root := filepath.Dir(binary)
	state, volume := filepath.Join(root, "state"), filepath.Join(root, "volume")
	for _, dir := range []string{state, volume} {
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.Chown(dir, owner, -1); err != nil {
			t.Fatal(err)
		}
	}
	data := filepath.Join(volume, "data")
	start := func(member, grant string) (int, string) {
		cmd := exec.Command(binary, "start", "--token=t", "--member="+member, "--volume=v", "--grant="+grant, "--data-dir="+data,
			"--marker="+filepath.Join(volume, "member.json"), "--state-dir="+state, "--", "/bin/sh", "-c", etcd, data)
		cmd.SysProcAttr = as
		out, _ := cmd.CombinedOutput()
		return cmd.ProcessState.ExitCode(), string(out)
	}
	chmod := func(path string, mode os.FileMode) func() {
		return func() {
			if err := os.Chmod(path, mode); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, step := range []struct {
		name, member, grant string
		before              func()
		code                int
		says                string
	}{
		{"an empty volume that cannot be written", "m", "empty", chmod(volume, 0o555), 43, volume + " has mode 0555 and owner"},
		{"a first start", "m", "empty", chmod(volume, 0o700), 0, "became"},
		{"member n on the volume of m", "n", "", func() {}, 41, `"reason":"ForeignData"`},
		{"a directory without any permissions", "m", "", chmod(data, 0), 43, "data has mode 0000 and owner"},
		{"a log that cannot be written", "m", "", func() {
			chmod(data, 0o700)()
			chmod(filepath.Join(data, "member", "wal", "0.wal"), 0o400)()
		}, 43, "0.wal has mode 0400 and owner"},
		{"a directory that cannot be written", "m", "", func() {
			chmod(filepath.Join(data, "member", "wal", "0.wal"), 0o600)()
			chmod(data, 0o500)()
		}, 43, "data has mode 0500 and owner"},
		{"a second start, with the permissions restored", "m", "", chmod(data, 0o700), 0, "became"},
		{"a lost data directory, although the grant is repeated", "m", "empty", func() {
			if err := os.RemoveAll(data); err != nil {
				t.Fatal(err)
			}
		}, 42, `"reason":"DataLost"`},
		{"an unknown grant", "m", "full", func() {}, 1, "unknown grant"},
		{"no member", "", "", func() {}, 1, "--member is missing"},
	} {
		step.before()
		code, out := start(step.member, step.grant)
		if code != step.code || !strings.Contains(out, step.says) {
			t.Errorf("%s: exit code %d, want %d and %q:\n%s", step.name, code, step.code, step.says, out)
		}
	}
}

// In a new Pod, the launcher copies the addresses of other members from the peers file to the hosts file. After a restart of the container
// it does not, because they may be outdated. In both cases, the exit code is that of the command, which runs as its child.
func TestOnlyANewPodGetsTheExistingAddressesOfOtherMembers(t *testing.T) {
	binary, _, _ := asNobody(t)
	dir := t.TempDir()
	hosts, peers := filepath.Join(dir, "hosts"), filepath.Join(dir, "peers")
	start := func(grant, command string) (int, string) {
		cmd := exec.Command(binary, "start", "--hosts="+hosts, "--peers="+peers, "--token=t", "--member=m", "--volume=v",
			"--grant="+grant, "--data-dir="+filepath.Join(dir, "data"), "--marker="+filepath.Join(dir, "member.json"), "--state-dir="+dir,
			"--", "/bin/sh", "-c", command, filepath.Join(dir, "data"))
		out, _ := cmd.CombinedOutput()
		return cmd.ProcessState.ExitCode(), string(out)
	}
	if err := os.WriteFile(peers, []byte("10.0.0.7 demo-a.demo.team.svc"), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(binary, "install", filepath.Join(dir, "copy"), hosts).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	await := "; until grep 10.0.0.7 " + hosts + "; do sleep 0.01; done; exit 3"
	if code, out := start("empty", etcd+await); code != 3 {
		t.Errorf("a new Pod: exit code %d\n%s", code, out)
	}
	if err := os.WriteFile(hosts, []byte("127.0.0.1 localhost\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, out := start("", "sleep 1; cat "+hosts+"; exit 4"); code != 4 || strings.Contains(out, "10.0.0.7") {
		t.Errorf("a container that starts again, when the others may have moved: exit code %d\n%s", code, out)
	}
}

// etcd has its own volume, so it must start even if the disk of the node is full and the hosts file cannot be written. The test makes that
// write fail by passing a directory as --hosts.
func TestMemberStartsWithoutTheAddressesOfTheOthers(t *testing.T) {
	binary, _, _ := asNobody(t)
	dir := t.TempDir()
	cmd := exec.Command(binary, "start", "--hosts="+dir, "--peers="+filepath.Join(dir, "peers"), "--token=t", "--member=m", "--volume=v",
		"--grant=empty", "--data-dir="+filepath.Join(dir, "data"), "--marker="+filepath.Join(dir, "member.json"), "--state-dir="+dir,
		"--", "/bin/sh", "-c", "exit 3")
	if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 3 {
		t.Errorf("exit code %d\n%s", cmd.ProcessState.ExitCode(), out)
	}
}

func TestInstallCopiesTheLauncher(t *testing.T) {
	binary, _, _ := asNobody(t)
	target := filepath.Join(t.TempDir(), "copy")
	if out, err := exec.Command(binary, "install", target).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if out, _ := exec.Command(target).CombinedOutput(); !strings.Contains(string(out), "install TARGET") {
		t.Errorf("the copy is not the launcher: %s", out)
	}
	called := exec.Command(filepath.Join(filepath.Dir(target), "bin", "etcdctl"), "version")
	called.Env = []string{"PATH=" + filepath.Dir(called.Path)}
	if out, _ := called.CombinedOutput(); !strings.Contains(string(out), "no etcdctl on its path") {
		t.Errorf("the link etcdctl does not act as etcdctl: %s", out)
	}
}

// The test runs "start --install" as the container that fetches a snapshot does, with cat as its command. The command must
// find the copy of the launcher and the marker of the volume: at the first run, at a repeated one, and when the copy itself is started.
func TestStartWithInstallRunsItsCommandAfterWritingTheCopyAndTheMarker(t *testing.T) {
	binary, _, _ := asNobody(t)
	dir := t.TempDir()
	target, marker := filepath.Join(dir, "copy"), filepath.Join(dir, "member.json")
	for _, program := range []string{binary, binary, target} {
		out, err := exec.Command(program, "start", "--install="+target, "--token=t", "--member=m", "--volume=v", "--grant=empty",
			"--data-dir="+filepath.Join(dir, "data"), "--marker="+marker, "--state-dir="+dir, "--", "/bin/cat", target, marker).CombinedOutput()
		if err != nil || !strings.Contains(string(out), `"member":"m"`) {
			t.Fatalf("%v\n%s", err, out[max(0, len(out)-200):])
		}
	}
}

func TestAFileThatEtcdIsRefusedIsExplainedAfterItsExit(t *testing.T) {
	binary, as, owner := asNobody(t)
	for _, file := range []string{"data/member/wal/0.tmp", "tls.key"} {
		dir, err := os.MkdirTemp(filepath.Dir(binary), "")
		if err = errors.Join(err, os.Chown(dir, owner, -1)); err != nil {
			t.Fatal(err)
		}
		cmd := exec.Command(binary, "start", "--hosts="+dir+"/hosts", "--peers="+dir+"/peers", "--token=t", "--member=m", "--volume=v",
			"--grant=empty", "--data-dir="+dir+"/data", "--marker="+dir+"/member.json", "--state-dir="+dir,
			"--", "/bin/sh", "-c", `umask 777; > "$0"; exit 2`, dir+"/"+file, "--data-dir="+dir+"/data", "--key-file="+dir+"/tls.key")
		cmd.SysProcAttr = as
		if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 2 || !strings.Contains(string(out), file+" has mode 0000 and owner") {
			t.Errorf("%s: %s: %s", file, cmd.ProcessState, out)
		}
	}
}
