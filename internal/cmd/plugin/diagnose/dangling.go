package diagnose

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/doctor"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// addMissing adds a report for each cluster that schedules, policies or Secrets name, and that does not exist.
func (l *ReportList) addMissing(ctx context.Context, from client.Reader, clusters []v1alpha2.EtcdCluster, namespace string) {
	var schedules v1alpha2.EtcdSnapshotScheduleList
	var policies v1alpha2.EtcdDefragPolicyList
	var secrets metav1.PartialObjectMetadataList
	secrets.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("SecretList"))
	within := client.InNamespace(namespace)
	for _, err := range []error{
		from.List(ctx, &schedules, within), from.List(ctx, &policies, within),
		from.List(ctx, &secrets, within, client.HasLabels{v1alpha2.LabelClientCertificateOf}),
	} {
		if err != nil && !apierrors.IsForbidden(err) {
			l.Note = strings.TrimPrefix(l.Note+"; cannot look for objects without a cluster: "+remote.ShortError(err), "; ")
			return
		}
	}
	naming := map[client.ObjectKey][]string{}
	add := func(kind string, o metav1.Object, cluster string) {
		if key := (client.ObjectKey{Namespace: o.GetNamespace(), Name: cluster}); cluster != "" {
			naming[key] = append(naming[key], kind+" "+o.GetName())
		}
	}
	for i := range schedules.Items {
		add("EtcdSnapshotSchedule", &schedules.Items[i], schedules.Items[i].Spec.ClusterRef.Name)
	}
	for i := range policies.Items {
		add("EtcdDefragPolicy", &policies.Items[i], policies.Items[i].Spec.ClusterRef.Name)
	}
	for i := range secrets.Items {
		if cluster := intent.RequestedCluster(&secrets.Items[i]); cluster.Namespace == secrets.Items[i].Namespace {
			add("Secret", &secrets.Items[i], cluster.Name)
		}
	}
	for i := range clusters {
		delete(naming, client.ObjectKeyFromObject(&clusters[i]))
	}
	for _, key := range slices.SortedFunc(maps.Keys(naming), func(a, b client.ObjectKey) int { return cmp.Compare(a.String(), b.String()) }) {
		finding := doctor.ExamineMissing(naming[key])
		l.Items = append(l.Items, Report{Name: key.Name, Namespace: key.Namespace, Findings: []doctor.Finding{finding}})
	}
}
