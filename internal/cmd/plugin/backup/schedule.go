package backup

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/timetable"
)

func scheduleCommand(s *cli.Session) *cobra.Command {
	cmd := &cobra.Command{
		Use:        "schedule",
		Aliases:    []string{"schedules"},
		SuggestFor: []string{"backup", "backups"},
		Short:      "Take snapshots of a cluster regularly",
		Args:       cobra.NoArgs,
		RunE:       func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(setScheduleCommand(s))
	return cmd
}

// ScheduleHint is the command that the plugin suggests for a cluster without snapshots. %[1]s is the name of the cluster.
// Three days leave time to notice a mistake. A shorter interval would need a larger PVC.
const ScheduleHint = "kubectl etcd schedule set %[1]s --every 6h --keep-for 72h"

// scheduleOptions holds the flags of "schedule set".
type scheduleOptions struct {
	*cli.Session
	LocationFlags
	cluster              types.NamespacedName
	name, cron, zone, to string
	every, keepFor       time.Duration
	verifyEvery          time.Duration
	keep                 int32
	continuous           bool
}

func setScheduleCommand(s *cli.Session) *cobra.Command {
	r := &scheduleOptions{Session: s}
	cmd := &cobra.Command{
		Use:   "set CLUSTER",
		Short: "Take snapshots regularly, or change an existing schedule",
		Long: `Take snapshots of a cluster regularly, or change the existing schedule. Settings without a flag stay as they are.
A first snapshot is taken as soon as the cluster has data.

Without --to, a new schedule stores its snapshots on a PVC that the operator creates, sized for the retained snapshots.
The PVC is retained when the etcd cluster is deleted. To survive the loss of the whole Kubernetes cluster, store the
snapshots in a bucket.`,
		Example: `  kubectl etcd schedule set demo --every 6h --keep-for 72h
  kubectl etcd schedule set demo --every 6h --keep-for 72h --dry-run=client -o yaml > schedule.yaml
  kubectl etcd schedule set demo --cron "0 2 * * *" --time-zone Europe/Berlin --keep-for 168h --verify-every 24h
  kubectl etcd schedule set demo --every 6h --keep-for 168h --continuous
  kubectl etcd schedule set demo --every 1h --to s3://backup/demo --endpoint https://s3.example.com:9000 --credentials s3`,
		Annotations: cli.RequiresPermissions("`get` on `etcdclusters`, `list`, `create` and `patch` on `etcdsnapshotschedules`"),
		Args:        cobra.ExactArgs(1), ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if r.cluster, err = s.ClusterKey(args[0]); err != nil {
				return err
			}
			return r.run(cmd.Context())
		},
	}
	r.addUploadFlags(cmd)
	flags := cmd.Flags()
	flags.StringVar(&r.name, "name", "", "Name of the EtcdSnapshotSchedule (default: the cluster's only one, or else CLUSTER)")
	flags.DurationVar(&r.every, "every", 0, "Time between two snapshots, for example 30m")
	flags.StringVar(&r.cron, "cron", "", "Cron expression, for example \"0 2 * * *\"")
	flags.StringVar(&r.zone, "time-zone", "", "Time zone of --cron, for example Europe/Berlin (default UTC)")
	flags.Int32Var(&r.keep, "keep", 0, "How many snapshots are kept (default: 10 without --to and --keep-for, else all)")
	flags.DurationVar(&r.keepFor, "keep-for", 0, "How long snapshots are kept, for example 168h")
	flags.DurationVar(&r.verifyEvery, "verify-every", 0, "How often the newest snapshot is restored into a temporary member, to verify it")
	flags.BoolVar(&r.continuous, "continuous", false, "Also archive every change, for point-in-time recovery; =false turns it off")
	flags.StringVar(&r.to, "to", "",
		"Where to store them: s3://bucket/prefix, az://container/prefix, gs://bucket/prefix or pvc://claim/directory")
	cli.ExclusiveFlags(cmd, "every", "cron")
	s.DryRunFlag(cmd)
	s.ManifestFlag(cmd)
	return cmd
}

func (r *scheduleOptions) run(ctx context.Context) error {
	kube, err := r.Kubernetes()
	if err != nil {
		return err
	}
	if _, err := remote.GetCluster(ctx, kube, r.cluster); err != nil {
		return err
	}
	schedule, err := r.find(ctx, kube)
	if err != nil {
		return err
	}
	before := schedule.DeepCopy()
	if err := r.change(&schedule.Spec); err != nil {
		return err
	}
	if err := r.check(ctx, kube, schedule); err != nil {
		return err
	}
	if err := warnOfMissingSecrets(ctx, r.Session, kube, schedule.Namespace, schedule.Spec.Destination); err != nil {
		return err
	}
	if err := r.checkManifest(before, schedule); err != nil {
		return err
	}
	if err := r.write(ctx, kube, before, schedule); err != nil {
		return err
	}
	return errors.Join(r.PrintManifest(kube, schedule), r.report(schedule))
}

// checkManifest warns if a GitOps tool manages the schedule. It refuses to change the store type, such as s3 to pvc:
// the next sync would merge the old and the new store into an invalid destination.
func (r *scheduleOptions) checkManifest(before, after *v1alpha2.EtcdSnapshotSchedule) error {
	warning := cli.GitOpsWarning(before)
	switch {
	case warning == "":
		return nil
	case cli.IsInGit(before, "destination") && schemeOf(before) != schemeOf(after):
		return fmt.Errorf("changing the store type would make the manifest of %s invalid, and a forced sync then deletes the schedule: "+
			"change spec.destination in Git", before.Name)
	}
	return r.Fprintf(r.ErrOut, "Warning: %s.\n", warning)
}

func schemeOf(schedule *v1alpha2.EtcdSnapshotSchedule) string {
	at, _ := task.DestinationOf(schedule)
	scheme, _, _ := strings.Cut(task.URI(at), ":")
	return scheme
}

// write creates or changes the schedule, and fails if a GitOps tool reverts the change.
func (r *scheduleOptions) write(ctx context.Context, kube client.Client, before, schedule *v1alpha2.EtcdSnapshotSchedule) (err error) {
	if schedule.ResourceVersion == "" {
		err = kube.Create(ctx, schedule)
	} else {
		err = kube.Patch(ctx, schedule, client.MergeFrom(before))
	}
	if err != nil {
		return fmt.Errorf("write EtcdSnapshotSchedule %s: %w", schedule.Name, err)
	}
	return r.WatchForRevert(ctx, before, func() error {
		now, err := r.find(ctx, kube)
		if err == nil && !equality.Semantic.DeepEqual(now.Spec, schedule.Spec) {
			return cli.RevertedError(before)
		}
		return err
	})
}

// report says what the schedule does from now on.
func (r *scheduleOptions) report(schedule *v1alpha2.EtcdSnapshotSchedule) error {
	at, _ := task.DestinationOf(schedule)
	if r.DryRun {
		return r.PrintDryRun("let schedule %s take snapshots: %s, stored at %s. %s",
			schedule.Name, schedule.Spec.Schedule, strings.TrimSuffix(task.URI(at), "/"), settingsText(schedule.Spec))
	}
	next := "The schedule is suspended"
	if due := NextRun(schedule, r.Clock.Now()); !due.IsZero() {
		next = "The next snapshot is due in " + ui.Between(r.Clock.Now(), due)
		if schedule.Status.LastSuccessfulSnapshot == "" {
			next = "A first snapshot is taken as soon as the cluster has data. The next one is due in " + ui.Between(r.Clock.Now(), due)
		}
	}
	if schedule.Spec.Continuous != nil && !schedule.Spec.Suspend {
		next = "It also archives every change. See what can be restored with: kubectl etcd archive " + r.cluster.Name + "\n" + next
	}
	return r.Fprintf(r.Out, `Schedule %[1]s takes snapshots of %[2]s: %[3]s, stored at %[4]s
%[5]s. Take a snapshot now with: kubectl etcd snapshot create %[2]s --like %[1]s
List the snapshots with: kubectl etcd snapshot list %[2]s
`, schedule.Name, r.cluster.Name, schedule.Spec.Schedule, strings.TrimSuffix(task.URI(at), "/"), next)
}

// settingsText says what a schedule would keep, verify and archive.
func settingsText(spec v1alpha2.EtcdSnapshotScheduleSpec) string {
	keep, keepFor, verifyEvery := "unset", "unset", "unset"
	rules := ptr.Deref(spec.Retention, v1alpha2.SnapshotRetention{})
	if rules.KeepLast != nil {
		keep = fmt.Sprint(*rules.KeepLast)
	}
	if rules.KeepFor != nil {
		keepFor = rules.KeepFor.Duration.String()
	}
	if spec.Verify != nil {
		verifyEvery = spec.Verify.Period.Duration.String()
	}
	return fmt.Sprintf("Settings: --keep %s, --keep-for %s, --verify-every %s, --continuous=%t",
		keep, keepFor, verifyEvery, spec.Continuous != nil)
}

// NextRun returns when a schedule takes its next snapshot, or zero if it takes none.
func NextRun(schedule *v1alpha2.EtcdSnapshotSchedule, now time.Time) time.Time {
	created := schedule.CreationTimestamp.Time
	if created.IsZero() {
		created = now
	}
	next, err := timetable.Parse(schedule.Spec.Schedule, schedule.Spec.TimeZone, created)
	if err != nil || schedule.Spec.Suspend {
		return time.Time{}
	}
	return next(now)
}

// check returns an error if the schedule could never take a snapshot: its expression is invalid or never fires, or its PVC is missing.
// The PVC could be created later, but that is easy to forget.
func (r *scheduleOptions) check(ctx context.Context, kube client.Client, schedule *v1alpha2.EtcdSnapshotSchedule) error {
	next, err := timetable.Parse(schedule.Spec.Schedule, schedule.Spec.TimeZone, r.Clock.Now())
	if err != nil {
		return err
	}
	if next(r.Clock.Now()).IsZero() {
		return fmt.Errorf("the schedule %q never fires: correct --cron", schedule.Spec.Schedule)
	}
	if pvc := missingPVC(ctx, kube, schedule.Namespace, schedule.Spec.Destination); pvc != "" {
		return fmt.Errorf("there is no PersistentVolumeClaim %s: create it first, or omit --to", pvc)
	}
	return nil
}

// find returns the schedule to change, or a new one without a resourceVersion.
func (r *scheduleOptions) find(ctx context.Context, kube client.Client) (*v1alpha2.EtcdSnapshotSchedule, error) {
	existing, err := SchedulesOf(ctx, kube, r.cluster.Namespace, r.cluster.Name)
	if err != nil {
		return nil, err
	}
	for i := range existing {
		isDefault := r.name == "" && len(existing) == 1
		if existing[i].Name == r.name || isDefault {
			return &existing[i], nil
		}
	}
	if r.name == "" && len(existing) > 0 {
		return nil, fmt.Errorf("%s has several schedules: add --name %s", r.cluster.Name, namesOf(existing, " or --name "))
	}
	if r.every == 0 && r.cron == "" {
		return nil, errors.New("a new schedule needs an interval or a cron expression: add --every 6h, or --cron \"0 2 * * *\"")
	}
	created := &v1alpha2.EtcdSnapshotSchedule{Namespace: r.cluster.Namespace, Name: r.name}
	if created.Name == "" {
		created.Name = r.cluster.Name
	}
	created.Spec.ClusterRef.Name = r.cluster.Name
	return created, nil
}

// change applies the flags that were given.
func (r *scheduleOptions) change(spec *v1alpha2.EtcdSnapshotScheduleSpec) error {
	if r.given("every") && r.every <= 0 {
		return errors.New("--every must be a positive duration, for example 30m")
	}
	if r.every > 0 {
		spec.Schedule = "@every " + r.every.String()
	}
	if r.cron != "" {
		spec.Schedule = r.cron
	}
	if r.given("time-zone") {
		spec.TimeZone = r.zone
	}
	r.changeRetention(spec)
	if r.given("verify-every") {
		spec.Verify = nil
		if r.verifyEvery > 0 {
			spec.Verify = &v1alpha2.SnapshotDrill{Period: metav1.Duration{Duration: r.verifyEvery}}
		}
	}
	if err := r.changeDestination(spec); err != nil {
		return err
	}
	return r.changeContinuous(spec)
}

// changeContinuous applies --continuous. It keeps an existing spec.continuous unchanged.
func (r *scheduleOptions) changeContinuous(spec *v1alpha2.EtcdSnapshotScheduleSpec) error {
	switch {
	case r.continuous && spec.Continuous == nil:
		spec.Continuous = &v1alpha2.ContinuousBackup{}
	case r.given("continuous") && !r.continuous:
		spec.Continuous = nil
	}
	if spec.Continuous != nil && !task.InBucket(spec.Destination) {
		return errors.New("continuous backup needs a bucket: add --to s3://bucket/prefix, or --continuous=false")
	}
	return nil
}

// changeDestination applies --to and the flags for a store. Fields without a flag keep their values.
func (r *scheduleOptions) changeDestination(spec *v1alpha2.EtcdSnapshotScheduleSpec) (err error) {
	switch {
	case r.to != "":
		spec.Destination, err = r.Parse(r.to, &spec.Destination)
		return err
	case spec.Destination == v1alpha2.SnapshotLocation{}:
		return r.CheckUnused()
	}
	return r.applyTo(&spec.Destination)
}

// changeRetention changes only the rules whose flags were given. The value 0 removes a rule.
func (r *scheduleOptions) changeRetention(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
	rules := v1alpha2.SnapshotRetention{}
	if spec.Retention != nil {
		rules = *spec.Retention
	}
	if r.given("keep") {
		rules.KeepLast = nil
		if r.keep != 0 {
			rules.KeepLast = &r.keep
		}
	}
	if r.given("keep-for") {
		rules.KeepFor = nil
		if r.keepFor != 0 {
			rules.KeepFor = &metav1.Duration{Duration: r.keepFor}
		}
	}
	spec.Retention = nil
	if rules != (v1alpha2.SnapshotRetention{}) {
		spec.Retention = &rules
	}
}
