// Package archive has the commands that read a continuous backup: archive and restore-keys. They access the object store
// directly from the user's machine.
package archive

import (
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
)

const storePermissions = "`list` on `etcdsnapshotschedules`, `get` on the core `secrets` of the store; for a store that is a Service, " +
	"in its namespace `get` on core `services`, `list` on core `pods` and `create` on core `pods/portforward`"

// Commands returns the commands of this package.
func Commands(s *cli.Session) []*cobra.Command {
	return []*cobra.Command{archiveCommand(s), restoreKeysCommand(s)}
}

func archiveCommand(s *cli.Session) *cobra.Command {
	q := &search{source: &source{Session: s}}
	var output string
	cmd := &cobra.Command{
		Use:   "archive CLUSTER|URL",
		Short: "Show what a continuous backup can restore, or find the revisions that changed keys",
		Long: `Show the timelines in the archive of a continuous backup: the periods that can be restored, gaps, and snapshots.
With --changes, list the revisions that have written or deleted keys with a prefix, newest first. Values are never shown.
In JSON and YAML, keys are in base64. The table has one row for a run of deletions, and -o wide one for each revision. It
ends with a command that brings back the largest run in the whole period, whatever --limit lists. A pause of ten minutes
ends a run.

Times may be "10m ago", 14:30, "yesterday 14:30", "2026-12-27 09:41 UTC" or 2026-12-27T09:41:07Z. A time without a zone
is local. The output is in UTC.

The plugin reads the object store with the schedule's Secrets, or with those named in the flags. It reaches an in-cluster
store by port forwarding. To use your own credentials, set KUBECTL_ETCD_LOCAL_CREDENTIALS=true and the provider's
environment variables. This is required if the schedule uses only workload identity.

The variables are:
  S3      AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, and optionally AWS_SESSION_TOKEN
  Azure   AZURE_STORAGE_SAS_TOKEN or AZURE_STORAGE_KEY
  Google  GOOGLE_APPLICATION_CREDENTIALS, with the path of a service account key`,
		Example: `  kubectl etcd archive demo
  kubectl etcd archive demo --changes /app/ --deleted --since 6h
  kubectl etcd archive s3://etcd/prod/demo --region eu-west-1 --credentials s3`,
		Annotations: cli.RequiresPermissions("`get` on `etcdclusters`, " + storePermissions),
		Args:        cobra.ExactArgs(1), ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			view, err := q.chooseView(cmd.Flags())
			if err != nil {
				return err
			}
			if err := q.find(cmd.Context(), args[0]); err != nil {
				return err
			}
			return q.addHint(s.Show(cmd.Context(), view, output))
		},
	}
	q.addFlags(cmd)
	flags := cmd.Flags()
	flags.StringArrayVar(&q.keys.prefixes, "changes", nil, `List the changes of the keys with this prefix, as in restore-keys; repeatable`)
	flags.BoolVar(&q.keys.exact, "exact", false, "Treat --changes as an exact key, not a prefix")
	flags.BoolVar(&q.onlyDeleted, "deleted", false, "List only revisions that have deleted a key")
	flags.StringVar(&q.sinceText, "since", "1h ago", "Time of the oldest change to list")
	flags.StringVar(&q.untilText, "until", "", "Time of the newest change to list (default: the end of the archive)")
	flags.IntVar(&q.limit, "limit", 20, "Maximum number of runs and revisions to list; 0 means all")
	cli.OutputFlag(cmd, &output, "table", "wide", "json", "yaml")
	return cmd
}

func (q *search) chooseView(flags *pflag.FlagSet) (cli.View, error) {
	if flags.Changed("changes") {
		return q.view, q.parseFlags()
	}
	for _, name := range []string{"exact", "deleted", "since", "until", "limit"} {
		if flags.Changed(name) {
			return nil, fmt.Errorf("--%s needs --changes PREFIX", name)
		}
	}
	return q.viewTimelines, nil
}

func restoreKeysCommand(s *cli.Session) *cobra.Command {
	r := &keyRestore{source: &source{Session: s}}
	cmd := &cobra.Command{
		Use:   "restore-keys CLUSTER --prefix PREFIX --until TIME",
		Short: "Restore keys to a point in time, in the running cluster",
		Long: `Restore the keys with a prefix to their state at a time or revision, from the archive of a continuous backup. Deleted
keys are recreated, changed keys are overwritten, and newer keys are deleted. Without --apply, only the plan is shown.

In a prefix, /*/ matches any one segment of a key, and /\*/ a segment that is a star.

Clients see ordinary writes with new revisions, in transactions of up to 128 keys. A key that a client changes meanwhile
is skipped, and the exit code is 1. After an interruption, run the printed command to resume.

A key is reattached to its lease if the lease still exists. Otherwise it is skipped, because it may be a stale lock.

The plugin downloads one snapshot into the temporary directory, and holds the selected keys in memory.
See "archive --help" for time formats and object store access.`,
		Example: `  kubectl etcd restore-keys demo --prefix /app/ --until "10m ago"
  kubectl etcd restore-keys demo --prefix /app/ --until-revision 48210 --only-missing --apply
  kubectl etcd restore-keys demo --prefix '/registry/*/team/' --prefix /registry/namespaces/team --until "10m ago"`,
		Annotations: cli.RequiresPermissions("those of `archive` and `copy-keys`; to appear in the history, `patch` on `etcdclusters`"),
		Args:        cobra.ExactArgs(1), ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			r.apply = r.apply && !s.DryRun
			return r.addHint(r.run(cmd.Context(), args[0]))
		},
	}
	r.addFlags(cmd)
	flags := cmd.Flags()
	flags.StringArrayVar(&r.keys.prefixes, "prefix", nil, `Key prefix, in which /*/ is any one segment; "" means all keys; repeatable`)
	flags.BoolVar(&r.keys.exact, "exact", false, "Treat --prefix as an exact key")
	flags.StringVar(&r.until, "until", "", "Time to restore the keys to")
	flags.Int64Var(&r.untilRevision, "until-revision", 0, "Revision to restore the keys to")
	flags.StringVar(&r.from, "from", "", "URL of the archive (default: that of the cluster's schedule)")
	flags.BoolVar(&r.onlyMissing, "only-missing", false, "Only recreate deleted keys: overwrite and delete nothing")
	flags.BoolVar(&r.renewLeases, "renew-leases", false, "Regrant expired or revoked leases with their full TTL, to restore their keys")
	flags.Int64Var(&r.plannedAt, "planned-at", 0, "Revision of the reviewed plan: keys written after it are skipped")
	flags.BoolVar(&r.listAll, "list-all", false, "List each key, instead of the first ten of each kind")
	flags.BoolVar(&r.apply, "apply", false, "Change the keys")
	flags.BoolVarP(&r.apply, "yes", "y", false, "The same as --apply")
	s.DryRunFlag(cmd)
	s.TimeoutFlag(cmd)
	_ = cmd.MarkFlagRequired("prefix") // fails only for a flag that does not exist
	cli.ExclusiveFlags(cmd, "until", "until-revision")
	return cmd
}
