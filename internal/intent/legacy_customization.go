package intent

import (
	"maps"
	"slices"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdflags"
)

// Some builds of version 0.5 have custom images and extraArgs. They need no permission for them, and accept more flags.

// InheritCustomization records the custom image and flags of m. A flag that has a field in spec.options becomes an option.
func InheritCustomization(m *v1alpha2.EtcdMember, record *v1alpha2.TakeOverStatus) {
	record.Customization = WithoutRefused(m.Spec.Customization)
	for _, o := range Options {
		for _, name := range []string{Experimental + o.Flag, o.Flag} {
			if value, isSet := m.Spec.ExtraArgs[name]; isSet {
				SetOption(record.Options, o.Field, value)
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

// WithoutRefused drops the flags and variables with which no EtcdMember can be created.
func WithoutRefused(own v1alpha2.Customization) v1alpha2.Customization {
	own = *own.DeepCopy()
	maps.DeleteFunc(own.ExtraArgs, func(name, value string) bool { return etcdflags.FlagRefusal(name, value) != "" })
	own.ExtraArgs = WithoutTranslated(own.ExtraArgs)
	own.Env = slices.DeleteFunc(own.Env, func(v v1alpha2.EnvVar) bool { return etcdflags.VariableRefusal(v.Name) != "" })
	return own
}
