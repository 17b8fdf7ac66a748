//go:build bench

package fleet

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/envtest"
)

// auditPolicy selects the requests of the operator, which has the only service account.
const auditPolicy = `{apiVersion: audit.k8s.io/v1, kind: Policy, omitStages: [RequestReceived],
  rules: [{level: Metadata, userGroups: ["system:serviceaccounts"]}]}`

func (w *world) auditLog() string { return filepath.Join(w.results, "requests.json") }

func (w *world) recordRequests(server *envtest.APIServer) {
	w.must(os.WriteFile(w.auditLog(), nil, 0o644))
	server.Configure().Set("audit-log-path", w.auditLog()).Set("audit-policy-file", w.tempFile([]byte("---\n"+auditPolicy)))
}

// listRequests prints the requests for one cluster, by kind, verb and result.
func (w *world) listRequests(since time.Time, clusters float64) {
	text, err := os.ReadFile(w.auditLog())
	w.must(err)
	counts := map[string]float64{}
	for line := range bytes.Lines(text) {
		var r struct {
			Verb           string
			ObjectRef      struct{ Resource, Subresource string }
			ResponseStatus struct{ Code int }
			StageTimestamp time.Time
		}
		if w.must(json.Unmarshal(line, &r)); r.StageTimestamp.After(since) {
			counts[fmt.Sprintf("%-30s %-6s %d", path.Join(r.ObjectRef.Resource, r.ObjectRef.Subresource), r.Verb, r.ResponseStatus.Code)]++
		}
	}
	for _, request := range slices.Sorted(maps.Keys(counts)) {
		w.Logf("%s %5.1f", request, counts[request]/clusters)
	}
}
