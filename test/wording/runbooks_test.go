package wording_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestAlertsAndTroubleshootingLeadToTheRemedy(t *testing.T) {
	const (
		alerts = "docs/reference/alerts.md"
		outage = "recovery.md#when-the-cluster-does-not-serve"
	)
	link := regexp.MustCompile(`[a-z-]+\.md[#a-z0-9-]*`)
	for _, c := range []struct{ file, after, want string }{
		{alerts, "### EtcdClusterUnavailable", outage},
		{alerts, "### EtcdNoLeader", outage},
		{alerts, "### EtcdDataDiverged", "consistency.md#if-no-majority-decides"},
		{alerts, "### EtcdRolloutStuck", "troubleshooting.md#2-see-what-the-operator-waits-for"},
		{alerts, "### EtcdSnapshotNotVerified", "backup.md#verification"},
		{alerts, "### EtcdLeaderChangesOften", "performance.md#if-etcd-is-slow"},
		{alerts, "### EtcdProposalsFailing", "healing.md#slow-and-half-dead-members"},
		{"docs/operations/troubleshooting.md", "# Troubleshooting", outage},
		{"docs/operations/troubleshooting.md", "`QuorumLost`", outage},
	} {
		text, err := os.ReadFile("../../" + c.file)
		if err != nil {
			t.Fatal(err)
		}
		_, rest, _ := strings.Cut(string(text), c.after)
		if got := link.FindString(rest); got != c.want {
			t.Errorf("%s: the first link after %q is %q, want %q", c.file, c.after, got, c.want)
		}
	}
}

// No test runs Velero or waits for a certificate to expire, so this one guards what the manual must say about them.
func TestManualKeepsItsWarnings(t *testing.T) {
	pages, err := filepath.Glob("../../docs/operations/*.md")
	if err != nil {
		t.Fatal(err)
	}
	var manual []byte
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		manual = append(manual, text...)
	}
	for pattern, isWanted := range map[string]bool{
		`velero restore create .*--include-namespaces`:       true,
		`file system backup skips`:                           true,
		`kube-apiserver .*panics .*compact_rev_key`:          true,
		`copy is not renewed`:                                true,
		`both Secrets are lost.*#set-roots-password-again`:   true,
		`kubectl exec svc/\S+ -- etcdctl get --prefix /app/`: false, // fails with authentication
	} {
		if regexp.MustCompile(pattern).Match(manual) != isWanted {
			t.Errorf("the manual matches %s: %t", pattern, !isWanted)
		}
	}
}
