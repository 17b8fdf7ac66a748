package manager

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
)

// leaderLabel marks the Pod of the elected replica. The metrics Service selects it, because the other replicas
// have no data about clusters.
const leaderLabel = "etcd-operator.cozystack.io/leads"

// labelLeader labels the Pod of this process once it leads. Before that, it removes the label, which the same Pod may
// have from an earlier start of its container.
func labelLeader(mgr ctrl.Manager, o Options) error {
	if o.PodName == "" || !o.LeaderElect {
		return nil
	}
	pod := &corev1.Pod{}
	pod.Namespace = o.PodNamespace
	pod.Name = o.PodName
	return mgr.Add(everyReplica(func(ctx context.Context) error {
		if !setLeaderLabel(ctx, mgr.GetClient(), pod, "null") {
			return nil
		}
		select {
		case <-ctx.Done():
		case <-mgr.Elected():
			setLeaderLabel(ctx, mgr.GetClient(), pod, `"true"`)
		}
		return nil
	}))
}

// everyReplica is a function that the manager runs on every replica, not only on the leader.
type everyReplica func(context.Context) error

// Start calls the function.
func (f everyReplica) Start(ctx context.Context) error { return f(ctx) }

// NeedLeaderElection returns false. Without this method, the manager would run the function only on the leader.
func (everyReplica) NeedLeaderElection() bool { return false }

// setLeaderLabel retries until it has changed the label of the Pod. value is JSON, and null removes the label. It returns false if ctx
// ends first.
func setLeaderLabel(ctx context.Context, c client.Client, pod *corev1.Pod, value string) bool {
	patch := client.RawPatch("application/merge-patch+json", fmt.Appendf(nil, `{"metadata":{"labels":{%q:%s}}}`, leaderLabel, value))
	return wait.PollUntilContextCancel(ctx, time.Second, true, func(ctx context.Context) (bool, error) {
		err := c.Patch(ctx, pod.DeepCopy(), patch)
		if err != nil {
			log.FromContext(ctx).Info("cannot update the leader label of the operator's Pod; retrying. "+
				"Until then, the metrics Service may not select the leading Pod", "error", err.Error())
		}
		return err == nil, nil
	}) == nil
}
