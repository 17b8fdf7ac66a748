package maintain

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/status"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/fitness"
)

// MemberLoad is the load of a member during the last refresh interval.
type MemberLoad struct {
	Name   string `json:"name"`
	Leader bool   `json:"leader,omitempty"`
	Role   string `json:"role"` // as in the output of "status"
	// RequestsPerSecond counts client requests, and WritesPerSecond the changes that the member applied.
	RequestsPerSecond float64 `json:"requestsPerSecond"`
	WritesPerSecond   float64 `json:"writesPerSecond"`
	// SlowWrites is how many requests took more than 100 ms to apply, or more than spec.options.warningApplyDuration if that is set.
	SlowWrites int `json:"slowWrites"`
	Watchers   int `json:"watchers"`
	// Lag is how many entries of the leader's Raft log the member has not applied.
	Lag int64 `json:"lag"`
	// CPUMillicores is what etcd has used, and CPULimitMillicores its limit, if it has one.
	CPUMillicores      int64 `json:"cpuMillicores"`
	CPULimitMillicores int64 `json:"cpuLimitMillicores,omitempty"`
	// LacksCPU is CPULimit or Overloaded if the durations include a wait for CPU.
	LacksCPU fitness.Cause `json:"lacksCPU,omitempty"`
	// The 99th percentiles of WAL fsync and backend commit latency, and the mean round trip to the other members. Each is absent if there
	// was no such operation.
	LogMilliseconds      float64 `json:"logMilliseconds,omitempty"`
	DatabaseMilliseconds float64 `json:"databaseMilliseconds,omitempty"`
	NetworkMilliseconds  float64 `json:"networkMilliseconds,omitempty"`

	recommended fitness.Delays
}

// ClusterLoad is the output of "top".
type ClusterLoad struct {
	metav1.TypeMeta `json:",inline"`
	Name            string       `json:"name"`
	Members         []MemberLoad `json:"members"`
}

const topHelp = `Show the current load of the members: requests, writes, disk and network latency. The values cover the last two
seconds, and refresh until you interrupt the command. Without a terminal, or with --once, they are printed once.

Columns:
  REQUESTS/S  client requests per second
  WRITES/S    changes that the member applied per second
  SLOW        how many requests took more than 100 ms to apply (or more than spec.options.warningApplyDuration)
  WATCHERS    how many watches are open on the member
  LAG         how many entries of the leader's Raft log the member has not applied yet
  CPU         millicores that etcd uses, and its limit; near the limit, the latencies include the wait for CPU
  LOG         WAL fsync latency; etcd recommends at most 10 ms
  DATABASE    backend commit latency; etcd recommends at most 25 ms
  NETWORK     mean round trip to the other members; at most half the heartbeat interval is recommended
LOG and DATABASE are 99th percentiles: one operation in a hundred takes longer. "-" means that there was no such operation.

With --keys, it watches a follower for 10 seconds, and shows the writes by directory and by key. It stops early after 64 MiB.

With --clients, it shows who sent the slow requests of the last 10 minutes, the client with the most data first. It reads the
logs of the members, also those from before a crash. etcd logs only requests that took more than 300 ms (or more than
spec.options.warningUnaryRequestDuration), and neither watches nor RangeStream, with which Kubernetes 1.37 lists from
etcd 3.7. REQUESTS/S counts those too.

Both show their result once, and print no values.`

// topFlags are the flags of "top".
type topFlags struct {
	grouping
	output              string
	once, keys, clients bool
	duration, since     time.Duration
}

func topCommand(s *cli.Session) *cobra.Command {
	m := &cli.Target{Session: s}
	var f topFlags
	cmd := &cobra.Command{
		Use:   "top CLUSTER",
		Short: "Show the current load of the members: requests, writes, disk and network latency",
		Long:  topHelp,
		Example: `  kubectl etcd top demo
  kubectl etcd top demo -o json
  kubectl etcd top demo --keys --depth 3
  kubectl etcd top demo --clients --since 1h`,
		Annotations: cli.RequiresPermissions(cli.ReadPermissions + ". With `--clients`: `get` on `etcdclusters` and core `pods/log`, and " +
			"`list` on core `pods`, in all namespaces to name clients there"),
		Args: cobra.ExactArgs(1), ValidArgsFunction: s.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			switch err := f.check(cmd); {
			case err != nil:
				return err
			case f.keys:
				return showWrites(cmd.Context(), m, args, f)
			case f.clients:
				return showClients(cmd.Context(), s, args[0], f)
			}
			view, err := loadView(cmd.Context(), m, args)
			if err != nil {
				return err
			}
			if _, _, tty := ui.TerminalSize(s.Out); tty && !f.once && f.output == "table" {
				return s.Watch(cmd.Context(), view, f.output)
			}
			return s.Show(cmd.Context(), view, f.output)
		},
	}
	cli.OutputFlag(cmd, &f.output, "table", "json", "yaml")
	cmd.Flags().BoolVar(&f.once, "once", false, "Print once instead of refreshing")
	cmd.Flags().BoolVar(&f.keys, "keys", false, "Show which keys are written now")
	cmd.Flags().BoolVar(&f.clients, "clients", false, "Show which Pods sent slow requests")
	cmd.Flags().DurationVar(&f.duration, "duration", 10*time.Second, "With --keys: how long to watch")
	cmd.Flags().DurationVar(&f.since, "since", 10*time.Minute, "With --clients: how far back to read the logs")
	f.addFlags(cmd)
	cli.ExclusiveFlags(cmd, "keys", "clients")
	return cmd
}

// check refuses bad values, and flags that would have no effect.
func (f *topFlags) check(cmd *cobra.Command) error {
	isSet := cmd.Flags().Changed
	switch {
	case !f.keys && (isSet("depth") || isSet("duration")):
		return errors.New("--depth and --duration need --keys")
	case !f.clients && isSet("since"):
		return errors.New("--since needs --clients")
	case !f.keys && !f.clients && isSet("top"):
		return errors.New("--top needs --keys or --clients")
	case f.duration < time.Second:
		return errors.New("--duration must be at least 1s")
	case f.since < time.Second:
		return errors.New("--since must be at least 1s")
	}
	return f.grouping.check()
}

// notesText renders the notes below a result.
func notesText(notes []string, p ui.Page) string {
	if len(notes) == 0 {
		return ""
	}
	text := "\n"
	for _, note := range notes {
		text += p.Field("Note", note, ui.Yellow)
	}
	return text
}

// loadView reads the counters of the members, waits for one RefreshInterval, and returns a function. Each call of that function reads the
// counters again, and renders how they have changed since the previous reading.
func loadView(ctx context.Context, m *cli.Target, args []string) (cli.View, error) {
	o, err := m.Find(ctx, args)
	if err != nil {
		return nil, err
	}
	before, err := readCounters(ctx, m, o)
	if err != nil {
		return nil, err
	}
	tick := m.Clock.NewTicker(cli.RefreshInterval)
	defer tick.Stop()
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-tick.C():
	}
	return func(ctx context.Context) (cli.Result, error) {
		o, err := m.Find(ctx, args)
		if err != nil {
			return cli.Result{}, err
		}
		now, err := readCounters(ctx, m, o)
		if err != nil {
			return cli.Result{}, err
		}
		load := loadOf(o, before, now)
		before = now
		return cli.Result{Text: load.Text, Object: load}, nil
	}, nil
}

// readCounters reads the counters of all members that respond.
func readCounters(ctx context.Context, m *cli.Target, o *remote.Observation) (map[string]etcd.Counters, error) {
	all, err := remote.ForEachMember(ctx, o, m.ReadCounters)
	if len(all) == 0 {
		return nil, errors.Join(fmt.Errorf("no member of %[1]s responded: see kubectl etcd status %[1]s", o.Cluster.Name), err)
	}
	return all, nil
}

func loadOf(o *remote.Observation, before, now map[string]etcd.Counters) ClusterLoad {
	load := ClusterLoad{APIVersion: cli.Schema, Kind: "ClusterLoad", Name: o.Cluster.Name, Members: []MemberLoad{}}
	milliseconds := func(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
	for _, name := range slices.Sorted(maps.Keys(now)) {
		earlier, known := before[name]
		if !known { // a rate needs two readings, so this member appears with the next update
			continue
		}
		i := slices.IndexFunc(o.State.Members, func(m *observe.Member) bool { return m.Object.Name == name })
		m, l := o.PlannerInput.Members[i], now[name].Since(earlier)
		settings := o.State.Members[i].FitnessSettings()
		load.Members = append(load.Members, MemberLoad{
			Name: name, Leader: m.Leader(), Role: status.MemberRole(m, o), Lag: int64(m.Lag),
			RequestsPerSecond: l.Requests, WritesPerSecond: l.Writes, SlowWrites: l.SlowWrites, Watchers: l.Watchers,
			LogMilliseconds: milliseconds(l.LogSync), DatabaseMilliseconds: milliseconds(l.Commit),
			NetworkMilliseconds: milliseconds(settings.RoundTrip(l.RoundTrip)), recommended: settings.Recommended(),
			CPUMillicores: millicores(l.CPU), CPULimitMillicores: millicores(settings.CPULimit), LacksCPU: lackOfCPU(l, settings, m.Slow),
		})
	}
	return load
}

func millicores(cores float64) int64 { return int64(cores*1000 + 0.5) }

// lackOfCPU returns why a member is short of CPU, or "". The cause Overloaded comes from the status that the operator has recorded, because
// the two-second sample of "top" is too short to detect it.
func lackOfCPU(l etcd.Load, settings fitness.Settings, recorded fitness.Cause) fitness.Cause {
	switch {
	case settings.CPULimit > 0 && l.CPU >= fitness.NearLimit*settings.CPULimit:
		return fitness.CPULimit
	case recorded == fitness.Overloaded:
		return recorded
	}
	return ""
}

func (m MemberLoad) cpuCell() ui.Cell {
	c := ui.Cell{Text: fmt.Sprintf("%dm", m.CPUMillicores)}
	if m.CPULimitMillicores > 0 {
		c.Text += fmt.Sprintf("/%dm", m.CPULimitMillicores)
	}
	if m.LacksCPU != "" {
		c.Paint = ui.Yellow
	}
	return c
}

func (load ClusterLoad) cpuNotes() (notes []string) {
	names := map[fitness.Cause][]string{}
	for _, m := range load.Members {
		if m.LacksCPU != "" {
			names[m.LacksCPU] = append(names[m.LacksCPU], m.Name)
		}
	}
	for _, cause := range slices.Sorted(maps.Keys(names)) {
		notes = append(notes, fmt.Sprintf("the latencies of %s include the wait for CPU: %s", strings.Join(names[cause], ", "), cause.Advice()))
	}
	return notes
}

// Text renders a row for each member.
func (load ClusterLoad) Text(p ui.Page) string {
	t := &ui.Table{Columns: []ui.Column{
		{Head: "MEMBER"}, {Head: "ROLE", Priority: 2}, {Head: "REQUESTS/S", Right: true}, {Head: "WRITES/S", Right: true},
		{Head: "SLOW", Right: true, Priority: 4}, {Head: "WATCHERS", Right: true, Priority: 3}, {Head: "LAG", Right: true, Priority: 1},
		{Head: "CPU", Right: true}, {Head: "LOG", Right: true}, {Head: "DATABASE", Right: true}, {Head: "NETWORK", Right: true},
	}}
	duration := func(milliseconds float64, limit time.Duration) ui.Cell {
		c := ui.Cell{Text: "-"}
		switch {
		case milliseconds >= 1000:
			c.Text = fmt.Sprintf("%.1f s", milliseconds/1000)
		case milliseconds > 0:
			c.Text = fmt.Sprintf("%.3g ms", milliseconds)
		}
		if milliseconds > float64(limit.Milliseconds()) {
			c.Paint = ui.Yellow
		}
		return c
	}
	for _, m := range load.Members {
		slow := ui.Cell{Text: ui.Number(int64(m.SlowWrites))}
		if m.SlowWrites > 0 {
			slow.Paint = ui.Yellow
		}
		t.Add(ui.Cell{Text: m.Name}, ui.Cell{Text: m.Role}, ui.Cell{Text: ui.Number(int64(m.RequestsPerSecond + 0.5))},
			ui.Cell{Text: ui.Number(int64(m.WritesPerSecond + 0.5))}, slow, ui.Cell{Text: ui.Number(int64(m.Watchers))},
			ui.Cell{Text: ui.Number(m.Lag)}, m.cpuCell(), duration(m.LogMilliseconds, m.recommended.LogSync),
			duration(m.DatabaseMilliseconds, m.recommended.Commit), duration(m.NetworkMilliseconds, m.recommended.RoundTrip))
	}
	return t.Render(p) + notesText(load.cpuNotes(), p)
}
