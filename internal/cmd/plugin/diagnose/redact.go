package diagnose

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdflags"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// redactObject removes everything from an object that may be secret.
func redactObject(o client.Object) {
	o.SetManagedFields(nil)
	if all := o.GetAnnotations(); all[corev1.LastAppliedConfigAnnotation] != "" { // it repeats the object with its values
		delete(all, corev1.LastAppliedConfigAnnotation)
		o.SetAnnotations(all)
	}
	switch o := o.(type) {
	case *corev1.Secret:
		keepOperatorAnnotations(o)
		for key := range o.Data {
			o.Data[key] = nil
		}
	case *corev1.ConfigMap:
		keepOperatorAnnotations(o)
		for key := range o.Data {
			o.Data[key] = ""
		}
		o.BinaryData = nil
	case *corev1.Pod:
		if o.Labels[v1alpha2.LabelCluster] == "" {
			redactUnrelatedPod(o)
		}
		redactFlags(o)
	}
}

// keepOperatorAnnotations removes all annotations except the operator's. Some tools, such as kapp, store a copy of the whole object in one.
func keepOperatorAnnotations(o client.Object) {
	maps.DeleteFunc(o.GetAnnotations(), func(name, _ string) bool { return !strings.HasPrefix(name, v1alpha2.GroupVersion.Group+"/") })
}

// redactUnrelatedPod redacts a Pod that belongs to no etcd cluster. It keeps only the names, images, ports and resources of the containers,
// because arguments, URLs and probes can contain passwords.
func redactUnrelatedPod(pod *corev1.Pod) {
	pod.Annotations = nil
	pod.Spec.EphemeralContainers = nil
	for _, containers := range [][]corev1.Container{pod.Spec.InitContainers, pod.Spec.Containers} {
		for i, c := range containers {
			containers[i] = corev1.Container{Name: c.Name, Image: c.Image, Ports: c.Ports, Resources: c.Resources}
		}
	}
}

// redactFlags redacts the values of etcd flags that may come from spec.extraArgs. An outdated Pod may have flags that the spec no longer
// has.
func redactFlags(pod *corev1.Pod) {
	for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		for _, words := range [][]string{c.Command, c.Args} {
			launcherEnd := slices.Index(words, "--")
			if launcherEnd < 0 && c.Name != memberpod.EtcdContainer {
				continue
			}
			for i := launcherEnd + 1; i < len(words); i++ {
				flag, _, hasValue := strings.Cut(words[i], "=")
				if hasValue && etcdflags.FlagRefusal(strings.TrimLeft(flag, "-"), "") == "" {
					words[i] = flag + "=(cut)"
				}
			}
		}
	}
}

// fieldsWithKeys are the fields of etcd's log that contain keys: slow requests and their traces.
var fieldsWithKeys = []string{"request", "detail", "steps", "key", "range_end", "response"}

// fieldsWithVariables are the fields in which etcd logs its arguments, and the environment variables that it uses or does not know.
var fieldsWithVariables = []string{"variable-value", "environment-variable", "args"}

// quotedKey matches keys and values in the text of a request.
var quotedKey = regexp.MustCompile(`\b(key|range_end|value)(:|=) ?"([^"\\]|\\.)*"`)

// redactKeys removes user keys and values from a line of etcd's log. Such a line is a timestamp, followed by a JSON object.
func redactKeys(line string) string {
	cut := func(text string) string { return quotedKey.ReplaceAllString(text, `$1$2(cut)`) }
	begin := strings.IndexByte(line, '{')
	var fields map[string]any
	if begin < 0 {
		return cut(line)
	}
	if json.Unmarshal([]byte(line[begin:]), &fields) != nil {
		return line[:begin] + "(cut: incomplete line)\n" // its keys cannot be found safely
	}
	for name, value := range fields {
		if text, is := value.(string); is {
			fields[name] = cut(text)
		}
		if slices.Contains(fieldsWithKeys, name) || slices.Contains(fieldsWithVariables, name) {
			fields[name] = "(cut)"
		}
	}
	text, err := json.Marshal(fields)
	if err != nil {
		return ""
	}
	return line[:begin] + string(text) + "\n"
}
