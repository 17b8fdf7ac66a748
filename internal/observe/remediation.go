package observe

import (
	"fmt"
	"hash/fnv"
	"strconv"
	"time"

	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func (s *State) buildRemediations(now time.Time) (attempts []model.Attempt) {
	for _, r := range s.Cluster.Status.Remedies {
		attempts = append(attempts, model.Attempt{
			Step: model.RemediationStep(r.Step), Member: r.Member, At: r.Time.Time, Ago: timeSince(r.Time.Time, now), Times: int(r.Attempts),
			Before: r.Before, After: ptr.Deref(r.After, 0), Outcome: model.Outcome(r.Outcome), LimitsHash: r.LimitsHash, BytesInUse: r.BytesInUse,
		})
	}
	return attempts
}

// hashLimits hashes the members with their resources, quota and volume size. If the hash changes, a failed remediation is worth a retry.
// Names are included, because a new member may have a better node or disk.
func (s *State) hashLimits() string {
	hash := fnv.New32a()
	for _, m := range s.Members {
		spec := &m.Object.Spec
		_, _ = fmt.Fprintln(hash, m.Object.Name, amountsOf(spec.Resources.Requests), amountsOf(spec.Resources.Limits),
			intent.Quota(spec.Options, spec.Storage.Size), spec.Storage.Size.Value())
	}
	return strconv.FormatUint(uint64(hash.Sum32()), 16)
}
