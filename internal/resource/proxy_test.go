package resource_test

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// An agent is a container that transfers a snapshot: in the Job that saves it, or as the init container of a member that restores it.
func TestAgentsReachTheStoreThroughTheProxyOfTheOperator(t *testing.T) {
	proxy := resource.ProxyVariables(func(name string) string {
		return map[string]string{"HTTPS_PROXY": "http://proxy:3128", "no_proxy": ".svc"}[name]
	})
	want := []corev1.EnvVar{{Name: "HTTPS_PROXY", Value: "http://proxy:3128"}, {Name: "no_proxy", Value: ".svc"}}
	hasProxy := func(c corev1.Container) bool {
		return !slices.ContainsFunc(want, func(e corev1.EnvVar) bool { return !slices.Contains(c.Env, e) })
	}
	save := agentJob(t, storedInS3(), resource.AgentIntent{Kind: task.Save, Number: 1, Proxy: proxy}).Spec.Template.Spec
	m := restoredMember(plainCluster(), v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Bucket: "backups", Key: "db"}})
	member := resource.Pod(m, resource.PodIntent{MayFormCluster: true, Proxy: proxy}).Spec
	if !hasProxy(save.Containers[0]) || !hasProxy(member.InitContainers[0]) {
		t.Errorf("the agents have %v and %v", save.Containers[0].Env, member.InitContainers[0].Env)
	}
	if hasProxy(member.Containers[0]) {
		t.Error("etcd has the proxy too")
	}
}
