package plugin

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestAScriptCompactsWhatAnArchiveMayLackOnlyWithYes(t *testing.T) {
	type schedule = v1alpha2.EtcdSnapshotSchedule
	for name, tc := range map[string]struct {
		change    func(*schedule)
		flags     string
		forbidden []string
		warning   string
	}{
		"behind":           {warning: "the archive of nightly"},
		"agreed":           {flags: " --yes", warning: "the archive of nightly"},
		"enough is kept":   {flags: " --keep 200000"},
		"another timeline": {flags: " --keep 200000", change: func(s *schedule) { s.Status.Continuous.Timeline = "1" }, warning: "gap"},
		"unknown end":      {change: func(s *schedule) { s.Status.Continuous.End = nil }, warning: "gap"},
		"following":        {change: func(s *schedule) { s.Status.Conditions[0].Status = metav1.ConditionTrue }},
		"suspended":        {change: func(s *schedule) { s.Spec.Suspend = true }},
		"no archive":       {change: func(s *schedule) { s.Spec.Continuous = nil }},
		"no right to look": {forbidden: []string{"EtcdSnapshotScheduleList"}, warning: "cannot check"},
	} {
		t.Run(name, func(t *testing.T) {
			state := demoState(3)
			s := &schedule{Namespace: "default", Name: "nightly"}
			s.Spec.ClusterRef.Name = "demo"
			s.Spec.Continuous = &v1alpha2.ContinuousBackup{}
			s.Status.Continuous = &v1alpha2.ContinuousStatus{Timeline: state.Cluster.Status.ClusterID, End: &v1alpha2.ArchivePoint{Revision: 9e6}}
			s.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionArchiving, Status: metav1.ConditionFalse}}
			if tc.change != nil {
				tc.change(s)
			}
			var calls []string
			env := testEnv{state: state, objects: []client.Object{s}, forbidden: tc.forbidden}
			env.dialer = changeRecorder{stateDialer{State: state}, &calls, nil}
			out := env.transcript(t, "compact demo"+tc.flags)
			contains(t, out, tc.warning)
			isRefused := tc.warning != "" && tc.flags != " --yes"
			if isRefused {
				contains(t, out, "add --yes")
			}
			if (len(calls) == 0) != isRefused || strings.Contains(out, "Warning") != (tc.warning != "") {
				t.Errorf("the calls are %q, and the output is %q", calls, out)
			}
		})
	}
}
