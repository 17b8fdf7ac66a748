package member

import (
	"context"
	"fmt"
	"strings"

	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// isFetching reports whether the Pod is fetching the snapshot now.
func (s *memberState) isFetching() bool {
	return s.isRestoring() && s.ownsPod() && s.pod.DeletionTimestamp.IsZero() &&
		kube.ResultOf(s.pod, memberpod.FetchContainer).State == kube.Running
}

// updateFetchProgress records the progress of the restore that the member starts with. No watch reports progress, so the planner requests
// periodic requeues.
func (r *Reconciler) updateFetchProgress(ctx context.Context, s *memberState) {
	switch {
	case s.isFetching() && !s.mayServe():
		s.fetchProgress = "following the archive until the standby is promoted"
	case s.isFetching():
		s.fetchProgress = r.describeFetch(ctx, s)
	case s.isRestoring() && s.ownsPod() && memberpod.Restores(s.pod) && isEtcdRunning(s.pod):
		s.fetchProgress = "restoring the data from the snapshot and starting etcd"
	}
}

// describeFetch returns a message for users that says how far the fetch of the snapshot is, or that it waits for an upload.
func (r *Reconciler) describeFetch(ctx context.Context, s *memberState) string {
	text := "fetching the snapshot"
	file := s.member.Spec.Restore.Upload
	if r.FetchProgress == nil || s.pod.Status.PodIP == "" {
		return text
	}
	progress, err := r.FetchProgress(ctx, s.pod.Status.PodIP)
	switch {
	case err != nil && file != "": // without a response, it is unknown whether the upload has begun
		return fmt.Sprintf("%s %s, which \"kubectl etcd restore\" sends", text, file)
	case err != nil:
		return text
	case file != "" && (progress.Step == task.StepWaiting || progress.Step == ""):
		return fmt.Sprintf("waiting for the snapshot: send it with \"kubectl etcd restore %s -n %s --from './%s' --apply\"",
			s.member.Spec.ClusterName, s.member.Namespace, strings.ReplaceAll(file, "'", `'\''`))
	case progress.Step == task.StepMerging:
		return observe.FetchProgress(*progress)
	case progress.Bytes == 0:
		return text
	}
	text += fmt.Sprintf(": %d MiB", progress.Bytes>>20)
	if progress.TotalBytes > 0 {
		text += fmt.Sprintf(" of %d MiB", progress.TotalBytes>>20)
	}
	return text
}
