package remote

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/kube"
)

// ListedImages returns the administrator's list of images from the operator's Pods. It is empty if the user may not list them.
// It is also empty if they disagree, because a tenant's Pod may imitate the operator.
func ListedImages(ctx context.Context, reader client.Reader) etcdversion.Images {
	var pods corev1.PodList
	if reader.List(ctx, &pods, client.MatchingLabels{"app.kubernetes.io/name": "etcd-operator"}) != nil {
		return nil
	}
	var lists []string
	for i := range pods.Items {
		pod := &pods.Items[i]
		if _, isOwn := variableOf(pod, "OPERATOR_IMAGE"); isOwn && kube.IsReady(pod) { // other operators have the same label
			list, _ := variableOf(pod, "ETCD_IMAGES")
			lists = append(lists, list)
		}
	}
	if len(slices.Compact(lists)) != 1 {
		return nil
	}
	images, _ := etcdversion.ParseImages(lists[0]) // an operator with an invalid list does not start
	return images
}

func variableOf(pod *corev1.Pod, name string) (value string, isSet bool) {
	for _, c := range pod.Spec.Containers {
		if i := slices.IndexFunc(c.Env, func(v corev1.EnvVar) bool { return v.Name == name }); i >= 0 {
			return c.Env[i].Value, true
		}
	}
	return "", false
}
