package observe

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/space"
)

const mib = 1 << 20

// The size of a volume is the capacity of its PVC or, while that is unknown, the size that its EtcdMember asks for.
func TestSpaceIsThatOfTheSmallestVolume(t *testing.T) {
	s := stateWithNewVersion()
	s.Cluster.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(900))}
	s.Members[0].Object.Spec.Storage.Size = apiresource.MustParse("2000")
	pvc := &corev1.PersistentVolumeClaim{}
	s.Members = append(s.Members, &Member{Object: s.Members[0].Object, PVC: pvc})
	if got := s.buildSpace(); got != (model.Space{Quota: 900, Volume: 2000}) {
		t.Errorf("got %+v", got)
	}
	pvc.Status.Capacity = corev1.ResourceList{corev1.ResourceStorage: apiresource.MustParse("1000")}
	if got := s.buildSpace(); got != (model.Space{Quota: 900, Volume: 1000}) {
		t.Errorf("got %+v", got)
	}
}

// The operator warns if the database quota leaves too little room on the volume, which has 1 GiB here. Without a quota in the spec, the
// operator chooses at most half of the volume.
func TestQuotaWarningNeedsExplicitQuota(t *testing.T) {
	for name, tc := range map[string]struct {
		quota  *int64
		warned bool
	}{
		"no quota in the spec: no warning":     {nil, false},
		"0, which means etcd's 2 GiB: warning": {new(int64(0)), true},
		"95 % of the volume: warning":          {new(int64(973 * mib)), true},
	} {
		t.Run(name, func(t *testing.T) {
			s := stateWithNewVersion()
			s.Members[0].Object.Spec.Storage.Size = apiresource.MustParse("1Gi")
			s.Cluster.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: tc.quota}
			if got := space.QuotaNearVolumeSize(s.buildSpace()); got.Holds != tc.warned {
				t.Errorf("got %+v", got)
			}
		})
	}
}

// stateWithLargeDatabase is a cluster of one member with a database of 5 GiB, a quota of 8 GiB and a volume of 10 GiB.
// status.template, which records the last settings that worked, has the same settings.
func stateWithLargeDatabase() *State {
	s := healthyState()
	m := s.Members[0]
	m.Probe.Status.DBSize, m.Probe.Status.DBSizeQuota = 5<<30, 8<<30
	for _, spec := range []*v1alpha2.StorageSpec{&s.Cluster.Spec.Storage, &m.Object.Spec.Storage} {
		spec.Size = apiresource.MustParse("10Gi")
	}
	s.Cluster.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(8 << 30))}
	m.Object.Spec.Options = s.Cluster.Spec.Options.DeepCopy()
	given := intent.TemplateOf(m.Object)
	s.Cluster.Status.Template = &given
	return s
}

// Each case describes the quota in the spec. The member runs with a quota of 8 GiB, and by default its database has 5 GiB.
func TestQuotaIsNotLoweredBelowWhatTheDatabaseNeeds(t *testing.T) {
	quota := func(bytes int64) func(*State) {
		return func(s *State) { s.Cluster.Spec.Options.QuotaBackendBytes = &bytes }
	}
	for name, tc := range map[string]struct {
		change  func(*State)
		blocked bool // the new settings are held back: the member needs no restart, and no startup check is due
	}{
		"smaller than the database":          {quota(4 << 30), true},
		"too little above the database":      {quota(5<<30 + 200*mib), true},
		"with enough room":                   {quota(6 << 30), false},
		"not set, which means at most 2 GiB": {func(s *State) { s.Cluster.Spec.Options = nil }, true},
		"larger than before, although the database is full": {func(s *State) {
			s.Members[0].Probe.Status.DBSize = 8 << 30
			quota(8<<30 + mib)(s)
		}, false},
		"unchanged, although the database is full": {func(s *State) {
			s.Members[0].Probe.Status.DBSize = 8 << 30
			s.Cluster.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: apiresource.MustParse("1Gi")}
		}, false},
		"smaller than the database size in status, while the member does not answer": {func(s *State) {
			s.Members[0].Probe = ProbeResult{Err: errNotRunning}
			s.Members[0].Pod.Spec.Containers = []corev1.Container{{Name: "etcd", Args: []string{"--", "etcd", "--quota-backend-bytes=8589934592"}}}
			s.Cluster.Status.DBSize = apiresource.NewQuantity(5<<30, apiresource.BinarySI)
			quota(4 << 30)(s)
		}, true},
		"too small, but no earlier settings are recorded": {func(s *State) {
			quota(4 << 30)(s)
			s.Cluster.Status.Template = nil
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := stateWithLargeDatabase()
			tc.change(s)
			s.recordStartupCheck(v1alpha2.RehearsalPassed)
			c := BuildCluster(s, noon)
			if got := c.StartupCheck.Obstacle; got.Holds != tc.blocked || got.Holds && got.Reason != v1alpha2.ReasonQuotaBelowDatabase {
				t.Fatalf("obstacle: %+v", got)
			}
			if pending := c.Members[0].RestartChanges; (pending == "") != tc.blocked || tc.blocked && c.StartupCheck.Required {
				t.Errorf("it needs a restart for %q; startup check due: %t", pending, c.StartupCheck.Required)
			}
		})
	}
}

// The spec sets no quota, so a restart gives the member 2 GiB on its volume of 10 GiB. It still runs with 512 MiB, of which 500 are used.
func TestMemberRestartsForALargerQuotaWhenItsDatabaseIsNearlyFull(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*Member)
		want   bool
	}{
		"the database has nearly reached the quota": {func(*Member) {}, true},
		"not while the database has room":           {func(m *Member) { m.Probe.Status.DBSize = 100 * mib }, false},
		"not if the quota is already 2 GiB":         {func(m *Member) { m.Probe.Status.DBSizeQuota = 2 << 30 }, false},
		"not if the member restarts anyway":         {func(m *Member) { m.Object.Spec.Start = 1 }, false}, // asks for a new Pod
		"not before the volume has grown": {func(m *Member) {
			m.PVC.Status.Phase = corev1.ClaimBound
			m.PVC.Status.Capacity = corev1.ResourceList{corev1.ResourceStorage: apiresource.MustParse("1Gi")}
		}, false},
		"etcd 3.5 does not report the quota, but its Pod shows it": {func(m *Member) {
			m.Probe.Status.DBSizeQuota = 0
			m.Pod.Spec.Containers = []corev1.Container{{Name: "etcd", Args: []string{"--", "etcd", "--quota-backend-bytes=536870912"}}}
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := stateWithLargeDatabase()
			m := s.Members[0]
			s.Cluster.Spec.Options, m.Object.Spec.Options = nil, nil
			m.Probe.Status.DBSize, m.Probe.Status.DBSizeQuota = 500*mib, 512*mib
			tc.change(m)
			if pending := BuildCluster(s, noon).Members[0].RestartChanges; strings.Contains(pending, "quota") != tc.want {
				t.Errorf("it needs a restart for %q", pending)
			}
		})
	}
}

func TestMemoryLimitWithAWrongUnitReachesNoMember(t *testing.T) {
	for limit, allowed := range map[string]bool{"512m": false, "512": false, "512M": true, "0": true} {
		s := &State{Cluster: &v1alpha2.EtcdCluster{Status: v1alpha2.EtcdClusterStatus{Template: &v1alpha2.MemberTemplate{}}}}
		s.Cluster.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: apiresource.MustParse(limit)}
		if specRollout(s).isTemplateAllowed() != allowed {
			t.Errorf("%s: got the obstacle %+v", limit, specRollout(s).templateObstacle())
		}
	}
}
