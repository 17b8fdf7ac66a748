package manager

import (
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// securityConstraints is the kind by which OpenShift chooses the user and group IDs of Pods. No other platform has it.
var securityConstraints = schema.GroupKind{Group: "security.openshift.io", Kind: "SecurityContextConstraints"}

// resolveUserIDs replaces the value auto of --platform-user-ids by true on OpenShift, otherwise by false.
func resolveUserIDs(kinds meta.RESTMapper, option string) (string, error) {
	if option != platformIDsAuto {
		return option, nil
	}
	_, err := kinds.RESTMapping(securityConstraints)
	switch {
	case meta.IsNoMatchError(err):
		return "false", nil
	case err != nil:
		return "", fmt.Errorf("check whether Kubernetes is OpenShift (set --platform-user-ids to true or false to skip the check): %w", err)
	}
	return "true", nil
}
