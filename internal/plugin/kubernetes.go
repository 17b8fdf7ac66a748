package plugin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan"
)

// newScheme returns a scheme with the kinds that the plugin reads.
func newScheme() (*runtime.Scheme, error) {
	scheme := runtime.NewScheme()
	err := errors.Join(corev1.AddToScheme(scheme), policyv1.AddToScheme(scheme), storagev1.AddToScheme(scheme),
		coordinationv1.AddToScheme(scheme), eventsv1.AddToScheme(scheme), v1alpha2.AddToScheme(scheme))
	if err != nil {
		return nil, fmt.Errorf("register types: %w", err)
	}
	return scheme, nil
}

// newMapper returns a fixed mapping from the kinds that the plugin uses to their resources, so that it needs no discovery requests.
func newMapper() meta.RESTMapper {
	mapper := meta.NewDefaultRESTMapper(nil)
	for _, kind := range []schema.GroupVersionKind{
		v1alpha2.GroupVersion.WithKind("EtcdCluster"), v1alpha2.GroupVersion.WithKind("EtcdMember"),
		v1alpha2.GroupVersion.WithKind("EtcdSnapshot"), v1alpha2.GroupVersion.WithKind("EtcdSnapshotSchedule"),
		corev1.SchemeGroupVersion.WithKind("Pod"), corev1.SchemeGroupVersion.WithKind("Service"),
		corev1.SchemeGroupVersion.WithKind("ConfigMap"), corev1.SchemeGroupVersion.WithKind("Secret"),
		corev1.SchemeGroupVersion.WithKind("PersistentVolumeClaim"), policyv1.SchemeGroupVersion.WithKind("PodDisruptionBudget"),
		coordinationv1.SchemeGroupVersion.WithKind("Lease"), corev1.SchemeGroupVersion.WithKind("ResourceQuota"),
		corev1.SchemeGroupVersion.WithKind("LimitRange"), eventsv1.SchemeGroupVersion.WithKind("Event"),
		v1alpha2.GroupVersion.WithKind("EtcdDefrag"), v1alpha2.GroupVersion.WithKind("EtcdDefragPolicy"),
	} {
		mapper.Add(kind, meta.RESTScopeNamespace)
	}
	mapper.Add(storagev1.SchemeGroupVersion.WithKind("StorageClass"), meta.RESTScopeRoot)
	mapper.Add(corev1.SchemeGroupVersion.WithKind("Node"), meta.RESTScopeRoot)
	return mapper
}

// connectToKubernetes creates a client of the Kubernetes API, and a Forwarder to its Pods.
func connectToKubernetes(config *rest.Config) (client.Client, *Forwarder, error) {
	scheme, err := newScheme()
	if err != nil {
		return nil, nil, err
	}
	reader, err := client.New(config, client.Options{Scheme: scheme, Mapper: newMapper()})
	if err != nil {
		return nil, nil, fmt.Errorf("create client: %w", err)
	}
	forwarder, err := ForwarderFor(config)
	return reader, forwarder, err
}

// ForwarderFor creates a Forwarder to the Pods of a Kubernetes cluster.
func ForwarderFor(config *rest.Config) (*Forwarder, error) {
	pods, err := podClient(config)
	if err != nil {
		return nil, err
	}
	return NewForwarder(config, pods), nil
}

var clusterResources = []string{"etcd", "etcdcluster", "etcdclusters", "etcdclusters." + v1alpha2.GroupVersion.Group}

// clusterName parses NAME, etcd/NAME and etcdcluster/NAME.
func clusterName(arg string) (string, error) {
	resource, name, typed := strings.Cut(arg, "/")
	if !typed {
		return arg, nil
	}
	if !slices.Contains(clusterResources, strings.ToLower(resource)) {
		return "", fmt.Errorf("%q is not an EtcdCluster: use the name of a cluster, as NAME or etcd/NAME", arg)
	}
	return name, nil
}

// listClusters lists the EtcdClusters of a namespace, or of all namespaces if it is empty.
func listClusters(ctx context.Context, from client.Reader, namespace string) ([]v1alpha2.EtcdCluster, error) {
	var list v1alpha2.EtcdClusterList
	err := from.List(ctx, &list, client.InNamespace(namespace))
	switch {
	case apierrors.IsNotFound(err) || meta.IsNoMatchError(err):
		return nil, errors.New("this Kubernetes cluster does not know the kind EtcdCluster: install the operator with " +
			"\"helm install etcd-operator charts/etcd-operator\" or \"kubectl apply -f dist/install.yaml\" of " +
			"https://github.com/cozystack/etcd-operator")
	case err != nil:
		return nil, fmt.Errorf("list EtcdClusters: %w", err)
	}
	return list.Items, nil
}

// clusterNotFound returns the error for a cluster that does not exist. To help with a typo, it names the clusters that do.
func clusterNotFound(ctx context.Context, from client.Reader, key types.NamespacedName) error {
	var member v1alpha2.EtcdMember
	if err := from.Get(ctx, key, &member); err == nil {
		return fmt.Errorf("%s is a member: use the name of its cluster, %s", key.Name, member.Spec.ClusterName)
	}
	all, err := listClusters(ctx, from, key.Namespace)
	switch {
	case apierrors.IsForbidden(err): // the user may not list the other clusters
		return fmt.Errorf("there is no EtcdCluster %q in namespace %q", key.Name, key.Namespace)
	case err != nil:
		return err
	}
	if len(all) == 0 {
		return fmt.Errorf("no EtcdCluster %q in namespace %q, which has none: use -n for another namespace; \"kubectl get etcd -A\" lists all",
			key.Name, key.Namespace)
	}
	names := make([]string, len(all))
	for i := range all {
		names[i] = all[i].Name
	}
	return fmt.Errorf("no EtcdCluster %q in namespace %q, which has: %s", key.Name, key.Namespace, strings.Join(names, ", "))
}

// lenientReader lets users observe a cluster without the right to read its Services, PodDisruptionBudget or PersistentVolumeClaims. It
// makes up the claims from the status of the EtcdMembers. It reports the other objects as not found, and assumeCorrect later marks them
// as correct.
type lenientReader struct {
	client.Reader
	unreadable []string // kinds that the user may not read
}

// Get implements client.Reader.
func (r *lenientReader) Get(ctx context.Context, key client.ObjectKey, into client.Object, opts ...client.GetOption) error {
	err := r.Reader.Get(ctx, key, into, opts...)
	kind := ""
	switch into.(type) {
	case *corev1.Service:
		kind = "Service"
	case *policyv1.PodDisruptionBudget:
		kind = "PodDisruptionBudget"
	}
	if kind == "" || !apierrors.IsForbidden(err) {
		return err
	}
	r.noteUnreadable(kind)
	return apierrors.NewNotFound(schema.GroupResource{}, key.Name)
}

// List implements client.Reader.
func (r *lenientReader) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	err := r.Reader.List(ctx, into, opts...)
	claims, ok := into.(*corev1.PersistentVolumeClaimList)
	if !ok || !apierrors.IsForbidden(err) {
		return err
	}
	r.noteUnreadable("PersistentVolumeClaim")
	var members v1alpha2.EtcdMemberList
	if err := r.Reader.List(ctx, &members, opts...); err != nil {
		return err
	}
	for i := range members.Items {
		if m := &members.Items[i]; m.Status.PVCName != "" {
			claim := corev1.PersistentVolumeClaim{}
			claim.Name, claim.Namespace, claim.Labels = m.Status.PVCName, m.Namespace, m.Labels
			claim.OwnerReferences = m.OwnerReferences
			claim.UID = types.UID(m.Status.VolumeUID)
			claims.Items = append(claims.Items, claim)
		}
	}
	return nil
}

func (r *lenientReader) noteUnreadable(kind string) {
	if !slices.Contains(r.unreadable, kind) {
		r.unreadable = append(r.unreadable, kind)
	}
}

// assumeCorrect marks the objects that could not be read as existing and correct.
func (o *observation) assumeCorrect(seen *plan.Cluster) {
	if slices.Contains(o.unreadable, "PersistentVolumeClaim") {
		seen.WrongOwners = nil
	}
	for i := range seen.Objects {
		object := &seen.Objects[i]
		kind := "Service"
		if object.Kind == plan.DisruptionBudget {
			kind = "PodDisruptionBudget"
		}
		if slices.Contains(o.unreadable, kind) && !object.Exists {
			object.Exists, object.Current = true, true
		}
	}
}
