package restore

import (
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource/settings"
)

// A new field of the spec needs a decision: can the author of a spec in a bucket use it to get at the data?
func TestEveryFieldOfARecordedSpecIsReviewed(t *testing.T) {
	withOwnWarnings := []string{
		"tls", "auth", "additionalMetadata", "options", "networkPolicy", "exposeWithoutAuthentication", "clientService", "headlessService",
	}
	neverRestored := []string{"bootstrap", "recovery", "join", "standby"}
	harmless := []string{
		"replicas", "storage.maxSize", "storage.replacedVolumeTTLSeconds", "storage.persistentVolumeClaimRetentionPolicy",
		"verticalAutoscaling", "deletionProtection", "memberReplacement", "updateStrategy", "progressDeadlineSeconds",
	}
	reviewed := slices.Concat(withOwnWarnings, neverRestored, harmless)
	for _, f := range intent.MemberFields {
		if slices.Contains([]intent.Risk{intent.NoRisk, intent.RunsCode, intent.PlacesData, intent.GrantsIdentity}, f.Risk) {
			reviewed = append(reviewed, f.Name)
		}
	}
	for _, path := range settings.Fields() {
		path = strings.ReplaceAll(path, "[]", "")
		if !slices.ContainsFunc(reviewed, func(field string) bool { return strings.HasPrefix(path+".", field+".") }) {
			t.Errorf("the review of a restored spec ignores %s: give it a Risk in resource.MemberFields, or a warning and an entry here", path)
		}
	}
}
