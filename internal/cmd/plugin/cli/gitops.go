package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// FieldOwner is the field manager for fields that must survive a GitOps sync although no manifest sets them.
// Flux removes the fields of any manager whose name starts with "kubectl".
const FieldOwner = client.FieldOwner("etcd-plugin")

// revertWatchTime is how long a command watches for its edit being reverted. Argo CD reverts within seconds, Flux only at its next
// interval.
const revertWatchTime = 8 * time.Second

// GitOpsTool returns the name of the GitOps tool that manages o, or "".
func GitOpsTool(o metav1.Object) string {
	for _, f := range o.GetManagedFields() {
		if tool := toolOf(f.Manager); tool != "" {
			return tool
		}
	}
	if o.GetAnnotations()["argocd.argoproj.io/tracking-id"] != "" { // a restore from a backup may have dropped the managers
		return "Argo CD"
	}
	return ""
}

func toolOf(manager string) string {
	switch {
	case strings.HasPrefix(manager, "argocd"):
		return "Argo CD"
	case manager == "kustomize-controller", manager == "helm-controller":
		return "Flux"
	}
	return ""
}

// FieldManagers returns the field managers that own a top-level spec field.
func FieldManagers(o metav1.Object, field string) (all []string) {
	for _, f := range o.GetManagedFields() {
		var set struct {
			Spec map[string]json.RawMessage `json:"f:spec"`
		}
		if f.Subresource == "" && f.FieldsV1 != nil && json.Unmarshal(f.FieldsV1.GetRawBytes(), &set) == nil && set.Spec["f:"+field] != nil {
			all = append(all, f.Manager)
		}
	}
	return all
}

// IsInGit reports whether a GitOps tool applies a manifest that has this field of the spec.
func IsInGit(o metav1.Object, field string) bool {
	var applied struct {
		Spec map[string]json.RawMessage `json:"spec"`
	}
	_ = json.Unmarshal([]byte(o.GetAnnotations()[corev1.LastAppliedConfigAnnotation]), &applied) // server-side apply sets no annotation
	isApplied := GitOpsTool(o) != "" && applied.Spec[field] != nil
	return isApplied || slices.ContainsFunc(FieldManagers(o, field), func(manager string) bool { return toolOf(manager) != "" })
}

// GitOpsWarning returns the warning for a command that edits the settings of o, or an empty string.
func GitOpsWarning(o metav1.Object) string {
	if tool := GitOpsTool(o); tool != "" {
		return fmt.Sprintf("%s manages %s, and may revert this change: make it in Git too", tool, o.GetName())
	}
	return ""
}

// RevertedError returns the error for an edit of o that has been reverted.
func RevertedError(o metav1.Object) error {
	if tool := GitOpsTool(o); tool != "" {
		return fmt.Errorf("the change to %s was reverted: %s manages it, so make the change in Git", o.GetName(), tool)
	}
	return fmt.Errorf("the change to %s was reverted or overwritten by another client", o.GetName())
}

// WatchForRevert polls check for revertWatchTime if a GitOps tool manages o, to detect a revert. It returns the first error.
func (s *Session) WatchForRevert(ctx context.Context, o metav1.Object, check func() error) error {
	if s.DryRun || GitOpsTool(o) == "" {
		return nil
	}
	began := s.Clock.Now()
	return s.Await(ctx, revertWatchTime, func() (bool, error) { return s.Clock.Since(began) >= revertWatchTime, check() }, nil)
}
