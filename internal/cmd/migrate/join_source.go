package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// The kinds of a joinSource.
const (
	kindStatefulSet = "statefulset"
	kindPods        = "pods"
	kindCluster     = "etcdcluster"
	kindMachines    = "machines" // members outside Kubernetes, given by their endpoints
)

// sourceKinds maps the spellings that kubectl accepts to a kind.
var sourceKinds = map[string]string{
	kindStatefulSet: kindStatefulSet, "statefulsets": kindStatefulSet, "statefulset.apps": kindStatefulSet, "sts": kindStatefulSet,
	kindPods: kindPods, "pod": kindPods, kindCluster: kindCluster, "etcdclusters": kindCluster, "etcd": kindCluster,
}

// joinSource is the parsed SOURCE argument: the workload or the machines that run the old members.
type joinSource struct {
	Kind      string `json:"kind"`
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name"` // a selector for kindPods, and endpoints for kindMachines
}

func (s joinSource) String() string {
	if s.Kind == kindMachines {
		return s.Name
	}
	return s.Namespace + "/" + s.Kind + "/" + s.Name
}

// shellArg returns the source as an argument for a shell.
func (s joinSource) shellArg() string { return printable.ShellWord(s.String()) }

// oldMember is an old member, with its Pod, if it has one.
type oldMember struct {
	Name     string `json:"name"`
	PeerURL  string `json:"peerURL"`
	Pod      string `json:"pod,omitempty"`
	Hostname string `json:"hostname,omitempty"`
}

func (m oldMember) is(status v1alpha2.OutsideMember) bool {
	return slices.Contains(strings.Split(status.PeerURL, ","), m.PeerURL)
}

func (j *joiner) parseSource(args []string) (joinSource, error) {
	const forms = "NAMESPACE/statefulset/NAME, NAMESPACE/pods/LABEL=VALUE, NAMESPACE/etcdcluster/NAME, or endpoints with their ports"
	text := strings.Join(args, " ")
	if parts := strings.SplitN(text, "/", 3); len(args) == 1 && len(parts) == 3 && !slices.Contains(parts, "") {
		if kind := sourceKinds[strings.ToLower(parts[1])]; kind != "" {
			return joinSource{Kind: kind, Namespace: parts[0], Name: parts[2]}, nil
		}
	}
	endpoints := j.access.urls(args)
	if len(endpoints) == 0 || slices.ContainsFunc(endpoints, func(e string) bool { _, port := splitURL(e); return port == 0 }) {
		return joinSource{}, fmt.Errorf("%q is not a valid source: use %s", text, forms)
	}
	return joinSource{Kind: kindMachines, Name: strings.Join(endpoints, ",")}, nil
}

// workload is the old etcd as Kubernetes sees it. It is empty for machines.
type workload struct {
	set     *appsv1.StatefulSet   // for kindStatefulSet
	cluster *v1alpha2.EtcdCluster // for kindCluster
	pods    []corev1.Pod          // in the order in which they stop
}

func (w workload) has(pod *corev1.Pod) bool {
	return slices.ContainsFunc(w.pods, func(old corev1.Pod) bool { return old.Name == pod.Name })
}

func (j *joiner) readWorkload(ctx context.Context) (w workload, err error) {
	source, selector := j.record.Source, labels.Everything()
	switch source.Kind {
	case kindMachines:
		return w, nil
	case kindStatefulSet:
		w.set = &appsv1.StatefulSet{}
		err = j.api.Get(ctx, client.ObjectKey{Namespace: source.Namespace, Name: source.Name}, w.set) // with its managed fields
	case kindCluster:
		w.cluster = &v1alpha2.EtcdCluster{}
		err = j.api.get(ctx, source.Namespace, source.Name, w.cluster)
		selector = labels.SelectorFromSet(identity.MemberPodLabels(w.cluster.UID))
	case kindPods:
		selector, err = labels.Parse(source.Name)
	}
	var pods corev1.PodList
	if err == nil {
		err = j.api.List(ctx, &pods, client.InNamespace(source.Namespace), client.MatchingLabelsSelector{Selector: selector})
	}
	if err != nil {
		return workload{}, fmt.Errorf("read %s: %w", source, err)
	}
	w.pods = slices.DeleteFunc(pods.Items, func(pod corev1.Pod) bool {
		hasOtherOwner := w.set != nil && !metav1.IsControlledBy(&pod, w.set)
		return isTerminated(&pod) || j.isNewPod(&pod) || hasOtherOwner
	})
	slices.SortFunc(w.pods, func(a, b corev1.Pod) int { // a StatefulSet stops its highest ordinal first
		return cmp.Or(cmp.Compare(len(b.Name), len(a.Name)), cmp.Compare(b.Name, a.Name))
	})
	return w, nil
}

func isTerminated(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
}

func (j *joiner) isNewPod(pod *corev1.Pod) bool {
	return j.cluster.UID != "" && pod.Labels[v1alpha2.LabelClusterUID] == string(j.cluster.UID)
}

// isStopped reports whether the old member with this index is stopping or gone. A machine counts as stopped when it is unhealthy.
func (j *joiner) isStopped(ctx context.Context, index int) (bool, error) {
	source, m := j.record.Source, j.record.Members[index]
	switch source.Kind {
	case kindMachines:
		return !j.statusOf(m).Healthy, nil
	case kindStatefulSet:
		set := &appsv1.StatefulSet{}
		if err := j.api.get(ctx, source.Namespace, source.Name, set); !apierrors.IsNotFound(err) {
			return ptr.Deref(set.Spec.Replicas, 1) <= j.replicasWithout(index), err
		}
	}
	pod := &corev1.Pod{}
	err := j.api.get(ctx, source.Namespace, m.Pod, pod)
	return apierrors.IsNotFound(err) || pod.DeletionTimestamp != nil, client.IgnoreNotFound(err)
}

func (j *joiner) replicasWithout(index int) int32 { return int32(len(j.record.Members) - 1 - index) }

// stop stops the old member with this index permanently. Its volume stays.
func (j *joiner) stop(ctx context.Context, index int) error {
	source, m := j.record.Source, j.record.Members[index]
	fmt.Fprintf(j.Out, "     stopping %s\n", m.Pod)
	if source.Kind == kindStatefulSet {
		return j.shrink(ctx, j.replicasWithout(index))
	}
	return client.IgnoreNotFound(j.api.Delete(ctx, &corev1.Pod{ObjectMeta: named(source.Namespace, m.Pod)}))
}

var errScaledUp = errors.New("the old StatefulSet was scaled up again, for example by a Helm upgrade")

// shrink scales the StatefulSet down by exactly one. If it was scaled up, stopped members may be voters again, and stopping several
// at once could lose the quorum.
func (j *joiner) shrink(ctx context.Context, replicas int32) error {
	var refusal error
	set := &appsv1.StatefulSet{ObjectMeta: named(j.record.Source.Namespace, j.record.Source.Name)}
	err := patchObject(ctx, j.api, set, func(o *appsv1.StatefulSet) {
		switch current := ptr.Deref(o.Spec.Replicas, 1); {
		case current <= replicas:
		case intent.HasJoined(j.cluster):
			refusal = j.runningAgainError(current)
		case current > replicas+1:
			refusal = errScaledUp
		default:
			o.Spec.Replicas = &replicas
		}
	})
	return cmp.Or(err, refusal)
}

// sourceReconcileStep returns the step that disables or enables reconciliation of the old EtcdCluster. Only one of the two EtcdClusters may
// manage the membership.
func (j *joiner) sourceReconcileStep(description string, disabled bool) []step {
	source := j.record.Source
	if source.Kind != kindCluster {
		return nil
	}
	return []step{{description, func(ctx context.Context) error {
		return j.setReconcileDisabled(ctx, &v1alpha2.EtcdCluster{ObjectMeta: named(source.Namespace, source.Name)}, disabled)
	}}}
}

func (j *joiner) setReconcileDisabled(ctx context.Context, c *v1alpha2.EtcdCluster, disabled bool) error {
	return patchObject(ctx, j.api, c, func(o *v1alpha2.EtcdCluster) {
		delete(o.Annotations, v1alpha2.AnnotationReconcile)
		if disabled {
			metav1.SetMetaDataAnnotation(&o.ObjectMeta, v1alpha2.AnnotationReconcile, v1alpha2.ReconcileDisabled)
		}
	})
}
