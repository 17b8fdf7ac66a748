package observe

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// stateWithNewVersion is a cluster of one member of 3.6.14, whose spec asks for 3.6.16. status.template records the member's settings.
func stateWithNewVersion() *State {
	c := &v1alpha2.EtcdCluster{Namespace: "ns", Name: "db", UID: "uid"}
	c.Spec.Version, c.Spec.Replicas = "3.6.14", new(int32(1))
	m := resource.Member(c, resource.MemberIntent{Ordinal: 1})
	record := intent.TemplateOf(m)
	c.Status.Template = &record
	c.Spec.Version = "3.6.16"
	return &State{Cluster: c, Members: []*Member{{Object: m}}}
}

// recordStartupCheck records r as the result of a startup check of the current spec. The API calls this check a rehearsal.
func (s *State) recordStartupCheck(r v1alpha2.RehearsalResult) {
	s.Cluster.Status.Rollout = &v1alpha2.RolloutStatus{Rehearsal: &v1alpha2.RehearsalStatus{
		Template: intent.StartupCheckHash(s.Cluster), Result: r, Time: metav1.NewTime(noon.Add(-time.Minute)),
	}}
}

// The startup check runs etcd once with a new version or new options in a separate Pod. Members get them only after it has passed.
// Each case starts with a member of 3.6.14 and a spec that asks for 3.6.16. A template is a set of settings for members.
func TestRiskySettingsWaitForStartupCheck(t *testing.T) {
	for _, tc := range []struct {
		claim    string
		change   func(*State)
		required bool   // the spec needs a check, whether or not that check has run
		target   string // the version that members get now
		refused  string // a part of the message if the settings are refused without a check
	}{
		{"another version", func(*State) {}, true, "3.6.14", ""},
		{"another version that passed the check", func(s *State) { s.recordStartupCheck(v1alpha2.RehearsalPassed) }, true, "3.6.16", ""},
		{"another version that was refused", func(s *State) { s.recordStartupCheck(v1alpha2.RehearsalFailed) }, true, "3.6.14", ""},
		{"another version whose check could not run", func(s *State) { s.recordStartupCheck(v1alpha2.RehearsalPrevented) }, true, "3.6.14", ""},
		{"another version than the checked one", func(s *State) {
			s.recordStartupCheck(v1alpha2.RehearsalPassed)
			s.Cluster.Spec.Version = "3.6.17"
		}, true, "3.6.14", ""},
		{"another option", func(s *State) {
			s.Cluster.Spec.Version, s.Cluster.Spec.Options = "3.6.14", &v1alpha2.EtcdOptions{MaxTxnOps: new(int32(3))}
		}, true, "3.6.14", ""},
		{"no change", func(s *State) { s.Cluster.Spec.Version = "3.6.14" }, false, "3.6.14", ""},
		{"more memory", func(s *State) {
			s.Cluster.Spec.Version = "3.6.14"
			s.Cluster.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: apiresource.MustParse("1Gi")}
		}, false, "3.6.14", ""},
		{"a version that a member already has", func(s *State) { s.Members[0].Object.Spec.Version = "3.6.16" }, false, "3.6.16", ""},
		{"a cluster without a recorded template", func(s *State) { s.Cluster.Status.Template = nil }, false, "3.6.16", ""},
		{"a paused cluster", func(s *State) { s.Cluster.Spec.Replicas = new(int32(0)) }, false, "3.6.14", ""},
		{"a template whose rollout has failed", func(s *State) {
			s.Cluster.Status.Rollout = &v1alpha2.RolloutStatus{Failed: &v1alpha2.FailedRollout{
				Template: intent.TemplateHash(intent.Template(s.Cluster)),
			}}
		}, false, "3.6.14", ""},
		{"timers that conflict with those of a member", func(s *State) {
			s.Cluster.Spec.Options = &v1alpha2.EtcdOptions{ElectionTimeoutMilliseconds: new(int32(6000))}
		}, false, "3.6.14", "heartbeat interval 100ms and election timeout 6s are incompatible with " + firstMemberName + " (100ms, 1s)"},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			s := stateWithNewVersion()
			tc.change(s)
			got := specRollout(s).buildStartupCheck(noon)
			if held := got.Obstacle; got.Required != tc.required || !strings.Contains(held.Message, tc.refused) || held.Holds != (tc.refused != "") {
				t.Errorf("required: %t, obstacle: %+v", got.Required, held)
			}
			if target := specRollout(s).Target().Spec.Version; target != tc.target {
				t.Errorf("the target version is %s", target)
			}
		})
	}
}

var firstMemberName = identity.MemberName("db", "uid", 1)

// Each case describes the Pod of the startup check. StartupRefused means that the settings are at fault. StartupPrevented means that the
// check ended without showing whether they work.
func TestStartupCheckResultComesFromPod(t *testing.T) {
	state := func(s corev1.ContainerState) []corev1.ContainerStatus {
		return []corev1.ContainerStatus{{Name: memberpod.StartupCheckContainer, Image: "etcd:v3.6.16", State: s}}
	}
	ended := func(code int32, reason, message string) func(*corev1.Pod) {
		return func(p *corev1.Pod) {
			p.Status.Phase = corev1.PodFailed
			end := &corev1.ContainerStateTerminated{ExitCode: code, Reason: reason, Message: message}
			p.Status.ContainerStatuses = state(corev1.ContainerState{Terminated: end})
		}
	}
	waiting := func(reason, message string) func(*corev1.Pod) {
		return func(p *corev1.Pod) {
			p.Status.ContainerStatuses = state(corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: message}})
		}
	}
	for _, tc := range []struct {
		claim  string
		change func(*corev1.Pod)
		want   model.StartupCheckPod
	}{
		{"running", func(*corev1.Pod) {}, model.StartupCheckPod{}},
		{"being created", waiting("PodInitializing", ""), model.StartupCheckPod{}},
		{"etcd served", ended(0, "Completed", ""), model.StartupCheckPod{Result: model.StartupPassed}},
		{"etcd refuses its settings", ended(45, "Error", `{"reason":"RehearsalFailed","message":"unknown flag","volume":""}`),
			model.StartupCheckPod{Result: model.StartupRefused, Message: "unknown flag"}},
		{"etcd does not serve in time",
			ended(46, "Error",
				`{"reason":"RehearsalLate","message":"etcd did not become ready within 1m0s","volume":""}`),
			model.StartupCheckPod{Result: model.StartupPrevented, Message: "etcd did not become ready within 1m0s"}},
		{"killed at its memory limit", ended(137, "OOMKilled", ""),
			model.StartupCheckPod{
				Result: model.StartupRefused, Message: "the container was OOM-killed: spec.resources is too small for etcd to start",
			}},
		{"the launcher fails", ended(1, "Error", "etcd-launcher: \n no"),
			model.StartupCheckPod{Result: model.StartupPrevented, Message: "container rehearsal exited with code 1: Error etcd-launcher: no"}},
		{"evicted", func(p *corev1.Pod) {
			ended(137, "Error", "")(p)
			p.Status.Reason = "Evicted"
		}, model.StartupCheckPod{
			Result: model.StartupPrevented, Message: "container rehearsal exited with code 137: Error ", EndedByNode: true,
		}},
		{"ended by its node", func(p *corev1.Pod) {
			p.Status.Phase = corev1.PodFailed
			p.Status.Conditions = []corev1.PodCondition{{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue}}
		}, model.StartupCheckPod{EndedByNode: true}},
		{"evicted after etcd has served", func(p *corev1.Pod) {
			ended(0, "Completed", "")(p)
			p.Status.Phase, p.Status.Reason = corev1.PodFailed, "Evicted"
		}, model.StartupCheckPod{Result: model.StartupPassed}},
		{"image missing", waiting("ErrImagePull", "manifest unknown"),
			model.StartupCheckPod{Obstacle: "image etcd:v3.6.16: ErrImagePull: manifest unknown"}},
		{"etcd served, and an injected sidecar still runs", func(p *corev1.Pod) {
			ended(0, "Completed", "")(p)
			p.Status.Phase = corev1.PodRunning
			mesh := corev1.ContainerStatus{Name: "mesh", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}
			p.Status.ContainerStatuses = append([]corev1.ContainerStatus{mesh}, p.Status.ContainerStatuses...)
		}, model.StartupCheckPod{Result: model.StartupPassed}},
		{"etcd served, and an injected sidecar failed", func(p *corev1.Pod) {
			ended(0, "Completed", "")(p)
			end := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1}}
			p.Status.ContainerStatuses = append([]corev1.ContainerStatus{{Name: "mesh", State: end}}, p.Status.ContainerStatuses...)
		}, model.StartupCheckPod{Result: model.StartupPassed}},
		{"an injected init container prevents the start", func(p *corev1.Pod) {
			p.Status.Phase = corev1.PodFailed
			end := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1}}
			p.Status.InitContainerStatuses = []corev1.ContainerStatus{{Name: "mesh", State: end}}
		}, model.StartupCheckPod{
			Result: model.StartupPrevented, Message: "the container mesh, which the operator did not add, exited with code 1",
		}},
		{"not schedulable", func(p *corev1.Pod) {
			p.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Message: "0/3 nodes"}}
		}, model.StartupCheckPod{SchedulerMessage: "0/3 nodes"}},
		{"being deleted", func(p *corev1.Pod) { p.DeletionTimestamp = &metav1.Time{Time: noon} }, model.StartupCheckPod{Deleting: true}},
		{"deletion overdue", func(p *corev1.Pod) {
			p.DeletionTimestamp, p.DeletionGracePeriodSeconds = &metav1.Time{Time: noon.Add(-time.Minute)}, new(int64(1))
		}, model.StartupCheckPod{Deleting: true, EndOverdueFor: time.Minute}},
		{"deletion forced, but blocked by a finalizer", func(p *corev1.Pod) {
			p.DeletionTimestamp, p.DeletionGracePeriodSeconds = &metav1.Time{Time: noon.Add(-time.Minute)}, new(int64(0))
		}, model.StartupCheckPod{Deleting: true}},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			s := stateWithNewVersion()
			s.StartupCheck = resource.StartupCheck(s.Cluster, resource.StartupCheckIntent{})
			s.StartupCheck.CreationTimestamp = metav1.NewTime(noon.Add(-time.Second))
			tc.change(s.StartupCheck)
			want := tc.want
			want.Exists, want.Current, want.Age = true, true, time.Second
			got := specRollout(s).startupCheckPod(noon)
			if got.Message = strings.TrimSpace(got.Message); got.Message != strings.TrimSpace(want.Message) {
				t.Errorf("the message is %q, want %q", got.Message, want.Message)
			}
			if got.Message = want.Message; got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
			s.Cluster.Spec.Version = "3.6.17"
			if specRollout(s).startupCheckPod(noon).Current {
				t.Error("the Pod still counts as current after the version in the spec has changed")
			}
		})
	}
}
