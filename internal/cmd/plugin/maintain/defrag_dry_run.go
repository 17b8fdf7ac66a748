package maintain

import (
	"cmp"
	"errors"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
)

// reportDryRun prints the result of a dry run. defrag is nil without an operator.
func (m *defragOptions) reportDryRun(kube client.Client, o *remote.Observation, defrag *v1alpha2.EtcdDefrag) error {
	members := cmp.Or(m.Pod, strings.Join(o.MemberNames(), ", "))
	if defrag == nil {
		return m.PrintDryRun("defragment %s", members)
	}
	defrag.Spec.TTLSecondsAfterFinished = nil // a GitOps tool would recreate the expired object, and so defragment again
	return errors.Join(m.PrintManifest(kube, defrag), m.PrintDryRun("defragment %s", members))
}
