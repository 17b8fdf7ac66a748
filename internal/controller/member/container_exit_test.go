package member

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/permission"
)

// recordedExits are the cases in testdata/exits. They were recorded from etcd 3.5, 3.6 and 3.7 with each kind of
// damage, and with GOTRACEBACK=none as in a member's Pod. A file contains the exit code, and the last 2 KiB of the
// log, which the kubelet keeps. A key is the name of a file without the version of etcd at its end.
var recordedExits = map[string]struct {
	reason string
	words  string // part of the message
}{
	"wal-crc":      {v1alpha2.FailureCorruptLog, "walpb: crc mismatch"},
	"wal-type":     {v1alpha2.FailureCorruptLog, "proto: "},
	"wal-overflow": {v1alpha2.FailureCorruptLog, "proto: "},
	"wal-head":     {v1alpha2.FailureCorruptLog, "cannot use none as id"},
	"wal-missing":  {v1alpha2.FailureCorruptLog, "file not found"},
	"wal-gone":     {v1alpha2.FailureCorruptLog, "Was the raft log corrupted"},
	// The log does not show which file etcd was reading.
	"wal-head-fault": {v1alpha2.FailureCrashing, "nil pointer"},

	"db-head":      {v1alpha2.FailureCorruptDatabase, "invalid database"},
	"db-pages":     {v1alpha2.FailureCorruptDatabase, "Page expected to be"},
	"db-zeroed":    {v1alpha2.FailureCorruptDatabase, "Page expected to be"},
	"db-flags":     {v1alpha2.FailureCorruptDatabase, "has unexpected type/flags"},
	"db-order":     {v1alpha2.FailureCorruptDatabase, "freepages: failed to get all reachable pages"},
	"db-slice":     {v1alpha2.FailureCorruptDatabase, "out of range"},
	"db-index":     {v1alpha2.FailureCorruptDatabase, "out of range"},
	"db-fault":     {v1alpha2.FailureCorruptDatabase, "cannot read its database"},
	"db-truncated": {v1alpha2.FailureCorruptDatabase, "cannot read its database"},
	"db-gone":      {v1alpha2.FailureCorruptDatabase, "failed to recover v3 backend from snapshot"},

	"inconsistent": {v1alpha2.FailureDataInconsistent, "found data inconsistency with peers"},
	"emptied-new":  {v1alpha2.FailureDataLost, "has already been bootstrapped"},

	"owner-dir":     {v1alpha2.FailureDataUnreadable, "permission denied"},
	"owner-db":      {v1alpha2.FailureDataUnreadable, "permission denied"},
	"owner-walfile": {v1alpha2.FailureDataUnreadable, "permission denied"},

	"disk-small":        {v1alpha2.FailureDiskFull, "failed to create WAL"},
	"disk-full":         {v1alpha2.FailureDiskFull, "the volume is full"},
	"disk-full-restart": {v1alpha2.FailureDiskFull, "the volume is full"},
	"disk-full-torn":    {v1alpha2.FailureDiskFull, "the volume is full: failed to repair WAL"},
	"disk-full-snap":    {v1alpha2.FailureDiskFull, "the volume is full: failed to save snapshot"},

	"join-not-added": {v1alpha2.FailureMembershipMoved, "member count is unequal"},
	"join-moved":     {v1alpha2.FailureMembershipMoved, "member count is unequal"},
	"join-url":       {v1alpha2.FailurePeerURLMismatch, "no match found for existing member"},
	"join-no-peer":   {v1alpha2.FailureCrashing, "could not retrieve cluster information"},

	"port-client":  {v1alpha2.FailureAddressInUse, "address already in use"},
	"port-metrics": {v1alpha2.FailureAddressInUse, "address already in use"},

	"name-missing": {v1alpha2.FailureConfigurationRefused, "couldn't find local name"},
	"flag-unknown": {v1alpha2.FailureConfigurationRefused, "etcd rejects its flags"},
	"flag-value":   {v1alpha2.FailureConfigurationRefused, "etcd rejects its flags"},
	"flag-mode":    {v1alpha2.FailureConfigurationRefused, "etcd rejects its flags"},

	"version-from-3.6.16": {v1alpha2.FailureVersionRefused, "invalid downgrade"},
	"version-from-3.7.3":  {v1alpha2.FailureVersionRefused, ""},
	"version-v2-content":  {v1alpha2.FailureVersionRefused, "detected disallowed custom content in v2store"},
	"version-v2-log":      {v1alpha2.FailureVersionRefused, "cannot use the data of another version"},

	"removed-refused": {v1alpha2.FailureRemovedFromEtcd, "server is stopping"},
	"removed-quiet":   {v1alpha2.FailureRemovedFromEtcd, "right after its start"},
}

// readExit reads a file of testdata/exits.
func readExit(t *testing.T, path string) *corev1.ContainerStateTerminated {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	first, tail, _ := strings.Cut(string(content), "\n")
	code, err := strconv.Atoi(strings.TrimPrefix(first, "exit "))
	if err != nil {
		t.Fatal(err)
	}
	if code == 0 {
		tail = "" // the kubelet keeps no log
	}
	return &corev1.ContainerStateTerminated{ExitCode: int32(code), Message: tail}
}

func TestEveryRecordedExitIsClassified(t *testing.T) {
	files, err := filepath.Glob("testdata/exits/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	caseName := regexp.MustCompile(`([a-z].*)-3\.\d\.\d+\.txt$`)
	seen := map[string]bool{}
	for _, file := range files {
		name := caseName.FindStringSubmatch(filepath.Base(file))[1]
		want, known := recordedExits[name]
		if !known {
			t.Errorf("%s has no entry in recordedExits", file)
		}
		seen[name] = true
		reason, message := classifyExit("etcd", readExit(t, file))
		if reason != want.reason || !strings.Contains(message, want.words) {
			t.Errorf("%s: %s %q, want %s with %q", file, reason, message, want.reason, want.words)
		}
		if len(message) > 350 {
			t.Errorf("%s: the message is too long, with %d bytes: %s", file, len(message), message)
		}
	}
	for name := range recordedExits {
		if !seen[name] {
			t.Errorf("the case %s has no file", name)
		}
	}
	t.Logf("%d exits", len(files))
}

// Conclusive means that a single exit proves the damage, because another start cannot change it: an invalid header of the database
// (db-head), a wrong checksum in the write-ahead log (wal-crc), or lost entries of that log (wal-gone).
func TestOnlyPermanentDamageIsConclusive(t *testing.T) {
	proven := map[string]bool{}
	files, err := filepath.Glob("testdata/exits/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		end := readExit(t, file)
		if reason, _ := classifyExit("etcd", end); isConclusive(end.Message, reason) {
			proven[strings.TrimSuffix(filepath.Base(file), ".txt")] = true
		}
	}
	want := map[string]bool{}
	for _, version := range []string{"3.5.35", "3.6.16", "3.7.3"} {
		for _, damage := range []string{"db-head", "wal-crc", "wal-gone"} {
			want[damage+"-"+version] = true
		}
	}
	if diff := cmp.Diff(want, proven); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// Fatal lines decide first, then other errors. Lines of the levels info and warn do not count, unless the log ends with one.
func TestOnlyTheFinalErrorsInTheLogCount(t *testing.T) {
	info := `{"level":"info","msg":"applying","error":"walpb: crc mismatch"}` + "\n"
	warning := `{"level":"warn","msg":"slow","error":"no space left on device"}` + "\n"
	fatal := `{"level":"fatal","msg":"discovery failed","error":"something else"}`
	failed := `{"level":"error","msg":"setting up failed","error":"invalid database"}` + "\n"
	for _, tt := range []struct{ name, tail, want string }{
		{"known errors only in info and warn lines", info + warning + fatal, ""},
		{"a known fatal error wins over an earlier error",
			failed + `{"level":"fatal","msg":"x","error":"address already in use"}`, v1alpha2.FailureAddressInUse},
		{"an earlier error counts if the fatal one is unknown",
			failed + `{"level":"fatal","msg":"x","error":"y"}`, v1alpha2.FailureCorruptDatabase},
		{"cut off at the beginning", `aller":"x","msg":"y","error":"walpb: crc mismatch"}`, v1alpha2.FailureCorruptLog},
		{"cut off at the end", info + `{"level":"fatal","msg":"failed to commit tx","error":"write db: no space left on dev` +
			`ice","stacktr`, v1alpha2.FailureDiskFull},
		{"empty", "", ""},
	} {
		if got := reasonInLog(tt.tail); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestAnExitWithoutLogIsClassifiedByCodeAndDuration(t *testing.T) {
	minute := metav1.Unix(60, 0)
	for _, tt := range []struct {
		name string
		end  corev1.ContainerStateTerminated
		want string
	}{
		{"killed at the memory limit", corev1.ContainerStateTerminated{ExitCode: 137, Reason: "OOMKilled"}, v1alpha2.FailureOutOfMemory},
		{"killed by a signal", corev1.ContainerStateTerminated{ExitCode: 137, Reason: "Error"}, v1alpha2.FailureCrashing},
		// etcd exits with code 0 right after its start only if its member was removed from the cluster.
		{"exited at once without an error", corev1.ContainerStateTerminated{}, v1alpha2.FailureRemovedFromEtcd},
		{"exited after a minute without an error", corev1.ContainerStateTerminated{FinishedAt: minute}, v1alpha2.FailureCrashing},
	} {
		if got, message := classifyExit("etcd", &tt.end); got != tt.want || message == "" {
			t.Errorf("%s: got %q %q, want %q", tt.name, got, message, tt.want)
		}
	}
}

func TestAFileThatIsClosedToEtcdIsNamedOnlyIfEtcdFailedForThat(t *testing.T) {
	const closed = permission.LogPrefix + "open 0.tmp: permission denied: 0.tmp has mode 0600 and owner 0:0\n"
	for cause, want := range map[string]string{"permission denied": v1alpha2.FailureDataUnreadable, "other": v1alpha2.FailureCrashing} {
		reason, message := classifyExit("etcd", &corev1.ContainerStateTerminated{ExitCode: 1, Message: "panic: " + cause + "\n" + closed})
		if reason != want || strings.HasSuffix(message, "owner 0:0") != (want == v1alpha2.FailureDataUnreadable) {
			t.Errorf("%s: got %s: %s", cause, reason, message)
		}
	}
}
