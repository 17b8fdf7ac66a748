package diagnose

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// RetainedData is what a deleted cluster has left. Nothing but a user deletes it.
type RetainedData struct {
	Cluster   string `json:"cluster"`
	Namespace string `json:"namespace"`
	// Created is when the oldest PVC was created.
	Created time.Time `json:"created"`
	Volumes []string  `json:"volumes"`
	// DeleteCommand deletes the PVCs, and the CAs if no other cluster of this name, or its PVCs, may need them.
	DeleteCommand string `json:"deleteCommand"`

	isNameInUse bool
}

// findRetainedData returns the PVCs of deleted clusters, except those that are still in use. known are clusters that exist.
func findRetainedData(
	ctx context.Context, from client.Reader, known []v1alpha2.EtcdCluster, options ...client.ListOption,
) (all []RetainedData, _ error) {
	pvcs, err := remote.RetainedVolumes(ctx, from, options...)
	pvcs = withoutVolumesOf(pvcs, known, nil)
	if err != nil || len(pvcs) == 0 {
		return nil, err
	}
	// A cluster may have been created since known was read.
	clusters, err := remote.ListClusters(ctx, from, (&client.ListOptions{}).ApplyOptions(options).Namespace)
	if err != nil {
		return nil, err
	}
	var members v1alpha2.EtcdMemberList
	if err := from.List(ctx, &members, options...); err != nil {
		return nil, fmt.Errorf("list EtcdMembers: %w", err)
	}
	namesakes := map[client.ObjectKey]int{} // they hand their CAs on to each other
	for i := range clusters {
		namesakes[client.ObjectKeyFromObject(&clusters[i])]++
	}
	for _, v := range storage.GroupByCluster(pvcs) {
		namesakes[client.ObjectKey{Namespace: v.Namespace, Name: v.Cluster}]++
	}
	for _, v := range storage.GroupByCluster(withoutVolumesOf(pvcs, clusters, members.Items)) {
		used, err := usedVolumes(ctx, from, v.Namespace, clusters)
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(clusters, func(c v1alpha2.EtcdCluster) bool { return c.Namespace == v.Namespace && c.Name == v.Cluster })
		mayBeChosen := i >= 0 && !intent.HasBootstrapStarted(&clusters[i])
		if mayBeChosen || slices.ContainsFunc(v.All, func(name string) bool { return slices.Contains(used, name) }) {
			continue
		}
		isLast := namesakes[client.ObjectKey{Namespace: v.Namespace, Name: v.Cluster}] == 1
		all = append(all, RetainedData{
			Cluster: v.Cluster, Namespace: v.Namespace, Created: v.Created.UTC(), Volumes: v.All, DeleteCommand: deleteCommand(v, isLast),
			isNameInUse: i >= 0,
		})
	}
	return all, nil
}

// usedVolumes returns the PVCs of a namespace that a Pod mounts, or that a new cluster has yet to copy.
func usedVolumes(ctx context.Context, from client.Reader, namespace string, clusters []v1alpha2.EtcdCluster) (used []string, _ error) {
	var pods corev1.PodList
	if err := from.List(ctx, &pods, client.InNamespace(namespace)); err != nil {
		return nil, fmt.Errorf("list Pods: %w", err)
	}
	for i := range pods.Items {
		if pod := &pods.Items[i]; pod.DeletionTimestamp == nil && !memberpod.HasEnded(pod) {
			used = append(used, memberpod.PVCsOf(pod)...)
		}
	}
	for i := range clusters {
		c := &clusters[i]
		if source := intent.RestoreOf(c); c.Namespace == namespace && c.Status.ClusterID == "" && source != nil {
			used = append(used, ptr.Deref(source.Volumes, nil)...)
		}
	}
	return used, nil
}

// withoutVolumesOf leaves out the PVCs of these clusters, and of the clusters of these members.
func withoutVolumesOf(
	pvcs []*corev1.PersistentVolumeClaim, clusters []v1alpha2.EtcdCluster, members []v1alpha2.EtcdMember,
) []*corev1.PersistentVolumeClaim {
	inUse := map[string]bool{}
	for i := range clusters {
		inUse[string(clusters[i].UID)] = true
	}
	for i := range members {
		inUse[members[i].Labels[v1alpha2.LabelClusterUID]] = true
	}
	return slices.DeleteFunc(pvcs, func(pvc *corev1.PersistentVolumeClaim) bool { return inUse[pvc.Labels[v1alpha2.LabelClusterUID]] })
}

func deleteCommand(v storage.ClusterVolumes, withCAs bool) string {
	kubectl := "kubectl -n " + v.Namespace
	pvcs := strings.Join(v.All, " ")
	commands := []string{
		fmt.Sprintf("%s annotate --overwrite pvc %s %s=true", kubectl, pvcs, v1alpha2.AnnotationAllowDeletion),
		fmt.Sprintf("%s delete pvc %s", kubectl, pvcs),
	}
	if withCAs {
		commands = append(commands, fmt.Sprintf("%s delete secret -l %s=%s", kubectl, v1alpha2.LabelClusterUID, v.UID))
	}
	return strings.Join(commands, " && ")
}

func (r RetainedData) text(p ui.Page) string {
	advice := "They may have the only copy of its data. " + remote.UndeleteAdvice + ". To delete the data instead, run:"
	if r.isNameInUse {
		advice = "They may have data that the current cluster lacks. To delete it, run:"
	}
	found := fmt.Sprintf("PVCs of a deleted cluster, in use from %s: %s", ui.Time(r.Created), strings.Join(r.Volumes, ", "))
	return fmt.Sprintf("%s (%s)\n", p.Paint(r.Cluster, ui.Bold), r.Namespace) + p.Field("Retained", found, ui.Plain) +
		p.Field("", advice, ui.Plain) + r.DeleteCommand + "\n"
}
