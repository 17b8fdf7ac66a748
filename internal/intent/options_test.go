package intent

import (
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// optionFields returns the JSON names of the options in the API.
func optionFields() (names []string) {
	for field := range reflect.TypeFor[v1alpha2.EtcdOptions]().Fields() {
		tag, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		names = append(names, tag)
	}
	return names
}

func TestEveryOptionBecomesAFlagAndIsDocumented(t *testing.T) {
	guide, err := os.ReadFile("../../docs/reference/options.md")
	if err != nil {
		t.Fatal(err)
	}
	var rows []string
	for _, o := range Options {
		rows = append(rows, o.Field)
		if !strings.Contains(string(guide), "| `"+o.Field+"` | `--"+o.Flag+"` |") {
			t.Errorf("docs/reference/options.md has no row for %s and --%s", o.Field, o.Flag)
		}
	}
	if fields := optionFields(); !slices.Equal(rows, fields) {
		t.Errorf("the variable options has the fields %v, but EtcdOptions has %v", rows, fields)
	}
}

// The test sets two options. The flags for progress notifications and for the hash check are defaults of the operator.
func TestFlagNamesMatchEtcdMinor(t *testing.T) {
	o := &v1alpha2.EtcdOptions{CompactionBatchLimit: new(int32(7)), MaxTxnOps: new(int32(9))}
	for version, want := range map[string]string{
		"3.5.35": "--max-txn-ops=9 --experimental-compaction-batch-limit=7 --experimental-watch-progress-notify-interval=5s " +
			"--experimental-compact-hash-check-enabled=true",
		"3.6.16": "--max-txn-ops=9 --compaction-batch-limit=7 --watch-progress-notify-interval=5s --feature-gates=CompactHashCheck=true",
		"3.7.3":  "--max-txn-ops=9 --compaction-batch-limit=7 --watch-progress-notify-interval=5s --feature-gates=CompactHashCheck=true",
	} {
		if got := strings.Join(TunedFlags(version, o), " "); got != want {
			t.Errorf("%s gets %s, want %s", version, got, want)
		}
	}
}

// TestPatchesGetOnlyFlagsThatTheyKnow checks each flag against the patch of etcd 3.5 that introduced it, and the patch before. The
// versions come from server/etcdmain/config.go of those releases.
func TestPatchesGetOnlyFlagsThatTheyKnow(t *testing.T) {
	o := &v1alpha2.EtcdOptions{
		MaxConcurrentStreams: new(int64(7)), SnapshotCatchUpEntries: new(int64(7)),
		CompactionSleepInterval: &metav1.Duration{Duration: time.Second}, CompactHashCheckTime: &metav1.Duration{Duration: time.Second},
	}
	for flag, versions := range map[string][2]string{ // the last version without the flag, and the first one with it
		"--max-concurrent-streams=":                 {"3.5.4", "3.5.5"},
		"--experimental-compact-hash-check-time=":   {"3.5.4", "3.5.5"},
		"--experimental-snapshot-catchup-entries=":  {"3.5.13", "3.5.14"},
		"--experimental-compaction-sleep-interval=": {"3.5.15", "3.5.16"},
	} {
		for i, version := range versions {
			if got := strings.Contains(strings.Join(OptionFlags(o, version), " "), flag); got != (i == 1) {
				t.Errorf("etcd %s gets %s: %t", version, flag, got)
			}
		}
	}
}
