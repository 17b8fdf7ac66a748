package resource

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdflags"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// HasUntestedCustomization reports whether a member's Pod differs in its custom image, flags or variables from what all members of c
// have run well with.
func HasUntestedCustomization(c *v1alpha2.EtcdCluster, pod *corev1.Pod) bool {
	if memberpod.IsInheritedPod(pod) {
		return false
	}
	proven := cmp.Or(c.Status.Template, &v1alpha2.MemberTemplate{})
	return pod.Annotations[memberpod.AnnotationCustomization] != customizationHash(proven.Version, proven.Customization)
}

// customizationHash is empty without a customization. It covers the version, which selects the image and the meaning of flags.
func customizationHash(version string, own v1alpha2.Customization) string {
	if text := identity.EncodeJSON(own); text != "{}" {
		return identity.Digest(version+text, 16)
	}
	return ""
}

func annotateCustomization(m *v1alpha2.EtcdMember, pod *corev1.Pod) {
	if hash := customizationHash(m.Spec.Version, m.Spec.Customization); hash != "" {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, memberpod.AnnotationCustomization, hash)
	}
}

// withExtraArgs adds the users' flags to the operator's flags. Feature gates are merged into one flag.
func withExtraArgs(flags []string, extra map[string]string) []string {
	for _, name := range slices.Sorted(maps.Keys(intent.WithoutTranslated(extra))) {
		flag, value := "--"+name+"=", escapeVariables(extra[name])
		if i := slices.IndexFunc(flags, func(f string) bool { return strings.HasPrefix(f, flag) }); i >= 0 && name == etcdflags.FeatureGates {
			flags[i] += "," + value
		} else {
			flags = append(flags, flag+value)
		}
	}
	return flags
}

func extraEnv(own []v1alpha2.EnvVar) (env []corev1.EnvVar) {
	for _, v := range own {
		env = append(env, corev1.EnvVar{Name: v.Name, Value: escapeVariables(v.Value)})
	}
	return env
}

// escapeVariables keeps the kubelet from replacing $(NAME) and $$ in text.
func escapeVariables(text string) string { return strings.ReplaceAll(text, "$", "$$") }
