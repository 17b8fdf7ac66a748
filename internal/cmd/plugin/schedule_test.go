package plugin

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
)

// TestScheduleIsCreatedOrChanged sets the schedules of a cluster that has none, one or two.
func TestScheduleIsCreatedOrChanged(t *testing.T) {
	existing := func(name string) client.Object {
		o := &v1alpha2.EtcdSnapshotSchedule{}
		o.Namespace, o.Name, o.Spec.ClusterRef.Name, o.Spec.Schedule, o.Spec.TimeZone = "default", name, "demo", "@daily", "Europe/Berlin"
		o.Spec.Destination = store
		return o
	}
	pvc := &corev1.PersistentVolumeClaim{Namespace: "default", Name: "c"}
	for args, tc := range map[string]struct {
		objects []client.Object                               // that exist before the command
		want    string                                        // in the output or the error
		changed func(*v1alpha2.EtcdSnapshotScheduleSpec) bool // checks the resulting schedule; may be nil
	}{
		"--every 30m --keep 3": {nil, "demo takes snapshots of demo: @every 30m0s, stored at pvc://demo-snapshots\n" +
			"A first snapshot is taken as soon as the cluster has data. The next one is due in 30m. " +
			"Take a snapshot now with: kubectl etcd -n default snapshot create demo --like demo\n",
			func(s *v1alpha2.EtcdSnapshotScheduleSpec) bool {
				return s.Schedule == "@every 30m0s" && *s.Retention.KeepLast == 3 && s.Destination == (v1alpha2.SnapshotLocation{})
			}},
		"--keep-for 48h --verify-every 24h": {[]client.Object{existing("nightly")}, "nightly takes snapshots of demo: @daily, stored at s3://",
			func(s *v1alpha2.EtcdSnapshotScheduleSpec) bool {
				return s.Schedule == "@daily" && s.TimeZone == "Europe/Berlin" && s.Retention.KeepLast == nil &&
					s.Retention.KeepFor.Duration == 48*time.Hour && s.Verify.Period.Duration == 24*time.Hour
			}},
		"--keep 3":                    {nil, "needs an interval or a cron expression: add --every 6h", nil},
		"--every 1h --cron @daily":    {nil, "use either --every or --cron", nil},
		"--every 1h":                  {[]client.Object{existing("a"), existing("b")}, "has several schedules: add --name a or --name b", nil},
		"--every 1h --to s3://b/k":    {nil, "add --endpoint https://..., or --region for Amazon S3", nil},
		"--every 1h --credentials s3": {nil, "use them with a location such as s3://bucket/key", nil},
		"--every 1h --name b":         {[]client.Object{existing("a"), existing("b")}, "b takes snapshots of demo: @every 1h0m0s", nil},
		"--every 90s --to pvc://c/d":  {[]client.Object{pvc}, "@every 1m30s, stored at pvc://c/d", nil},
		"--every 90s --to pvc://x":    {nil, "there is no PersistentVolumeClaim x: create it first", nil},
		"--every -5m":                 {[]client.Object{existing("nightly")}, "--every must be a positive duration, for example 30m", nil},
		"--cron @at-night":            {nil, "spec.schedule: ", nil},
		"--cron @daily --time-zone X": {nil, "spec.timeZone: ", nil},

		"--every 1h --to s3://b/k --region x --credentials no": {nil, "no Secret no. Snapshots fail until you create it.\nSchedule demo", nil},
	} {
		t.Run(args, func(t *testing.T) {
			var spec *v1alpha2.EtcdSnapshotScheduleSpec
			st := testEnv{state: demoState(1), objects: tc.objects, inspect: func(kube client.Client) {
				if all, err := backup.SchedulesOf(t.Context(), kube, "default", "demo"); err == nil && len(all) == 1 {
					spec = &all[0].Spec
				}
			}}
			out, err := st.run(t, append([]string{"schedule", "set", "demo"}, strings.Fields(args)...)...)
			if err != nil {
				out += err.Error()
			}
			contains(t, out, tc.want)
			if tc.changed != nil && (spec == nil || !tc.changed(spec)) {
				t.Errorf("the schedule is %+v", spec)
			}
		})
	}
}

// "status" suggests a schedule only if the operator reports the risk NoBackup.
func TestStatusNamesTheCommandIfThereIsNoBackup(t *testing.T) {
	s := demoState(3)
	if out, err := (testEnv{state: s}).run(t, "status", "demo"); err != nil || !strings.Contains(out, "Backup     none yet") {
		t.Errorf("without the risk NoBackup: %v\n%s", err, out)
	}
	s.Cluster.Status.Risks = []string{"NoBackup", "PlainClients"}
	out, err := testEnv{state: s}.run(t, "status", "demo")
	if err != nil {
		t.Fatal(err)
	}
	contains(t, out, "Backup     none; take snapshots with: kubectl etcd -n default schedule set demo --every 6h --keep-for 72h")
}

// The status of the cluster still has the risk NoBackup when a schedule has just been created.
func TestStatusSaysWhenTheFirstSnapshotComes(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*v1alpha2.EtcdSnapshotSchedule)
		want   string
	}{
		"soon":             {func(*v1alpha2.EtcdSnapshotSchedule) {}, "nightly takes the first one as soon as the cluster has data"},
		"now":              {func(o *v1alpha2.EtcdSnapshotSchedule) { o.Status.Active = []string{"a"} }, "nightly is taking the first"},
		"after a failure":  {func(o *v1alpha2.EtcdSnapshotSchedule) { o.Status.ConsecutiveFailures = 1 }, "has failed, and will retry"},
		"never, suspended": {func(o *v1alpha2.EtcdSnapshotSchedule) { o.Spec.Suspend = true }, "Backup     none; take snapshots with: "},
	} {
		s := demoState(3)
		s.Cluster.Status.Risks = []string{"NoBackup"}
		schedule := &v1alpha2.EtcdSnapshotSchedule{
			Namespace: "default", Name: "nightly", CreationTimestamp: metav1.NewTime(now.Add(-time.Minute)),
		}
		schedule.Spec.ClusterRef.Name, schedule.Spec.Schedule = "demo", "@every 30m"
		tc.change(schedule)
		out, err := testEnv{state: s, objects: []client.Object{schedule}}.run(t, "status", "demo")
		if err != nil || !strings.Contains(out, tc.want) {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
}
