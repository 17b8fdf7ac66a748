package resource_test

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestOnlyARestrictedPriorityClassNeedsAQuota(t *testing.T) {
	for refusal, want := range map[string]bool{
		"insufficient quota to match these scopes: [{PriorityClass In [system-node-critical system-cluster-critical]}]": true,
		"no PriorityClass with name high was found": false,
	} {
		hint := resource.RefusalHint(refusal)
		if strings.Contains(hint, "ResourceQuota") != want || !strings.Contains(hint, "spec.priorityClassName") {
			t.Errorf("%s%s", refusal, hint)
		}
	}
}
