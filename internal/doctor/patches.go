package doctor

import (
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
)

func (f *suspects) checkPatches(s *Subject) {
	p := s.Cluster.Spec.UpdateStrategy.Patches
	if p == nil {
		return
	}
	if _, err := intent.PatchTimes(s.Cluster, s.Now); err != nil {
		f.addf("no patches are applied: %s", err)
	}
	f.checkCron("updateStrategy.patches.schedule", p.Schedule)
	for _, skipped := range intent.SkippedPatches(s.Cluster) {
		if version, _ := etcdversion.Parse(skipped); version.String() != skipped {
			f.addf("%q in the annotation skip-patches has no effect (write MAJOR.MINOR.PATCH)", skipped)
		}
	}
}

// patchesNote says how scheduled patches bear on an outdated version, to be appended to a finding.
func patchesNote(s *Subject) string {
	p := s.Cluster.Status.Patches
	switch {
	case p == nil:
		return ""
	case p.Failed != "", !p.DeferredUntil.IsZero():
		return "; " + p.Message
	case p.NextRun.After(s.Now):
		return "; the next run of updateStrategy.patches is at " + p.NextRun.UTC().Format("2006-01-02 15:04 MST")
	}
	return ""
}
