package autoscaler

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// object has the fields of a VerticalPodAutoscaler that the operator uses. encoding/json matches their names in any case.
type object struct {
	Spec struct {
		UpdatePolicy struct {
			UpdateMode           string
			MinReplicas          int32
			EvictionRequirements []struct {
				Resources         []corev1.ResourceName
				ChangeRequirement string
			}
		}
		ResourcePolicy struct{ ContainerPolicies []containerPolicy }
	}
	Status struct {
		Recommendation struct {
			ContainerRecommendations []struct {
				ContainerName      string
				Target, UpperBound amounts
			}
		}
	}
}

type containerPolicy struct {
	ContainerName, Mode, ControlledValues string
	MinAllowed, MaxAllowed                amounts
	ControlledResources                   []corev1.ResourceName // nil means all, and an empty list none
}

type amounts model.Amounts

var (
	// plausible excludes negative quantities, and exponents that take minutes to parse.
	plausible    = regexp.MustCompile(`^\+?[0-9.]{1,30}([a-zA-Z]{0,2}|[eE][+-]?[0-9]{1,2})$`)
	errBadAmount = errors.New("not an amount of CPU or memory")
)

// UnmarshalJSON reads a list of resources. It caps them, because the upper bound of a new VPA is enormous.
func (a *amounts) UnmarshalJSON(text []byte) error {
	var list map[corev1.ResourceName]json.RawMessage
	if err := json.Unmarshal(text, &list); err != nil {
		return fmt.Errorf("read a list of resources: %w", err)
	}
	for i, name := range intent.Resizable {
		value := strings.Trim(string(list[name]), `"`)
		if value == "" {
			continue
		}
		if !plausible.MatchString(value) {
			return fmt.Errorf("%.40q: %w", value, errBadAmount)
		}
		q, err := apiresource.ParseQuantity(value)
		if err != nil {
			return fmt.Errorf("%q: %w", value, errBadAmount)
		}
		a[i] = intent.MaxAmount
		if q.Cmp(intent.Quantity(name, intent.MaxAmount)) < 0 {
			a[i] = intent.Amount(name, q)
		}
	}
	return nil
}

// methods maps the update modes that change Pods. Even if a mode allows a restart, an in-place resize is tried first.
var methods = map[string]model.ResizeMethod{
	"": model.InPlaceOrRestart, "Auto": model.InPlaceOrRestart, "Recreate": model.InPlaceOrRestart,
	"InPlaceOrRecreate": model.InPlaceOrRestart,
	"InPlace":           model.InPlaceOnly, "Initial": model.WithNextPod,
}

func (o *object) convert(c *v1alpha2.EtcdCluster) Found {
	update, policy := o.Spec.UpdatePolicy, o.policy()
	f := Found{Off: update.UpdateMode == "Off" || policy.Mode == "Off",
		Method: methods[update.UpdateMode], Min: model.Amounts(policy.MinAllowed), Max: model.Amounts(policy.MaxAllowed),
		ScalesLimits: policy.ControlledValues != "RequestsOnly"}
	f.Target, f.UpperBound = o.recommendation(policy)
	if f.Method == model.InPlaceOrRestart && update.MinReplicas > ptr.Deref(c.Spec.Replicas, 3) {
		f.Method = model.InPlaceOnly
	}
	for _, r := range update.EvictionRequirements {
		f.Requirements = append(f.Requirements,
			model.ChangeRequirement{Resources: indexes(r.Resources), Higher: r.ChangeRequirement == "TargetHigherThanRequests"})
	}
	switch {
	case f.Off:
		f.Obstacle = "has the mode Off"
	case f.Method == "":
		f.Obstacle = fmt.Sprintf("has the unknown updateMode %.40q", update.UpdateMode)
	case f.Target == model.Amounts{}:
		f.Obstacle = "recommends nothing for the container etcd"
	}
	return f
}

// policy returns the policy for the etcd container. A policy that names it overrides the wildcard policy.
func (o *object) policy() (policy containerPolicy) {
	for _, p := range o.Spec.ResourcePolicy.ContainerPolicies {
		switch p.ContainerName {
		case memberpod.EtcdContainer:
			return p
		case "*":
			policy = p
		}
	}
	return policy
}

func (o *object) recommendation(policy containerPolicy) (target, upperBound model.Amounts) {
	if policy.ControlledResources == nil {
		policy.ControlledResources = intent.Resizable
	}
	for _, r := range o.Status.Recommendation.ContainerRecommendations {
		if r.ContainerName == memberpod.EtcdContainer {
			for _, i := range indexes(policy.ControlledResources) {
				target[i] = r.Target[i]
				upperBound[i] = r.UpperBound[i]
			}
		}
	}
	return target, upperBound
}

// indexes returns the positions of the named resources in model.Amounts.
func indexes(names []corev1.ResourceName) (all []int) {
	for i, name := range intent.Resizable {
		if slices.Contains(names, name) {
			all = append(all, i)
		}
	}
	return all
}
