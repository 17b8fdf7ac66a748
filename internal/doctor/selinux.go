package doctor

import "github.com/cozystack/etcd-operator/internal/plan/progress"

func cleanupDeferred(s *Subject) string {
	deferred := s.PlannerInput.DeferredCleanups()
	if len(deferred) == 0 {
		return ""
	}
	return "the unused data in " + progress.JoinNames(deferred) + " is not deleted, because a member without an SELinux level " +
		"may crash when another Pod mounts its volume"
}
