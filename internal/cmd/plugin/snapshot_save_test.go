package plugin

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// snapshotData returns the data that a member streams, followed by its SHA-256 checksum.
func snapshotData(size int) []byte {
	data := bytes.Repeat([]byte("etcd"), size/4)
	sum := sha256.Sum256(data)
	return append(data, sum[:]...)
}

func TestSaveWritesACompleteFileOrChangesNothing(t *testing.T) {
	whole := snapshotData(1 << 20)
	flipped := bytes.Clone(whole)
	flipped[4000] ^= 1
	sends := func(data []byte, announced int, err error) cli.Streamer {
		return func(context.Context, etcd.Client) (io.Reader, int64, error) {
			return bytes.NewReader(data), int64(announced), err
		}
	}
	cut := func(context.Context, etcd.Client) (io.Reader, int64, error) { return brokenReader{}, 99, nil }
	for name, c := range map[string]struct {
		stream cli.Streamer
		exists bool // the file exists before, with the content "old"
		args   []string
		output string
		want   []byte // content of the file afterwards; nil if there is no file
	}{
		"a complete stream":              {sends(whole, len(whole), nil), false, nil, "1 MiB from demo-", whole},
		"a stream that ends early":       {sends(whole[:500000], len(whole), nil), false, nil, "ended after 500000 of 1048608 bytes", nil},
		"a flipped bit":                  {sends(flipped, len(whole), nil), false, nil, "does not match its checksum", nil},
		"more than announced":            {sends(append(bytes.Clone(whole), 1), len(whole), nil), false, nil, "received more data than", nil},
		"a broken connection":            {cut, false, nil, "the connection is broken", nil},
		"a refused request":              {sends(nil, 0, etcd.ErrPermission), false, nil, "request a snapshot from demo-", nil},
		"an existing file":               {sends(whole, len(whole), nil), true, nil, "already exists: use another name", []byte("old")},
		"an existing file, with --force": {sends(whole, len(whole), nil), true, []string{"--force"}, "checksum verified", whole},
		"a flipped bit, with --force":    {sends(flipped, len(whole), nil), true, []string{"--force"}, "does not match", []byte("old")},
	} {
		t.Run(name, func(t *testing.T) {
			folder := t.TempDir()
			file := filepath.Join(folder, "demo.db")
			if c.exists {
				if err := os.WriteFile(file, []byte("old"), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			out, err := testEnv{state: demoState(3), stream: c.stream}.run(t, append([]string{"snapshot", "save", "demo", file}, c.args...)...)
			if err != nil {
				out += err.Error()
			}
			contains(t, out, c.output)
			got, _ := os.ReadFile(file)
			if !bytes.Equal(got, c.want) {
				t.Errorf("the file has %d bytes: %s", len(got), out)
			}
			if left, _ := os.ReadDir(folder); len(left) > 1 || len(left) == 1 && c.want == nil {
				t.Errorf("left behind: %v", left)
			}
		})
	}
}

type brokenReader struct{}

func (brokenReader) Read([]byte) (int, error) { return 0, errors.New("the connection is broken") }

// Member 0 is the leader, and comes last. Members that do not answer or have the alarm CORRUPT are left out.
func TestASnapshotPrefersAHealthyFollowerToTheLeader(t *testing.T) {
	s := demoState(3)
	stopAnswering(s.Members[2], true)
	o := observationOf(s)
	from := o.UsableVoters()
	if len(from) != 2 || from[0] != s.Members[1] || from[1] != s.Members[0] {
		t.Errorf("got %v", membersOf(from))
	}
	s.Members[1].Probe.Status.Alarms = []etcd.Alarm{{MemberID: s.Members[1].Probe.Status.MemberID, Type: etcd.AlarmCorrupt}}
	if from = observationOf(s).UsableVoters(); len(from) != 1 || from[0] != s.Members[0] {
		t.Errorf("got %v", membersOf(from))
	}
}

func membersOf(all []*observe.Member) (names []string) {
	for _, m := range all {
		names = append(names, m.Object.Name)
	}
	return names
}

func TestASurvivorWithoutQuorumIsSavedOnlyOnRequest(t *testing.T) {
	s, data := demoState(3), snapshotData(1024)
	stopAnswering(s.Members[1], true)
	stopAnswering(s.Members[2], true)
	loseLeader(s.Members[0])
	env := testEnv{state: s, stream: func(context.Context, etcd.Client) (io.Reader, int64, error) {
		return bytes.NewReader(data), int64(len(data)), nil
	}}
	save := "snapshot save demo " + filepath.Join(t.TempDir(), "demo.db")
	contains(t, env.transcript(t, save), "error: no member", "--member MEMBER")
	contains(t, env.transcript(t, save+" --member other"), "is not a member")
	contains(t, env.transcript(t, save+" --member "+names[1]), "is unreachable")
	contains(t, env.transcript(t, save+" --member "+names[0]), "may lack acknowledged writes", "checksum verified")
}
