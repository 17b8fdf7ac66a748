package doctor

import (
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/recovery"
)

func cleanupDeferred(s *Subject) string {
	deferred := recovery.DeferredCleanups(s.PlannerInput)
	if len(deferred) == 0 {
		return ""
	}
	return "the unused data in " + progress.JoinNames(deferred) + " is not deleted, because a member without an SELinux level " +
		"may crash when another Pod mounts its volume"
}
