package archive

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// source is the archive that a command reads.
type source struct {
	*cli.Session
	location           backup.LocationFlags
	schedule, timeline string
	flags              *pflag.FlagSet // those that say where the archive is

	// find sets these. cluster is nil for a URL.
	namespace string
	cluster   *v1alpha2.EtcdCluster
	at        v1alpha2.SnapshotLocation
}

// addFlags must be called before the command adds other flags, because it records all flags so far as location flags.
func (s *source) addFlags(cmd *cobra.Command) {
	s.location.AddFlags(cmd)
	cmd.Flags().StringVar(&s.schedule, "schedule", "", "Schedule whose archive to read, if the cluster has several")
	s.flags = pflag.NewFlagSet("", pflag.ContinueOnError)
	s.flags.AddFlagSet(cmd.Flags())
	cmd.Flags().StringVar(&s.timeline, "timeline", "", "Only this timeline, by its cluster ID")
}

// givenFlags returns the flags that a suggested command needs to find the same archive.
func (s *source) givenFlags() (text string) {
	s.flags.VisitAll(func(f *pflag.Flag) {
		if f.Changed {
			text += " --" + f.Name + "=" + ui.ShellWord(f.Value.String())
		}
	})
	return text
}

// find locates the archive of a cluster or a URL. Flags replace the settings of the cluster's schedule.
func (s *source) find(ctx context.Context, arg string) (err error) {
	s.timeline = strings.ToLower(s.timeline)
	if s.namespace, err = s.Namespace(); err != nil {
		return err
	}
	var before *v1alpha2.SnapshotLocation
	if !backup.IsLocation(arg) {
		if before, err = s.destinationOf(ctx, arg); err != nil {
			return err
		}
		arg = task.URI(*before)
	} else if s.schedule != "" {
		return errors.New("use either --schedule or the URL of an archive")
	}
	if before == nil && usesLocalCredentials(s.Session) {
		before = placeholderCredentials()
	}
	s.at, err = s.location.Parse(arg, before)
	return err
}

func (s *source) destinationOf(ctx context.Context, cluster string) (*v1alpha2.SnapshotLocation, error) {
	key, err := s.ClusterKey(cluster)
	if err != nil {
		return nil, err
	}
	kube, err := s.Kubernetes()
	if err != nil {
		return nil, err
	}
	if s.cluster, err = remote.GetCluster(ctx, kube, key); err != nil {
		return nil, err
	}
	schedules, err := backup.SchedulesOf(ctx, kube, key.Namespace, key.Name)
	if err != nil {
		return nil, err
	}
	return s.chooseSchedule(schedules)
}

func (s *source) chooseSchedule(all []v1alpha2.EtcdSnapshotSchedule) (at *v1alpha2.SnapshotLocation, err error) {
	var names []string
	for i := range all {
		isDefault := s.schedule == "" && all[i].Spec.Continuous != nil
		if all[i].Name == s.schedule || isDefault {
			at = &all[i].Spec.Destination
			names = append(names, all[i].Name)
		}
	}
	switch name := s.cluster.Name; {
	case len(names) > 1:
		return nil, fmt.Errorf("%s has %d archives: add --schedule with one of %s", name, len(names), strings.Join(names, ", "))
	case at != nil && task.InBucket(*at):
		return at, nil
	case s.schedule != "":
		return nil, fmt.Errorf("%s has no schedule %s with a bucket as destination", name, s.schedule)
	default:
		return nil, fmt.Errorf(`%s has no continuous backup: "kubectl etcd schedule set %[1]s --continuous" starts one. `+
			"To read an earlier archive, add --schedule, or use its URL", name)
	}
}

// addHint appends the flag that may fix an error.
func (s *source) addHint(err error) error {
	switch {
	case errors.Is(err, archive.ErrAmbiguous):
		return fmt.Errorf("%w; use --timeline for that", err)
	case errors.Is(err, encryption.ErrNoKey):
		return fmt.Errorf("%w; name a Secret that has this key with --encryption", err)
	case errors.Is(err, ErrNoAccess) && (errors.Is(err, store.ErrUnreachable) || errors.Is(err, context.DeadlineExceeded)):
		return fmt.Errorf("%w; if this machine reaches the object store at another address, add --endpoint", err)
	}
	return err
}

// restoreCommand returns the command line that restores the selected keys to a point.
func (s *source) restoreCommand(cluster string, keys selection, to archive.Point) string {
	text := "kubectl etcd restore-keys " + cluster + keys.flags("--prefix")
	if s.cluster == nil {
		text += " --from " + ui.ShellWord(task.URI(s.at))
	}
	return fmt.Sprintf("%s%s --timeline %s --until-revision %d", text, s.givenFlags(), to.Timeline, to.Revision)
}

// shellBytes quotes a key for bash and zsh, and escapes control characters. It also escapes spaces, or ui.Page.ScopeCommands could mistake
// a part of the key for a kubectl command, and insert flags there.
func shellBytes(key string) string {
	if ui.Key(key) == key || key == "" {
		return ui.ShellWord(key)
	}
	return printable.ShellBytes(key)
}

// placeholderCredentials returns a location with empty Secret references, for use with the user's own credentials. Parse rejects
// Azure and Google locations that have neither a Secret nor a workload identity. The placeholder Secret is never read.
func placeholderCredentials() *v1alpha2.SnapshotLocation {
	unused := &corev1.LocalObjectReference{}
	return &v1alpha2.SnapshotLocation{
		Azure: &v1alpha2.AzureLocation{CredentialsSecretRef: unused},
		GCS:   &v1alpha2.GCSLocation{CredentialsSecretRef: unused},
	}
}
