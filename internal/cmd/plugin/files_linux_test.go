package plugin

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/etcd"
)

func envWithSnapshot(data []byte) testEnv {
	return testEnv{state: demoState(3), stream: func(context.Context, etcd.Client) (io.Reader, int64, error) {
		return bytes.NewReader(data), int64(len(data)), nil
	}}
}

func TestSaveWritesToStdoutForADash(t *testing.T) {
	g, data, folder := NewWithT(t), snapshotData(1024), t.TempDir()
	t.Chdir(folder)
	transcript := envWithSnapshot(data).transcript(t, "snapshot save demo -")
	g.Expect(bytes.Contains([]byte(transcript), data)).To(BeTrue(), "the output has the data, unescaped")
	g.Expect(os.ReadDir(folder)).To(BeEmpty())
}

func TestSaveWritesIntoANamedPipe(t *testing.T) {
	g, data, pipe := NewWithT(t), snapshotData(1<<20), filepath.Join(t.TempDir(), "pipe")
	g.Expect(syscall.Mkfifo(pipe, 0o600)).To(Succeed())
	received := make(chan []byte, 1)
	go func() {
		all, _ := os.ReadFile(pipe)
		received <- all
	}()
	g.Expect(envWithSnapshot(data).transcript(t, "snapshot save demo "+pipe)).To(ContainSubstring("checksum verified"))
	g.Expect(bytes.Equal(<-received, data)).To(BeTrue())
}

func TestSaveReplacesTheTargetOfALink(t *testing.T) {
	g, data, folder := NewWithT(t), snapshotData(1024), t.TempDir()
	env, link, target := envWithSnapshot(data), filepath.Join(folder, "latest"), filepath.Join(folder, "demo.db")
	g.Expect(os.Symlink("demo.db", link)).To(Succeed())
	contains(t, env.transcript(t, "snapshot save demo --force "+link), "is a link to a missing file")
	g.Expect(os.WriteFile(target, []byte("old"), 0o600)).To(Succeed())
	contains(t, env.transcript(t, "snapshot save demo "+link), "already exists: use another name, or add --force")
	contains(t, env.transcript(t, "snapshot save demo --force "+link), "checksum verified")
	g.Expect(os.Readlink(link)).To(Equal("demo.db"))
	g.Expect(os.ReadFile(target)).To(Equal(data))
	contains(t, env.transcript(t, "snapshot save demo --force "+folder), "neither a file nor a pipe")
}

func TestStdoutGetsOnlyTheDataUnderEachOfItsNames(t *testing.T) {
	g, path := NewWithT(t), filepath.Join(t.TempDir(), "stdout")
	stdout, err := os.Create(path)
	g.Expect(err).To(Succeed())
	defer stdout.Close()
	s := cli.NewSession(cli.Environment{Out: stdout, ErrOut: io.Discard})
	for _, name := range []string{"-", path} {
		file, err := s.CreateFile(t.Context(), name, false)
		g.Expect(err).To(Succeed())
		g.Expect(io.WriteString(file, "\x1b")).To(Equal(1))
		g.Expect(io.WriteString(file.Messages, "done")).Error().To(Succeed())
		g.Expect(file.Commit()).To(Succeed())
	}
	g.Expect(os.ReadFile(path)).To(BeEquivalentTo("\x1b\x1b"))
}

func TestWaitingForTheReaderOfAPipeCanBeInterrupted(t *testing.T) {
	g, pipe := NewWithT(t), filepath.Join(t.TempDir(), "pipe")
	g.Expect(syscall.Mkfifo(pipe, 0o600)).To(Succeed())
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	g.Expect(cli.NewSession(cli.Environment{}).CreateFile(ctx, pipe, false)).Error().To(MatchError(context.Canceled))
}
