package migrate

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// After a join, the old StatefulSet or Helm release still exists, scaled to 0. This file builds the advice on how to remove it.
// If etcd is a subchart of an application such as Milvus, the advice is a set of chart values that disable only that subchart.

// removalAdvice says how to remove what is left of the old etcd.
func (j *joiner) removalAdvice() string {
	const volumes = "Delete the old volumes only after that: on empty volumes, the old members would form a second cluster."
	source := j.record.Source
	switch {
	case j.old.release != nil:
		return j.releaseAdvice() + "\n" + volumes
	case source.Kind == kindStatefulSet && j.old.set == nil:
		return "The old StatefulSet is gone, so you can delete its volumes."
	case source.Kind == kindStatefulSet:
		return fmt.Sprintf(`Remove the old etcd with "kubectl delete statefulset %s -n %s". %s`,
			printable.ShellWord(source.Name), source.Namespace, volumes)
	case source.Kind == kindCluster:
		return fmt.Sprintf(`Remove the old cluster with "%s".`,
			deleteCommand(v1alpha2.GroupVersion.Group, client.ObjectKey{Namespace: source.Namespace, Name: source.Name}))
	}
	return "Remove whatever started the old members. " + volumes
}

// releaseAdvice says how to remove the old etcd from its release. It suggests "helm uninstall" only if the release has nothing else.
func (j *joiner) releaseAdvice() string {
	release, key := j.old.release, j.record.Release
	if !release.hasMoreThanEtcd(j.record.Source) {
		if release.isStoredElsewhere() { // Flux does not uninstall a suspended HelmRelease, and resuming it would upgrade the release
			return fmt.Sprintf(`Remove the suspended HelmRelease from Git, and then the old etcd with "kubectl delete statefulset %s -n %s".`,
				printable.ShellWord(j.record.Source.Name), j.record.Source.Namespace)
		}
		return fmt.Sprintf(`Remove the old etcd with "helm uninstall %s -n %s --no-hooks".`,
			printable.ShellWord(key.Name), printable.ShellWord(key.Namespace))
	}
	const when = " Until then, each upgrade of the release fails."
	keep := "The Helm release " + printable.Line(key.Name) + " contains more than etcd, so keep it. "
	off := release.disableValue(j.record.Source)
	if off == "" {
		return keep + "Remove etcd from its chart, and point the application to " + j.addressAfterJoin() + "." + when
	}
	address := j.addressValues()
	values := append([]chartValue{{off, false}}, address...)
	text := keep + "These values disable its etcd:\n\n" + asYAML(values) + "\n"
	if len(address) == 0 {
		text += "Also add values that point the application to " + j.addressAfterJoin() + ", or it loses its etcd. "
	}
	text += "Put them into your values file or Git after --finish, and before Flux or Argo CD resumes." + when
	if len(address) > 0 && !release.isStoredElsewhere() {
		text += "\nTo apply them, replace CHART with your chart and run: \"" + j.upgradeCommand(values...) + `".`
	}
	return text
}

// hasMoreThanEtcd reports whether a release contains more than the source etcd: subcharts, or objects that may belong to an application.
func (h *helmRelease) hasMoreThanEtcd(source joinSource) bool {
	set, _ := h.find(source)
	return slices.ContainsFunc(h.documents(), func(d document) bool { return d.isUnrelatedTo(set) || len(h.subcharts(d)) > 0 })
}

// companionKinds are the kinds that etcd charts usually install next to their StatefulSet.
var companionKinds = []string{
	"Service", "Secret", "ConfigMap", "ServiceAccount", "Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding", "Job", "CronJob",
	"PodDisruptionBudget", "NetworkPolicy", "PodMonitor", "ServiceMonitor", "PrometheusRule", "Certificate", "Issuer", "DataStore",
}

// isUnrelatedTo reports whether d is neither the StatefulSet of etcd nor a usual companion of it.
func (d document) isUnrelatedTo(set document) bool {
	isSet := d.Kind == set.Kind && d.Name == set.Name
	return !isSet && !slices.Contains(companionKinds, d.Kind)
}

var (
	sourceComment = regexp.MustCompile(`(?m)^# Source: (\S+?)/templates/`)
	versionSuffix = regexp.MustCompile(`-v?\d+\.\d+.*`)
	subchartName  = regexp.MustCompile(`/charts/([^/]+)`)
)

// subcharts returns the chain of subcharts that contains a document's template, outermost first.
func (h *helmRelease) subcharts(d document) (names []string) {
	source := sourceComment.FindSubmatch(d.text)
	if source == nil { // Flux up to helm-controller 1.4 drops the comments
		return h.dependencyOf(d.Labels["helm.sh/chart"])
	}
	for _, found := range subchartName.FindAllSubmatch(source[1], -1) {
		names = append(names, string(found[1]))
	}
	return names
}

// dependencyOf returns the direct subchart that a label NAME-VERSION stands for, if any.
func (h *helmRelease) dependencyOf(label string) []string {
	chart := h.Chart.Metadata
	name := versionSuffix.ReplaceAllString(label, "")
	isParent := label == chart.Name+"-"+strings.ReplaceAll(chart.Version, "+", "_")
	if isParent || !slices.ContainsFunc(chart.Dependencies, func(d helmDependency) bool { return cmp.Or(d.Alias, d.Name) == name }) {
		return nil
	}
	return []string{name}
}

// valuePath returns the path of a value of etcd's chart within the release.
func (h *helmRelease) valuePath(source joinSource, name string) string {
	set, _ := h.find(source)
	return strings.Join(append(h.subcharts(set), name), ".")
}

// disableValue returns the path of the chart value that disables the etcd subchart, or "" if no value disables etcd alone.
func (h *helmRelease) disableValue(source joinSource) string {
	set, _ := h.find(source)
	names := h.subcharts(set)
	alsoDisabled := func(d document) bool {
		below := h.subcharts(d)
		return len(below) >= len(names) && slices.Equal(below[:len(names)], names) && d.isUnrelatedTo(set)
	}
	if slices.ContainsFunc(h.documents(), alsoDisabled) {
		return ""
	}
	if len(names) > 1 { // Helm does not store the conditions of subcharts, so assume the conventional one
		return h.valuePath(source, "enabled")
	}
	for _, d := range h.Chart.Metadata.Dependencies {
		if slices.Contains(names, cmp.Or(d.Alias, d.Name)) {
			first, _, _ := strings.Cut(d.Condition, ",")
			return strings.TrimSpace(first)
		}
	}
	return ""
}

// addressAfterJoin returns the host and port at which the application reaches etcd after the migration.
func (j *joiner) addressAfterJoin() string {
	for _, s := range j.services() {
		if i := slices.IndexFunc(s.NewPorts, targetsClientPort); i >= 0 && !s.isHeadless() {
			return printable.Line(fmt.Sprintf("%s.%s.svc.%s:%d", s.Name, j.record.Source.Namespace, j.record.Domain, s.NewPorts[i].Port))
		}
	}
	clients := resource.ClientService(j.cluster)
	return printable.Line(fmt.Sprintf("%s.%s.svc.%s:%d", clients.Name, clients.Namespace, j.record.Domain, clients.Spec.Ports[0].Port))
}

// chartValue is a value of a chart: a bool, a string, or a []string.
type chartValue struct {
	path  string
	value any
}

// addressValues returns the values that point the application to etcd, if the defaults of its chart look like those of Milvus or APISIX.
func (j *joiner) addressValues() []chartValue {
	var external struct {
		Enabled         *bool
		Endpoints, Host []string
	}
	if json.Unmarshal(j.old.release.Chart.Values["externalEtcd"], &external) != nil {
		return nil
	}
	switch {
	case external.Enabled != nil && external.Endpoints != nil:
		return []chartValue{{"externalEtcd.enabled", true}, {"externalEtcd.endpoints", []string{j.addressAfterJoin()}}}
	case external.Host != nil:
		return j.apisixValues()
	}
	return nil
}

// apisixValues returns the values for the APISIX chart. It returns nil if clients need TLS, or if APISIX cannot read the root
// password from a Secret in its own namespace.
func (j *joiner) apisixValues() []chartValue {
	spec := &j.cluster.Spec
	if spec.TLS != nil && spec.TLS.Client != nil && !spec.TLS.Client.AcceptPlaintext {
		return nil
	}
	host := chartValue{"externalEtcd.host", []string{"http://" + j.addressAfterJoin()}}
	if spec.Auth == nil || !spec.Auth.Enabled {
		return []chartValue{host, {"externalEtcd.user", ""}} // its default is root
	}
	secret := cmp.Or(spec.Auth.RootCredentialsSecretRef, &corev1.LocalObjectReference{}).Name
	if secret == "" || j.cluster.Namespace != j.old.release.Namespace {
		return nil
	}
	return []chartValue{
		host, {"externalEtcd.user", "root"}, {"externalEtcd.existingSecret", secret},
		{"externalEtcd.secretPasswordKey", intent.PasswordKey(spec.Auth.RootPasswordKey)},
	}
}

// asYAML returns values as an indented values file.
func asYAML(values []chartValue) string {
	all := map[string]any{}
	for _, v := range values {
		path := strings.Split(v.path, ".")
		if list, is := v.value.([]string); is {
			_ = unstructured.SetNestedStringSlice(all, list, path...) // fails only for a path below another value
		} else {
			_ = unstructured.SetNestedField(all, v.value, path...)
		}
	}
	text, _ := yaml.Marshal(all) // it has only plain values
	return lineOfText.ReplaceAllString(string(text), "    $0")
}

// upgradeAdvice says how to change a value of the release.
func (j *joiner) upgradeAdvice(v chartValue) string {
	if j.old.release.isStoredElsewhere() {
		return fmt.Sprintf("let Flux apply %s=%v in the values of its HelmRelease", printable.Line(v.path), v.value)
	}
	return `run "` + j.upgradeCommand(v) + `"`
}

// upgradeCommand returns the command that changes only these values of the release.
func (j *joiner) upgradeCommand(values ...chartValue) string {
	command := fmt.Sprintf("helm upgrade %s CHART -n %s --version %s --reuse-values", printable.ShellWord(j.record.Release.Name),
		printable.ShellWord(j.record.Release.Namespace), printable.ShellWord(j.old.release.Chart.Metadata.Version))
	for _, v := range values {
		text := fmt.Sprint(v.value)
		if list, is := v.value.([]string); is {
			text = "{" + strings.Join(list, ",") + "}"
		}
		command += " --set " + printable.ShellWord(v.path+"="+text)
	}
	return command
}
