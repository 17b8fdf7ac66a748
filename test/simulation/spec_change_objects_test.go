package simulation

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// normalizedObjects returns a sorted line for each field of each object of the cluster, except historyFields and the ignored pattern:
//
//	Pod MEMBER .spec.containers[].image=etcd:v3.6.16
func (w *world) normalizedObjects(ignored string) (lines []string) {
	all, err := w.objects.current()
	w.must(err)
	var replacements []string
	for _, m := range w.members() {
		replacements = append(replacements, m.Name, "MEMBER")
	}
	names := strings.NewReplacer(replacements...)
	skipped := regexp.MustCompile(strings.TrimSuffix(historyFields+"|"+ignored, "|"))
	for kind, objects := range all {
		for _, o := range objects {
			for _, field := range w.fieldsOf(o) {
				line := names.Replace(kind.Elem().Name() + " " + o.GetName() + " " + field)
				if !skipped.MatchString(line) {
					lines = append(lines, randomValues.ReplaceAllString(line, "X"))
				}
			}
		}
	}
	slices.Sort(lines)
	return lines
}

// randomValues matches UIDs, and the hashes of random keys.
var randomValues = regexp.MustCompile(`0{8}(?:-0{4}){3}-\d{12}|\b[0-9a-f]{20}\b`)

// historyFields matches the fields that depend on the past of a cluster by design.
var historyFields = strings.Join([]string{
	// Set by Kubernetes.
	` \.(status|metadata\.(resourceVersion|generation|creationTimestamp)|spec\.(nodeName|volumeName))\b`,
	// IDs, serial numbers and random keys.
	`/(ordinal|member-id|certificates?|certificate-since|certificate-shown)=`,
	`^Secret .* \.data\.(digest-key|key|sha256)=`,
	// Whether a member has bootstrapped or joined the cluster.
	`\.spec\.(initialCluster|initialAuth|bootstrap|grant)\b|\[(enable-auth|scratch)\]|/safe-to-evict-local-volumes=`,
	`=--(initial-cluster|initial-cluster-state|grant|first-data|watch-join)=`,
	// Whether the members have been compared.
	`\.io/data=`,
	// The last restart request.
	`(\.spec\.|/)start=|^EtcdMember .*/template=`,
	// The node that a restarted member prefers, and the nodes that a replacement avoids.
	`/preferred-node=|\.spec\.avoid\.|^Pod .*\.nodeAffinity\.`,
}, "|")

func (w *world) fieldsOf(o client.Object) []string {
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	w.must(err)
	switch o := o.(type) {
	case *v1alpha2.EtcdCluster, *corev1.Node, *corev1.PersistentVolume, *storagev1.StorageClass:
		return nil
	case *corev1.Secret:
		for key, value := range o.Data {
			content["data"].(map[string]any)[key] = string(value)
		}
	}
	return flatten("", content)
}

func flatten(path string, value any) (fields []string) {
	switch value := value.(type) {
	case map[string]any:
		for name, field := range value {
			fields = append(fields, flatten(path+"."+name, field)...)
		}
	case []any:
		for _, item := range value {
			if object, ok := item.(map[string]any); ok && object["name"] != nil {
				fields = append(fields, flatten(fmt.Sprintf("%s[%s]", path, object["name"]), item)...)
			} else {
				fields = append(fields, flatten(path+"[]", item)...)
			}
		}
	default:
		for _, text := range withoutKeys(fmt.Sprint(value)) {
			fields = append(fields, path+"="+text)
		}
	}
	return fields
}

// withoutKeys reduces PEM to the names and usages of its certificates. Other text stays.
func withoutKeys(text string) (summaries []string) {
	if strings.Contains(text, " KEY-----") {
		return []string{"KEY"}
	}
	bundle, err := pki.ParseBundle([]byte(text))
	if err != nil {
		return []string{text}
	}
	for _, c := range bundle.Certificates() {
		summaries = append(summaries, fmt.Sprint("certificate ", c.IsCA, c.DNSNames, c.IPAddresses, c.ExtKeyUsage))
	}
	return summaries
}
