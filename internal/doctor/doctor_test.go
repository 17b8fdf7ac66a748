package doctor

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

var now = time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)

// addArchive gives the schedule a continuous backup without a risk.
func addArchive(s *Subject) *v1alpha2.EtcdSnapshotSchedule {
	schedule := &s.Schedules[0]
	schedule.Spec.Continuous, schedule.Spec.Retention = &v1alpha2.ContinuousBackup{}, &v1alpha2.SnapshotRetention{KeepLast: new(int32(3))}
	schedule.Status.Continuous = &v1alpha2.ContinuousStatus{}
	schedule.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionArchiving, Status: metav1.ConditionTrue}}
	return schedule
}

// healthy returns a cluster of the members a, b and c in which no check finds a risk.
func healthy() *Subject {
	later := metav1.NewTime(now.Add(300 * day))
	secured := &v1alpha2.PlaneTLSStatus{NotAfter: &later, RootsNotAfter: &later}
	s := &Subject{
		Now: now,
		Cluster: &v1alpha2.EtcdCluster{
			Spec: v1alpha2.EtcdClusterSpec{
				TLS: &v1alpha2.EtcdClusterTLS{
					Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}, Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}},
				},
				Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{"memory": apiresource.MustParse("1Gi")}},
			},
			Status: v1alpha2.EtcdClusterStatus{
				TLS:          &v1alpha2.TLSStatus{Client: secured, Peer: secured.DeepCopy()},
				LastSnapshot: &v1alpha2.LastSnapshot{Name: "nightly", CompletedAt: metav1.NewTime(now.Add(-day)), Verified: true},
				Backup:       &v1alpha2.BackupStatus{RestorableUntil: &metav1.Time{Time: now.Add(-day)}},
			},
		},
		State: &observe.State{},
		PlannerInput: model.Cluster{
			Want: 3, ClusterID: 1, ObservedID: 1, HasMemberList: true, Space: model.Space{Quota: 2 << 30, Volume: 10 << 30},
		},
		SchedulesKnown: true,
		Schedules:      []v1alpha2.EtcdSnapshotSchedule{{Name: "nightly"}},
		Quotas: []corev1.ResourceQuota{{Name: "team", Status: corev1.ResourceQuotaStatus{
			Hard: corev1.ResourceList{"pods": apiresource.MustParse("10")}, Used: corev1.ResourceList{"pods": apiresource.MustParse("3")},
		}}},
		Zones:        map[string]string{"n-a": "east", "n-b": "west", "n-c": "north"},
		Measurements: map[string]etcd.Measurements{},
	}
	for i, name := range []string{"a", "b", "c"} {
		s.PlannerInput.Members = append(s.PlannerInput.Members, model.Member{
			Name: name, ID: uint64(i + 1), Role: model.Voter, Health: model.Serves, Ready: true,
			DBSize: 200 << 20, DBInUse: 190 << 20, Quota: 2 << 30,
		})
		pod := &corev1.Pod{Spec: corev1.PodSpec{NodeName: "n-" + name}}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "etcd", RestartCount: 1}}
		object := &v1alpha2.EtcdMember{Name: name}
		s.State.Members = append(s.State.Members, &observe.Member{Object: object, Pod: pod})
		summary := v1alpha2.MemberSummary{Name: name, Role: v1alpha2.MemberRoleVoter, Version: etcdversion.Newest()}
		s.Cluster.Status.Members = append(s.Cluster.Status.Members, summary)
		s.Measurements[name] = etcd.Measurements{Started: now.Add(-day), Clock: now}
	}
	s.PlannerInput.Members[0].Health = model.Leads
	return s
}

func TestHealthyClusterHasNoFindings(t *testing.T) {
	for _, f := range Examine(healthy()) {
		t.Errorf("%s: %s", f.Check, f.Evidence)
	}
}

// measure changes the measurements of member b.
func (s *Subject) measure(change func(*etcd.Measurements)) {
	m := s.Measurements["b"]
	change(&m)
	s.Measurements["b"] = m
}

func (s *Subject) condition(kind string, status metav1.ConditionStatus, reason string) {
	s.Cluster.Status.Conditions = []metav1.Condition{{Type: kind, Status: status, Reason: reason, Message: "because"}}
}

// risks has, for each check, a change to the healthy cluster that the check must report.
var risks = map[string]func(*Subject){
	"Unavailable": func(s *Subject) {
		for i := range s.PlannerInput.Members {
			s.PlannerInput.Members[i].Health, s.PlannerInput.Members[i].Ready = model.Responds, false
		}
	},
	"AvailabilityUnknown": func(s *Subject) {
		s.PlannerInput.Members[1].Health, s.PlannerInput.Members[2].Health = model.Responds, model.Responds
	},
	"MemberDown":     func(s *Subject) { s.PlannerInput.Members[1].Health = model.Responds },
	"AlarmRaised":    func(s *Subject) { s.PlannerInput.Alarms = []model.Alarm{{ID: 1}} },
	"OperatorAbsent": func(s *Subject) { s.OperatorAbsentFor = time.Hour },
	"StandbyBehind":  func(s *Subject) { s.PlannerInput.Standby = model.Standby{Wanted: true, HasData: true, Lag: time.Hour} },
	"StandbyUnfit": func(s *Subject) {
		s.PlannerInput.Standby = model.Standby{Wanted: true, Obstacle: "set spec.tls.client"}
	},
	"TwoPrimaries": func(s *Subject) {
		both := metav1.Condition{Type: v1alpha2.ConditionTwoPrimaries, Status: "True", Reason: v1alpha2.ReasonFormerPrimaryRuns, Message: "both"}
		s.Cluster.Status.Conditions = append(s.Cluster.Status.Conditions, both)
	},
	"InvisibleInPassword": func(s *Subject) {
		s.Cluster.Status.Conditions = append(s.Cluster.Status.Conditions, metav1.Condition{
			Type: v1alpha2.ConditionAuthReady, Status: "True", Reason: v1alpha2.ReasonAsDesired,
			Message: "authentication is on; the password in Secret app ends with a line break, which clients have to send too",
		})
	},
	"CleanupDeferred": func(s *Subject) {
		unused := model.UnusedData{Volume: "data-a", Directory: "data", Abandoned: true, LacksSELinuxLevel: true}
		s.PlannerInput.Recovery.UnusedDirectories = []model.UnusedData{unused}
	},
	"AccessKept": func(s *Subject) {
		kept := metav1.Condition{Type: v1alpha2.ConditionAuthReady, Status: "True", Reason: v1alpha2.ReasonAccessKept, Message: "user app"}
		s.Cluster.Status.Conditions = append(s.Cluster.Status.Conditions, kept)
	},
	"NotSelected": func(s *Subject) { s.Cluster.Status.Shard = &v1alpha2.ShardStatus{} },
	"SpecNotMet":  func(s *Subject) { s.condition(v1alpha2.ConditionStalled, metav1.ConditionTrue, "VersionRefused") },
	"CertificatesNotReady": func(s *Subject) {
		s.condition(v1alpha2.ConditionTLSReady, metav1.ConditionFalse, v1alpha2.ReasonSecretMissing)
	},
	"NetworkPolicyNotReady": func(s *Subject) {
		s.condition(v1alpha2.ConditionNetworkPolicyReady, metav1.ConditionFalse, v1alpha2.ReasonPoliciesNotAllowed)
	},
	"Recovering": func(s *Subject) {
		s.Cluster.Status.Recovery = &v1alpha2.RecoveryStatus{Phase: v1alpha2.RecoveryStopping}
	},
	"RecoveryPending": func(s *Subject) {
		s.condition(v1alpha2.ConditionRecovering, metav1.ConditionTrue, v1alpha2.ReasonRecoveryPending)
	},
	"RecoveryRefused": func(s *Subject) {
		s.condition(v1alpha2.ConditionRecovering, metav1.ConditionFalse, v1alpha2.ReasonRecoveryRefused)
	},
	"RecoveryFailed": func(s *Subject) {
		s.condition(v1alpha2.ConditionRecovering, metav1.ConditionFalse, v1alpha2.ReasonRecoveryFailed)
	},
	"BackupFailing":  func(s *Subject) { s.Schedules[0].Status.ConsecutiveFailures = 2 },
	"ArchiveFailing": func(s *Subject) { addArchive(s).Status.Conditions[0].Status = metav1.ConditionFalse },
	"ArchiveGaps":    func(s *Subject) { addArchive(s).Status.Continuous.Gaps = []v1alpha2.ArchiveGap{{ResumedAt: 9}} },
	"ArchiveGrows":   func(s *Subject) { addArchive(s).Spec.Retention = nil },
	"SourceNotArchived": func(s *Subject) {
		addArchive(s).Spec.Destination.S3 = &v1alpha2.S3Location{Bucket: "etcd", Key: "moved"}
		source := &v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Bucket: "etcd", Key: "demo"}}
		s.Cluster.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{Source: source, OrEmpty: true}}
	},
	"CertificateEnds": func(s *Subject) {
		s.Cluster.Status.TLS.Peer.NotAfter = &metav1.Time{Time: now.Add(3 * day)}
	},
	"LeftoverCA": func(s *Subject) {
		s.Cluster.Status.TLS.Peer.LeftoverCAs = []string{`the CA "CN=old" in ca.crt of Secret peers expired on 2025-01-01`}
	},
	"CAEnds": func(s *Subject) {
		s.Cluster.Status.TLS.Client.RootsNotAfter = &metav1.Time{Time: now.Add(20 * day)}
	},
	"OneMember":  func(s *Subject) { s.PlannerInput.Want = 1 },
	"TwoMembers": func(s *Subject) { s.PlannerInput.Want = 2 },
	"SharedNode": func(s *Subject) { s.State.Members[1].Pod.Spec.NodeName = "n-a" },
	"SharedZone": func(s *Subject) { s.Zones["n-b"] = "east" },
	"InMemory":   func(s *Subject) { s.Cluster.Spec.Storage.Medium = v1alpha2.StorageMediumMemory },
	"NoBackup":   func(s *Subject) { s.Schedules, s.Cluster.Status.LastSnapshot, s.Cluster.Status.Backup = nil, nil, nil },
	"NoEtcdutl": func(s *Subject) {
		status := corev1.ContainerStatus{Name: "etcd"}
		status.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{Message: launcher.MissingToolMessage + "\n"}
		s.State.Members[0].Pod.Status.ContainerStatuses[0] = status
	},
	"NoFirstSnapshot":   func(s *Subject) { s.Cluster.Status.LastSnapshot = nil },
	"BackupOld":         func(s *Subject) { s.Cluster.Status.Backup.PromisedSeconds = 3600 },
	"BackupNotVerified": func(s *Subject) { s.Cluster.Status.LastSnapshot.Verified = false },
	"OperatorDisabled": func(s *Subject) {
		s.Cluster.Annotations = map[string]string{v1alpha2.AnnotationReconcile: v1alpha2.ReconcileDisabled}
	},
	"ManualReplacement": func(s *Subject) { s.PlannerInput.ManualReplacement = true },
	"NoRoomToHeal":      func(s *Subject) { s.Quotas[0].Status.Used["pods"] = apiresource.MustParse("10") },
	"QuotaNearVolume":   func(s *Subject) { s.PlannerInput.Space.Volume = 2 << 30 },
	"DatabaseNearQuota": func(s *Subject) {
		s.PlannerInput.Members[0].DBSize, s.PlannerInput.Members[0].DBInUse = 1900<<20, 1900<<20
	},
	"RemedyFailed": func(s *Subject) {
		s.PlannerInput.Remediations = []model.Attempt{{Step: "MoveClients", Member: "a", Outcome: model.NoEffect}}
	},
	"VolumeGrowthBlocked": func(s *Subject) {
		s.PlannerInput.VolumeGrowth = model.VolumeGrowth{Limit: 1 << 30, Volumes: []model.GrowingVolume{{Member: "a", NotExpandable: true}}}
	},
	"SmallVolume":         func(s *Subject) { s.PlannerInput.Space = model.Space{Quota: 128 << 20, Volume: 256 << 20} },
	"LogNearVolume":       func(s *Subject) { s.startWithoutFlags("3.6.16") },
	"LogNearMemory":       func(s *Subject) { s.startWithoutFlags("3.6.16").limitMemory("128Mi") },
	"WriteSizeLimited":    func(s *Subject) { s.startWithoutFlags("3.6.16").limitMemory("1Gi") },
	"DatabaseAboveMemory": func(s *Subject) { s.PlannerInput.Members[1].DBSize = 1100 << 20 },
	"DataNearMemory": func(s *Subject) {
		s.limitMemory("1Gi")
		s.Cluster.Spec.Storage = v1alpha2.StorageSpec{Medium: v1alpha2.StorageMediumMemory, Size: apiresource.MustParse("1Gi")}
	},
	"AutoscalerWithoutEffect": func(s *Subject) { s.Autoscaler.Name = "demo" },
	"NotAutoscaled": func(s *Subject) {
		s.Cluster.Spec.VerticalAutoscaling, s.Cluster.Status.Autoscaling = true, &v1alpha2.AutoscalingStatus{Failure: "exceeded quota"}
	},
	"RetentionTooLong": func(s *Subject) {
		s.overwriteKeys(v1alpha2.CompactionPeriodic, "72h")
	},
	"SuspiciousValue": func(s *Subject) {
		s.Cluster.Spec.Resources.Requests["memory"] = apiresource.MustParse("512m")
	},
	"FrequentRaftSnapshots": func(s *Subject) {
		s.writeOnVolume("1Gi", 1500)
	},
	"DataUnclear": func(s *Subject) {
		s.Cluster.Status.Consistency = &v1alpha2.ConsistencyCheck{Verdict: v1alpha2.ConsistencyUnclear, Message: "not compared"}
	},
	"Fragmented":        func(s *Subject) { s.PlannerInput.Members[0].DBInUse = 50 << 20 },
	"NoMemoryRequest":   func(s *Subject) { s.Cluster.Spec.Resources = corev1.ResourceRequirements{} },
	"NoCompaction":      func(s *Subject) { s.measure(func(m *etcd.Measurements) { m.History = 5000 }) },
	"SlowDisk":          func(s *Subject) { s.delay(delays{LogMilliseconds: 16}) },
	"SlowDatabase":      func(s *Subject) { s.delay(delays{DatabaseMilliseconds: 64}) },
	"CPULimit":          func(s *Subject) { s.Cluster.Status.Members[0].Slow = "CPULimit" },
	"Overloaded":        func(s *Subject) { s.Cluster.Status.Members[0].Slow = "Overloaded" },
	"SlowNetwork":       func(s *Subject) { s.delay(delays{NetworkMilliseconds: 100}) },
	"LeaderChanges":     func(s *Subject) { s.delay(delays{Elections: 7}) },
	"ClocksApart":       func(s *Subject) { s.measure(func(m *etcd.Measurements) { m.Clock = now.Add(time.Minute) }) },
	"Restarts":          func(s *Subject) { s.State.Members[2].Pod.Status.ContainerStatuses[0].RestartCount = 7 },
	"FaultyVersion":     func(s *Subject) { s.Cluster.Status.Members[0].Version = "3.5.1" },
	"PlainClients":      func(s *Subject) { s.Cluster.Spec.TLS.Client = nil },
	"PlainPeers":        func(s *Subject) { s.Cluster.Spec.TLS.Peer, s.Cluster.Status.ClusterID = nil, "c1" },
	"ProtectionPending": func(s *Subject) { s.runWith("--listen-peer-urls=http://0.0.0.0:2380") },
	"NoAuthentication": func(s *Subject) {
		s.Cluster.Spec.TLS.Client.Auto.ClientAuthentication = v1alpha2.ClientAuthenticationNone
	},
	"OutsideMemberDown": func(s *Subject) {
		s.Cluster.Status.Join = &v1alpha2.JoinStatus{Members: []v1alpha2.OutsideMember{{Name: "etcd-0", Role: v1alpha2.MemberRoleVoter}}}
	},
	"OldServiceAstray": func(s *Subject) {
		selector := map[string]string{v1alpha2.LabelClusterUID: string(s.Cluster.UID), "app": "etcd"}
		s.MovedServices = []corev1.Service{{Spec: corev1.ServiceSpec{Selector: selector}}}
	},
	"JoinOpen":     func(s *Subject) { s.Cluster.Spec.Join = &v1alpha2.JoinSpec{Stage: v1alpha2.JoinVote} },
	"NoReadySpare": func(s *Subject) { s.PlannerInput.Spare.Wanted = true },
	"EvenSize":     func(s *Subject) { s.PlannerInput.Want = 4 },
	"WriteRefused": func(s *Subject) {
		s.Cluster.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionWriteRefused, Reason: "WriteRefused", Message: "no"}}
	},
	"DowngradeNotAllowed": func(s *Subject) {
		s.Cluster.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionUpgradeReady, Reason: "DowngradeNotAllowed", Message: "no"}}
	},
	"ClusterMissing": func(s *Subject) { s.Dangling = []string{"EtcdDefragPolicy tidy"} },
}

func TestEachCheckFindsItsRisk(t *testing.T) {
	for _, check := range Checks {
		t.Run(check.Name, func(t *testing.T) {
			change, ok := risks[check.Name]
			if !ok {
				t.Fatal("the map risks has no change for this check")
			}
			s := healthy()
			change(s)
			for _, f := range Examine(s) {
				t.Logf("%s: %s", f.Check, f.Evidence)
				if f.Check == check.Name {
					return
				}
			}
			t.Error("the check has found nothing")
		})
	}
}

func TestASuspendedScheduleDoesNotFail(t *testing.T) {
	s := healthy()
	s.Schedules[0].Status.ConsecutiveFailures = 2
	s.Schedules[0].Spec.Suspend = true
	if got := backupFailing(s); got != "" {
		t.Errorf("got %q", got)
	}
}

func TestTheCertificateThatExpiresFirstIsNamed(t *testing.T) {
	s := healthy()
	s.Cluster.Status.TLS.Client.NotAfter = &metav1.Time{Time: now.Add(5 * day)}
	s.Cluster.Status.TLS.Peer.NotAfter = &metav1.Time{Time: now.Add(3 * day)}
	for range 20 { // repeated, in case the result depends on a random order
		if got, want := certificateExpires(s), now.Add(3*day).Format(time.DateOnly); !strings.HasSuffix(got, "between members expires on "+want) {
			t.Fatalf("got %q, want %s", got, want)
		}
	}
}

func TestTheMemoryThatMembersReallyRequestIsNamed(t *testing.T) {
	for want, requests := range map[string]corev1.ResourceList{
		"the members request only the default of 128Mi of memory": nil,
		"the members request no memory":                           {"cpu": apiresource.MustParse("1")},
	} {
		s := healthy()
		s.Cluster.Spec.Resources.Requests = requests
		if got := noMemoryRequest(s); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAResourceQuotaNeedsRoomForTheResourcesOfAMember(t *testing.T) {
	for name, need := range map[corev1.ResourceName]string{
		"requests.storage": "8Gi", "requests.cpu": "500m", "requests.memory": "1Gi", "limits.cpu": "2", "limits.memory": "2Gi",
	} {
		s := healthy()
		s.Cluster.Spec.Storage.Size = apiresource.MustParse("8Gi")
		s.Cluster.Spec.Resources = corev1.ResourceRequirements{
			Requests: corev1.ResourceList{"cpu": apiresource.MustParse("500m"), "memory": apiresource.MustParse("1Gi")},
			Limits:   corev1.ResourceList{"cpu": apiresource.MustParse("2"), "memory": apiresource.MustParse("2Gi")},
		}
		quota := s.Quotas[0].Status
		quota.Hard[name] = apiresource.MustParse(need)
		if got := noRoomToHeal(s); got != "" {
			t.Errorf("%s, with just enough room: %s", name, got)
		}
		quota.Used[name] = apiresource.MustParse("1m")
		if got := noRoomToHeal(s); !strings.Contains(got, "one more member needs "+need) {
			t.Errorf("%s, with too little room: %q", name, got)
		}
	}
}

// The doctor warns 14 days before a certificate expires, and 30 days before a CA does. If they are renewed automatically, it waits until
// half of the time for the renewal has passed. Here certificates are due for renewal 10 days before they expire, and the CA of the
// operator 20 days before. So the warnings come when fewer than 5 and 10 days are left.
func TestShortLivedCertificatesAreReportedOnlyIfTheirRenewalIsLate(t *testing.T) {
	month, tenDays := &metav1.Duration{Duration: 30 * day}, &metav1.Duration{Duration: 10 * day}
	auto := &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{
		CertificateDuration: month, CADuration: &metav1.Duration{Duration: 60 * day}}}
	certManager := &v1alpha2.PeerTLS{CertManager: &v1alpha2.PeerCertManagerTLS{
		Duration: month, RenewBefore: tenDays,
	}}
	own := &v1alpha2.PeerTLS{SecretRef: &corev1.LocalObjectReference{Name: "peers"}}
	for _, tc := range []struct {
		name   string
		source *v1alpha2.PeerTLS
		left   time.Duration // until the certificate expires
		caLeft time.Duration // until the CA expires
		want   string        // the check that reports a finding, if any
	}{
		{"the operator is about to renew the certificates", auto, 10 * day, 20 * day, ""},
		{"the operator should have renewed the certificates", auto, 4 * day, 20 * day, "CertificateEnds"},
		{"the operator should have replaced the CA", auto, 10 * day, 9 * day, "CAEnds"},
		{"cert-manager is about to renew the certificates", certManager, 10 * day, 300 * day, ""},
		{"cert-manager should have renewed the certificates", certManager, 4 * day, 300 * day, "CertificateEnds"},
		{"certificates from the user's Secret get the full 14 days of warning", own, 13 * day, 300 * day, "CertificateEnds"},
	} {
		s, got := healthy(), ""
		s.Cluster.Spec.TLS.Peer = tc.source
		s.Cluster.Status.TLS.Peer.NotAfter = &metav1.Time{Time: now.Add(tc.left)}
		s.Cluster.Status.TLS.Peer.RootsNotAfter = &metav1.Time{Time: now.Add(tc.caLeft)}
		for _, f := range Examine(s) {
			got += f.Check
		}
		if got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
	}
}

func TestCommandsInRemediesWorkWhenPasted(t *testing.T) {
	for check, want := range map[string]string{
		"NoBackup": "schedule set demo --every 6h --keep-for 72h`", "BackupNotVerified": "snapshot verify nightly`",
		"FaultyVersion": "upgrade demo --to 3.5.", "Unavailable": "explain demo`",
	} {
		s := healthy()
		s.Cluster.Name = "demo"
		risks[check](s)
		found := slices.IndexFunc(Examine(s), func(f Finding) bool { return f.Check == check && strings.Contains(f.Remediation, want) })
		if found < 0 {
			t.Errorf("%s: no remedy has %q: %+v", check, want, Examine(s))
		}
	}
}

func TestTheSourceForADisasterNeedsTheKeysOfTheArchive(t *testing.T) {
	s := healthy()
	at := &addArchive(s).Spec.Destination
	at.S3 = &v1alpha2.S3Location{Bucket: "etcd", Key: "demo"}
	s.Cluster.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{Source: at.DeepCopy(), OrEmpty: true}}
	plain := sourceNotArchived(s)
	at.EncryptionSecretRef = &corev1.LocalObjectReference{Name: "keys"}
	if encrypted := sourceNotArchived(s); plain != "" || !strings.Contains(encrypted, "Secret keys") {
		t.Errorf("found %q for a plain archive, and %q for an encrypted one", plain, encrypted)
	}
}
