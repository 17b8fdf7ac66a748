package manager

import (
	"errors"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// unreachable is an API server that does not answer.
type unreachable struct{ meta.RESTMapper }

func (unreachable) RESTMapping(schema.GroupKind, ...string) (*meta.RESTMapping, error) {
	return nil, errors.New("connection refused")
}

// option is the value of --platform-user-ids, and want is the resolved value, or empty for an error. "auto" recognizes OpenShift by the
// kind SecurityContextConstraints.
func TestPlatformUserIDsAutoMeansTrueOnlyOnOpenShift(t *testing.T) {
	kind := securityConstraints.WithVersion("v1")
	plain, openShift := meta.NewDefaultRESTMapper(nil), meta.NewDefaultRESTMapper([]schema.GroupVersion{kind.GroupVersion()})
	openShift.Add(kind, meta.RESTScopeRoot)
	for _, tc := range []struct {
		claim, option, want string
		kinds               meta.RESTMapper
	}{
		{"on OpenShift", "auto", "true", openShift},
		{"elsewhere", "auto", "false", plain},
		{"elsewhere, but turned on", "true", "true", plain},
		{"on OpenShift, but turned off", "false", "false", openShift},
		{"the API server does not answer", "auto", "", unreachable{}},
	} {
		got, err := resolveUserIDs(tc.kinds, tc.option)
		if got != tc.want || (err != nil) != (tc.want == "") {
			t.Errorf("%s: %q, %v", tc.claim, got, err)
		}
	}
}
