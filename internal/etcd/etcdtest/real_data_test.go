package etcdtest_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
)

// intactValue is the value of every key. Corrupt replaces it with corruptValue, which has the same length.
const intactValue, corruptValue = "sound-value", "rottenvalue"

// dataChecks returns the flags for etcd's corruption checks. On 3.5 the check at start knows the peers only from a raft snapshot, so a low
// --snapshot-count makes members write one early. With small batches, a compaction takes a while, as in a large database.
func dataChecks(args etcdfake.Args) []string {
	flags := []string{"--snapshot-count=10"}
	if strings.HasPrefix(args.Version, "3.5.") {
		flags = append(flags,
			fmt.Sprintf("--experimental-initial-corrupt-check=%t", args.CheckAtStart),
			fmt.Sprintf("--experimental-compact-hash-check-enabled=%t", args.CheckAtCompaction))
		if args.CheckAtCompaction {
			flags = append(flags, "--experimental-compact-hash-check-time=1s", "--experimental-compaction-batch-limit=5")
		}
		return flags
	}
	flags = append(flags, fmt.Sprintf("--feature-gates=InitialCorruptCheck=%t,CompactHashCheck=%t", args.CheckAtStart, args.CheckAtCompaction))
	if args.CheckAtCompaction {
		flags = append(flags, "--compact-hash-check-time=1s", "--compaction-batch-limit=5")
	}
	return flags
}

// Corrupt implements etcdtest.Harness. It replaces the values in the database file. etcd does not notice that when it opens the file.
func (r *processes) Corrupt(t testing.TB, name string) {
	t.Helper()
	path := filepath.Join(r.dir, name, "member", "snap", "db")
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(data, []byte(intactValue)) {
		t.Fatalf("the database of %s holds no value yet", name)
	}
	if err := os.WriteFile(path, bytes.ReplaceAll(data, []byte(intactValue), []byte(corruptValue)), 0o600); err != nil {
		t.Fatal(err)
	}
}
