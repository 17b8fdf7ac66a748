package observe

import (
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// The spec asks for a new version and new options. The target is the settings that members get now; the planner's route says whether the
// version has to wait. "Checked" refers to the startup check, which tries new settings in a separate Pod.
func TestTargetWhileVersionWaits(t *testing.T) {
	options := &v1alpha2.EtcdOptions{MaxTxnOps: new(int32(3))}
	for _, tc := range []struct {
		name      string
		route     model.RolloutTarget
		change    func(*v1alpha2.EtcdMember)
		unchecked bool   // the startup check has not passed
		version   string // of the target
		options   bool   // whether the target has the other changes of the spec
	}{
		// The member runs 3.6.14, and the spec asks for 3.6.16.
		{"the version does not have to wait", model.RolloutTarget{}, nil, false, "3.6.16", true},
		{"only the version has to wait", model.RolloutTarget{Settings: model.TargetSpecWithoutVersion}, nil, false, "3.6.14", true},
		{"members need another patch first", model.RolloutTarget{Settings: model.TargetSpecWithoutVersion, First: "3.6.15"}, nil, false, "3.6.15",
			true},
		{"the version waits, and the options are not checked", model.RolloutTarget{Settings: model.TargetSpecWithoutVersion}, nil, true, "3.6.14",
			false},
		// If the wait is short, the options wait too, so that members restart only once. A change that a member already has goes on.
		{"the version changes soon", model.RolloutTarget{Settings: model.TargetCurrent}, nil, false, "3.6.14", false},
		{"the version changes soon, and a member has the new options", model.RolloutTarget{Settings: model.TargetCurrent},
			func(m *v1alpha2.EtcdMember) {
				m.Spec.Options = options
			}, false, "3.6.14", true},
		{"the settings are rolled back", model.RolloutTarget{Settings: model.TargetLastCommon}, nil, false, "3.6.14", false},
		// Without a way back, members keep the settings of the newest member while those of the spec have to wait.
		{"no rollback is possible, and the options are not checked", model.RolloutTarget{CannotRollBack: true}, func(m *v1alpha2.EtcdMember) {
			m.Spec.Version = "3.6.16"
		}, true, "3.6.16", false},
		{"no rollback is possible, and a member is newer than the spec", model.RolloutTarget{
			CannotRollBack: true, Settings: model.TargetSpecWithoutVersion,
		}, func(m *v1alpha2.EtcdMember) { m.Spec.Version = "3.7.3" }, false, "3.7.3", true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := stateWithNewVersion()
			choice := model.RolloutChoice{Version: tc.route}
			s.Cluster.Spec.Options = options
			if tc.change != nil {
				tc.change(s.Members[0].Object)
			}
			if !tc.unchecked {
				s.Cluster.Status.Rollout = &v1alpha2.RolloutStatus{Rehearsal: &v1alpha2.RehearsalStatus{
					Template: intent.StartupCheckHash(s.Rollout(choice).Requested()), Result: v1alpha2.RehearsalPassed,
				}}
			}
			if got := s.Rollout(choice).Target().Spec; got.Version != tc.version || (got.Options != nil) != tc.options {
				t.Errorf("the target has version %s and options %+v", got.Version, got.Options)
			}
		})
	}
}

// If the startup check fails or takes long, members get the settings that it does not cover. Until then these settings wait for the check,
// so that members restart only once. Here the spec changes version, options and resources, which the check covers, and the placement.
func TestSettingsThatTheStartupCheckDoesNotCoverGoAheadIfItIsDelayed(t *testing.T) {
	var choice model.RolloutChoice
	spread := []corev1.TopologySpreadConstraint{{TopologyKey: "zone"}}
	for _, tc := range []struct {
		name   string
		change func(*State)
		want   bool // whether the target has the placement of the spec
	}{
		{"the check has not begun", func(*State) {}, false},
		{"the check takes long", func(*State) { choice.SkipsStartupCheck = true }, true},
		{"a member already has the new placement", func(s *State) {
			s.Members[0].Object.Spec.TopologySpreadConstraints = spread
		}, true},
		{"the timers conflict with those of a member", func(s *State) {
			choice.SkipsStartupCheck = true // BuildCluster sets this whenever an obstacle blocks the check
			s.Cluster.Spec.Options.ElectionTimeoutMilliseconds = new(int32(6000))
			s.Cluster.Status.Rollout = &v1alpha2.RolloutStatus{Rehearsal: &v1alpha2.RehearsalStatus{
				Template: intent.StartupCheckHash(s.Rollout(choice).Requested()), Result: v1alpha2.RehearsalPassed,
			}}
		}, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := stateWithNewVersion()
			s.Cluster.Spec.Options = &v1alpha2.EtcdOptions{MaxTxnOps: new(int32(3))}
			s.Cluster.Spec.TopologySpreadConstraints = spread
			s.Cluster.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: apiresource.MustParse("1Gi")}
			choice = model.RolloutChoice{}
			tc.change(s)
			got := s.Rollout(choice).Target().Spec
			if got.Version != "3.6.14" || got.Options != nil || got.Resources.Limits != nil {
				t.Errorf("the target has version %s, options %+v and resources %+v", got.Version, got.Options, got.Resources)
			}
			if (got.TopologySpreadConstraints != nil) != tc.want {
				t.Errorf("the target has the constraints %+v", got.TopologySpreadConstraints)
			}
		})
	}
}

func TestUpgradeSnapshotReportsTheMessageOfItsReadyCondition(t *testing.T) {
	s := stateWithNewVersion()
	o := resource.UpgradeSnapshot(s.Cluster, v1alpha2.EtcdSnapshotSpec{}, metav1.NewTime(noon))
	o.CreationTimestamp = metav1.NewTime(noon.Add(-time.Minute))
	o.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionReady, Message: "no node takes its Pod"}}
	s.snapshots = []*v1alpha2.EtcdSnapshot{o}
	if got := s.buildUpgradeSnapshot(noon); got.Taking != o.Name || got.TakingFor != time.Minute || got.Progress != "no node takes its Pod" {
		t.Errorf("%+v", got)
	}
	o.Status.Phase, o.Status.CompletedAt = v1alpha2.SnapshotFailed, &metav1.Time{Time: noon}
	want := "EtcdSnapshot " + o.Name + " failed: no node takes its Pod; the operator tries again after 10m0s"
	if got := s.buildUpgradeSnapshot(noon).Failed; got != want {
		t.Error(got)
	}
}

// The spec asks for a new version, which has to wait, and for larger volumes. The size goes ahead only if the existing volumes can be
// expanded, and if it cannot be the cause of a failed rollout. Otherwise the target keeps the former size, which is unset here.
func TestVolumesGrowWhileOtherChangesWait(t *testing.T) {
	var choice model.RolloutChoice
	for _, tc := range []struct {
		name   string
		change func(*State)
		grows  bool
	}{
		{"the version changes soon", func(*State) { choice.Version.Settings = model.TargetCurrent }, true},
		{"etcd refuses the options", func(s *State) { s.recordStartupCheck(v1alpha2.RehearsalFailed) }, true},
		{"a member failed to start with the new settings", func(s *State) {
			s.Cluster.Status.Rollout = &v1alpha2.RolloutStatus{Failed: &v1alpha2.FailedRollout{
				Template: intent.TemplateHash(intent.Template(s.Cluster)),
			}}
		}, false},
		{"volumes that cannot grow", func(s *State) { s.classes = map[string]class{"fast": classNotExpandable} }, false},
		{"another StorageClass", func(s *State) { s.Cluster.Spec.Storage.StorageClassName = new("other") }, false},
		{"data in memory", func(s *State) {
			s.Cluster.Spec.Storage.Medium, s.Cluster.Status.Template.Storage.Medium = v1alpha2.StorageMediumMemory, v1alpha2.StorageMediumMemory
		}, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := stateWithNewVersion()
			s.Members[0].PVC = &corev1.PersistentVolumeClaim{
				Spec: corev1.PersistentVolumeClaimSpec{StorageClassName: new("fast")},
				Status: corev1.PersistentVolumeClaimStatus{
					Phase: corev1.ClaimBound, Capacity: corev1.ResourceList{corev1.ResourceStorage: apiresource.MustParse("1Gi")},
				},
			}
			s.classes = map[string]class{"fast": classExpands}
			s.Cluster.Spec.Storage.Size = apiresource.MustParse("8Gi")
			choice = model.RolloutChoice{}
			tc.change(s)
			if got := s.Rollout(choice).Target().Spec; got.Version != "3.6.14" || got.Storage.Size.IsZero() == tc.grows {
				t.Errorf("the target has version %s and a volume of %s", got.Version, &got.Storage.Size)
			}
		})
	}
}

// A member fails with VersionRefused although it has the last settings that all members ran well with (the recorded template). Then a newer
// etcd must have written to its data. Only a failure of the current Pod counts.
func TestMemberThatRefusesItsDataShowsThatNewerEtcdWroteIt(t *testing.T) {
	refused := v1alpha2.MemberFailure{Reason: v1alpha2.FailureVersionRefused, Times: 1}
	for _, tc := range []struct {
		name   string
		change func(*Member)
		want   bool
	}{
		{"the member has the recorded template", func(*Member) {}, true},
		{"another failure", func(m *Member) { m.Object.Status.Failure.Reason = v1alpha2.FailureCrashing }, false},
		{"the member has another template", func(m *Member) { m.Object.Spec.Version = "3.7.3" }, false},
		{"an earlier Pod failed", func(m *Member) { m.Object.Status.Failure.RestartCount = -1 }, false}, // -1 marks such a failure
		{"the status still describes the previous Pod", func(m *Member) { m.Pod.UID = "next" }, false},
		{"its Pod is about to be replaced", func(m *Member) { m.Object.Spec.Start++ }, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := stateWithNewVersion()
			m := s.Members[0]
			m.Pod = &corev1.Pod{UID: "pod"}
			m.Object.Status.PodUID, m.Object.Status.Failure = "pod", refused.DeepCopy()
			tc.change(m)
			if got := s.needsNewerEtcd(); got != tc.want {
				t.Errorf("got %t", got)
			}
		})
	}
}

func TestRecordedClusterVersionCountsWithoutAnswers(t *testing.T) {
	s := stateWithNewVersion()
	s.Cluster.Status.ClusterVersion = "3.7"
	if got := s.buildVersions(noon).Cluster; got != "3.7" {
		t.Errorf("the version of the cluster is %q", got)
	}
	s.clusterVersion = "3.6.0" // as the members report it
	if got := s.buildVersions(noon).Cluster; got != "3.6.0" {
		t.Errorf("the version of the cluster is %q, but its members report another one", got)
	}
}

func TestUpgradeSnapshotUsesDestinationOfLastCompleteOne(t *testing.T) {
	s := healthyState()
	for pvcName, phase := range map[string]v1alpha2.SnapshotPhase{"": v1alpha2.SnapshotFailed, "backups": v1alpha2.SnapshotComplete} {
		o := &v1alpha2.EtcdSnapshot{Status: v1alpha2.EtcdSnapshotStatus{Phase: phase}}
		o.Spec.Destination.PVC = &v1alpha2.PVCLocation{ClaimName: pvcName}
		s.snapshots = append(s.snapshots, o)
	}
	for range 2 {
		if got := s.UpgradeSnapshot(noon).Spec.Destination.PVC.ClaimName; got != "backups" {
			t.Errorf("the destination is %q", got)
		}
		slices.Reverse(s.snapshots)
	}
}

// Before the minor version changes, only a snapshot from which this cluster could be restored counts. The case without a name has no flaw.
func TestOnlyRestorableSnapshotAllowsUpgrade(t *testing.T) {
	for flaw, change := range map[string]func(*v1alpha2.EtcdSnapshotStatus){
		"":                             func(*v1alpha2.EtcdSnapshotStatus) {},
		"of an earlier cluster":        func(s *v1alpha2.EtcdSnapshotStatus) { s.Artifact.ClusterID = "c0" },
		"that failed its verification": func(s *v1alpha2.EtcdSnapshotStatus) { s.Conditions[0].Status = metav1.ConditionFalse },
	} {
		o := &v1alpha2.EtcdSnapshot{Name: "now", Status: v1alpha2.EtcdSnapshotStatus{
			Phase: v1alpha2.SnapshotComplete, CompletedAt: &metav1.Time{Time: noon}, Artifact: &v1alpha2.SnapshotArtifact{ClusterID: "c1"},
			Conditions: []metav1.Condition{{Type: v1alpha2.ConditionVerified, Status: metav1.ConditionTrue}},
		}}
		change(&o.Status)
		s := &State{Cluster: &v1alpha2.EtcdCluster{Status: v1alpha2.EtcdClusterStatus{ClusterID: "c1"}}, snapshots: []*v1alpha2.EtcdSnapshot{o}}
		if taken := s.buildUpgradeSnapshot(noon).Taken; (taken != "") != (flaw == "") {
			t.Errorf("a snapshot %s: taken is %q", flaw, taken)
		}
	}
}

// If spec.version is not set, an existing cluster keeps its version, also under a newer operator or after the field was removed.
func TestUnsetVersionStaysUnchanged(t *testing.T) {
	for name, tc := range map[string]struct {
		spec, recorded string   // spec.version and status.wantedVersion
		given          []string // the versions of the members
		want           string
	}{
		"a new cluster gets the newest version":                   {want: etcdversion.Newest()},
		"the version in the spec counts first":                    {spec: "3.6.16", recorded: "3.6.11", want: "3.6.16"},
		"the recorded version stays":                              {recorded: "3.6.11", given: []string{"3.7.3"}, want: "3.6.11"},
		"without a record, the newest version of a member counts": {given: []string{"3.6.11", "3.6.16", "3.6.12"}, want: "3.6.16"},
	} {
		t.Run(name, func(t *testing.T) {
			s := &State{Cluster: &v1alpha2.EtcdCluster{}}
			s.Cluster.Spec.Version, s.Cluster.Status.WantedVersion = tc.spec, tc.recorded
			for _, v := range tc.given {
				s.Members = append(s.Members, &Member{Object: &v1alpha2.EtcdMember{Spec: v1alpha2.EtcdMemberSpec{Version: v}}})
			}
			if s.setDefaultVersion(); s.Cluster.Spec.Version != tc.want {
				t.Errorf("got %q, want %q", s.Cluster.Spec.Version, tc.want)
			}
		})
	}
}
