package cluster

import (
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/go-logr/logr/funcr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

func TestAQuotaNearTheVolumeSizeSetsAConditionAndRecordsOneEvent(t *testing.T) {
	observed := healthyCluster(3)
	observed.Space = model.Space{Quota: 95, Volume: 100}
	s := &observe.State{Cluster: etcdCluster(unchanged)}
	before := s.Cluster.DeepCopy()
	s.Cluster.Status = buildStatus(s, observed, plan.Next(observed), noon)
	if !meta.IsStatusConditionTrue(s.Cluster.Status.Conditions, v1alpha2.ConditionQuotaNearVolumeSize) {
		t.Fatal("the quota nearly fills the volume, but QuotaNearVolumeSize is not True")
	}
	recorder := events.NewFakeRecorder(2)
	r := &Reconciler{Recorder: recorder}
	r.recordConditionEvents(before, s.Cluster)
	r.recordConditionEvents(s.Cluster, s.Cluster) // a later reconcile, in which the condition is already set
	if len(recorder.Events) != 1 {
		t.Errorf("%d Events, want 1", len(recorder.Events))
	}
	observed.Space.Volume = 200
	if st := buildStatus(s, observed, plan.Next(observed), noon.Add(time.Second)); meta.FindStatusCondition(st.Conditions,
		v1alpha2.ConditionQuotaNearVolumeSize) != nil {
		t.Error("the condition stays although the volume is now much larger than the quota")
	}
}

func TestANoSpaceAlarmRecordsOneEvent(t *testing.T) {
	s := &observe.State{Cluster: etcdCluster(unchanged)}
	recorder := events.NewFakeRecorder(2)
	r := &Reconciler{Recorder: recorder}
	for range 2 {
		// An alarm is NOSPACE unless Corrupt is set. It stays, because a database of 1 byte exceeds the quota, which is 0 here.
		observed := with(healthyCluster(3), func(c *model.Cluster) { c.Alarms, c.Members[1].DBSize = []model.Alarm{{ID: 1}}, 1 })
		before := s.Cluster.DeepCopy()
		s.Cluster.Status = buildStatus(s, observed, plan.Next(observed), noon)
		r.recordConditionEvents(before, s.Cluster)
	}
	if len(recorder.Events) != 1 {
		t.Fatalf("%d Events, want 1", len(recorder.Events))
	}
	if event := <-recorder.Events; !strings.HasPrefix(event, "Warning NoSpaceAlarm etcd has raised NOSPACE") {
		t.Errorf("the Event is %q, want a warning about NOSPACE", event)
	}
}

func TestASmallVolumeIsReportedBeforeTheClusterHasFormed(t *testing.T) {
	observed := model.Cluster{Want: 3, Space: model.Space{Quota: 128 << 20, Volume: 256 << 20}}
	s := &observe.State{Cluster: etcdCluster(unchanged)}
	before := s.Cluster.DeepCopy()
	s.Cluster.Status = buildStatus(s, observed, plan.Next(observed), noon)
	recorder := events.NewFakeRecorder(2)
	(&Reconciler{Recorder: recorder}).recordConditionEvents(before, s.Cluster)
	close(recorder.Events)
	if event := <-recorder.Events; !strings.HasPrefix(event, "Warning SmallVolume") || !strings.HasSuffix(event, "at least 768Mi") {
		t.Errorf("the Event is %q, want a warning with the size that is needed", event)
	}
}

func TestARestoreFromPlainObjectsRecordsAnEvent(t *testing.T) {
	for report, want := range map[string]int{`{"succeeded": true, "message": "old.db"}`: 1, `{"succeeded": true}`: 0} {
		fetch := corev1.ContainerStatus{Name: memberpod.FetchContainer}
		fetch.State.Terminated = &corev1.ContainerStateTerminated{Message: report}
		pod := &corev1.Pod{Status: corev1.PodStatus{InitContainerStatuses: []corev1.ContainerStatus{fetch}}}
		s := &observe.State{Cluster: etcdCluster(unchanged), Members: []*observe.Member{{Object: &v1alpha2.EtcdMember{}, Pod: pod}}}
		recorder := events.NewFakeRecorder(2)
		r := &Reconciler{Recorder: recorder, Client: fake.NewClientBuilder().Build()}
		_ = r.recordCluster(t.Context(), s, model.RecordCluster{ClusterID: 1}) // the Event comes first, so that a crash does not lose it
		if len(recorder.Events) != want || want > 0 && <-recorder.Events != "Warning PlainDataRestored old.db" {
			t.Errorf("the Events after the report %s are wrong", report)
		}
	}
}

func TestEventsOfDecisionsNameTheRuleWithinTheLengthLimit(t *testing.T) {
	for _, message := range []string{"short", "x" + strings.Repeat("ä", 2000)} {
		recorder := events.NewFakeRecorder(2)
		r, c := &Reconciler{Recorder: recorder}, etcdCluster(unchanged)
		d := model.Decision{Step: model.RecordFailure{}, Rule: "some-rule", Reason: "QuorumLost", Message: message, Status: progress.Waiting}
		r.recordStepEvent(c, d)
		r.recordTransition(t.Context(), c, c, d)
		close(recorder.Events)
		for range 2 {
			note, ok := strings.CutPrefix(<-recorder.Events, "Warning QuorumLost ")
			if !ok || !strings.HasSuffix(note, " [rule: some-rule]") || len(note) > 1024 || !utf8.ValidString(note) {
				t.Errorf("the note is %q", note)
			}
		}
	}
}

func TestStepsAreLoggedWithAFixedMessageAndTheRule(t *testing.T) {
	for message, err := range map[string]error{"step succeeded": nil, "step failed": errNoHealthyVoter} {
		var line string
		ctx := log.IntoContext(t.Context(), funcr.New(func(_, args string) { line = args }, funcr.Options{}))
		logStep(ctx, model.Decision{Step: model.RecordFailure{}, Rule: "some-rule", Message: "varies"}, err)
		if !strings.Contains(line, `"msg"="`+message+`" "rule"="some-rule"`) || strings.Contains(line, `"error"`) != (err != nil) {
			t.Errorf("logged %s", line)
		}
	}
}
