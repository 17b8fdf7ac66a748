// Package autoscaler reads the VerticalPodAutoscalers of a cluster. It needs neither their Go types nor their CRD, and it watches nothing,
// so the CRD may be installed or removed at any time.
package autoscaler

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// Kind is the kind of an autoscaler.
var Kind = schema.GroupVersionKind{Group: "autoscaling.k8s.io", Version: "v1", Kind: "VerticalPodAutoscaler"}

// Found is the VerticalPodAutoscaler (VPA) that applies to a cluster. Its Name is empty if there is none.
type Found struct {
	model.Autoscaler
	PolicyHash string
	Off        bool     // its mode is Off: it only recommends
	Obstacle   string   // why the operator cannot follow it
	Ignored    []string // further autoscalers of the cluster that are not off
}

// +kubebuilder:rbac:groups=autoscaling.k8s.io,resources=verticalpodautoscalers,verbs=list

// Find returns the oldest VPA of c whose mode is not Off. The VPA updater chooses the same way.
func Find(ctx context.Context, from client.Reader, c *v1alpha2.EtcdCluster, now time.Time) (Found, error) {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(Kind.GroupVersion().WithKind(Kind.Kind + "List"))
	if err := from.List(ctx, list, client.InNamespace(c.Namespace)); err != nil && !meta.IsNoMatchError(err) && !apierrors.IsNotFound(err) {
		return Found{}, fmt.Errorf("list VerticalPodAutoscalers: %w", err)
	}
	all := slices.DeleteFunc(list.Items, func(o unstructured.Unstructured) bool { return !targets(&o, c) })
	slices.SortFunc(all, func(a, b unstructured.Unstructured) int {
		return cmp.Or(a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time), cmp.Compare(a.GetName(), b.GetName()))
	})
	chosen := Found{Obstacle: "no VerticalPodAutoscaler has this EtcdCluster as its targetRef"}
	for i := range all {
		switch f := read(&all[i], c, now); {
		case chosen.Name == "", chosen.Off:
			chosen = f
		case !f.Off:
			chosen.Ignored = append(chosen.Ignored, f.Name)
		}
	}
	return chosen, nil
}

// Message says what the operator does with the autoscalers of a cluster that has spec.verticalAutoscaling.
func (f Found) Message() string {
	text := cmp.Or(f.Obstacle, "the operator follows the VerticalPodAutoscaler "+f.Name)
	if len(f.Ignored) > 0 {
		text += "; newer ones have no effect: " + strings.Join(f.Ignored, ", ")
	}
	return text
}

func targets(o *unstructured.Unstructured, c *v1alpha2.EtcdCluster) bool {
	ref, _, _ := unstructured.NestedStringMap(o.Object, "spec", "targetRef")
	return ref["kind"] == "EtcdCluster" && ref["name"] == c.Name && strings.HasPrefix(ref["apiVersion"], v1alpha2.GroupVersion.Group+"/") &&
		o.GetDeletionTimestamp() == nil
}

func read(u *unstructured.Unstructured, c *v1alpha2.EtcdCluster, now time.Time) (f Found) {
	var o object
	text, err := json.Marshal(u.Object)
	if err == nil {
		err = json.Unmarshal(text, &o)
	}
	if err != nil {
		f.Obstacle = "cannot be read: " + err.Error()
	} else {
		f = o.convert(c)
	}
	if f.Obstacle != "" {
		f.Method = ""
		f.Obstacle = "the VerticalPodAutoscaler " + u.GetName() + " " + f.Obstacle
	}
	sum := sha256.Sum256(fmt.Append(nil, o.Spec))
	f.Name = u.GetName()
	f.Age = now.Sub(u.GetCreationTimestamp().Time)
	f.PolicyHash = hex.EncodeToString(sum[:6])
	return f
}
