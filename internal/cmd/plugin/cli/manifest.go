package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// manifestOutput is the state of ManifestFlag.
type manifestOutput struct {
	format string
	stdout io.Writer // set while Session.Out points to stderr
}

// ManifestFlag adds --output to a command that creates an object. With json or yaml, all but the manifest goes to stderr.
func (s *Session) ManifestFlag(cmd *cobra.Command) {
	OutputFlag(cmd, &s.manifest.format, "text", "json", "yaml")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if s.WantsManifest() {
			s.manifest.stdout = s.Out
			s.Out = s.ErrOut
		}
		return run(cmd, args)
	}
}

// WantsManifest reports whether the flag of ManifestFlag is json or yaml.
func (s *Session) WantsManifest() bool { return IsMachineReadable(s.manifest.format) }

// PrintManifest prints o if the user wants a manifest.
func (s *Session) PrintManifest(kube client.Client, o client.Object) error {
	if !s.WantsManifest() {
		return nil
	}
	return s.PrintManifestAs(kube, o, s.manifest.format)
}

// PrintManifestAs prints o for "kubectl apply": with a name, and without the status and the metadata of a stored object.
func (s *Session) PrintManifestAs(kube client.Client, o client.Object, format string) error {
	kind, kindErr := kube.GroupVersionKindFor(o)
	manifest, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err := errors.Join(kindErr, err); err != nil {
		return fmt.Errorf("create the manifest: %w", err)
	}
	annotations := maps.Clone(o.GetAnnotations())
	delete(annotations, corev1.LastAppliedConfigAnnotation)
	delete(annotations, v1alpha2.AnnotationOrigin)
	name := cmp.Or(o.GetName(), o.GetGenerateName()+s.Clock.Now().UTC().Format("20060102-150405"))
	manifest["apiVersion"], manifest["kind"] = kind.ToAPIVersionAndKind()
	manifest["metadata"] = metav1.ObjectMeta{Namespace: o.GetNamespace(), Name: name, Labels: o.GetLabels(), Annotations: annotations}
	delete(manifest, "status")
	return s.printTo(cmp.Or(s.manifest.stdout, s.Out), Result{Object: manifest}, format)
}
