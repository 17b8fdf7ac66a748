package resource

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdflags"
)

// Some builds of version 0.5 have custom images and extraArgs. They need no permission for them, and accept more flags.

// RunsCustomization reports whether a Pod of version 0.5 has the custom image and flags of m. Users may be able to write an
// EtcdMember, so that alone proves nothing.
func RunsCustomization(m *v1alpha2.EtcdMember, pod *corev1.Pod) bool {
	if pod == nil || !IsInheritedPod(pod) || len(m.Spec.Env) > 0 {
		return false
	}
	for name, value := range m.Spec.ExtraArgs {
		if !slices.Contains(etcdCommand(pod), "--"+name+"="+value) {
			return false
		}
	}
	return slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool {
		tagged, _, _ := strings.Cut(c.Image, "@")
		repository, hasTag := strings.CutSuffix(tagged, ":v"+m.Spec.Version+m.Spec.ImageTagSuffix)
		return c.Name == EtcdContainer && hasTag && (m.Spec.ImageRepository == "" || m.Spec.ImageRepository == repository)
	})
}

// InheritCustomization records the custom image and flags of m. A flag that has a field in spec.options becomes an option.
func InheritCustomization(m *v1alpha2.EtcdMember, record *v1alpha2.TakeOverStatus) {
	record.Customization = withoutRefused(m.Spec.Customization)
	for _, o := range options {
		for _, name := range []string{experimental + o.flag, o.flag} {
			if value, isSet := m.Spec.ExtraArgs[name]; isSet {
				setOption(record.Options, o.field, value)
			}
		}
	}
}

// inheritedCustomization returns the custom image and flags that members of c had under version 0.5.
func inheritedCustomization(c *v1alpha2.EtcdCluster) v1alpha2.Customization {
	if c.Status.TakeOver == nil {
		return v1alpha2.Customization{}
	}
	return *c.Status.TakeOver.Customization.DeepCopy()
}

// withoutRefused drops the flags and variables with which no EtcdMember can be created.
func withoutRefused(own v1alpha2.Customization) v1alpha2.Customization {
	own = *own.DeepCopy()
	maps.DeleteFunc(own.ExtraArgs, func(name, value string) bool { return etcdflags.FlagRefusal(name, value) != "" })
	own.ExtraArgs = withoutTranslated(own.ExtraArgs)
	own.Env = slices.DeleteFunc(own.Env, func(v v1alpha2.EnvVar) bool { return etcdflags.VariableRefusal(v.Name) != "" })
	return own
}
