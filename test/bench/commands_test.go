//go:build bench

package bench

import (
	"bufio"
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

const farRoundTrip = 30 * time.Millisecond

// TestCommands times each job with BENCH_KEYS keys and with ten times as many, near the API server and far from it. The values have
// BENCH_VALUE_BYTES on average. BENCH_SEED draws other keys, BENCH_VERSION chooses etcd, and BENCH_ONLY is a pattern for the jobs.
func TestCommands(t *testing.T) {
	keys := intFromEnv(t, "BENCH_KEYS", 20_000)
	table := &commandTable{usual: map[string]cost{}}
	defer table.print()
	for _, factor := range []int{1, 10} {
		t.Run(fmt.Sprint(factor*keys), func(t *testing.T) {
			c := newCommandBench(t, factor*keys)
			for _, j := range jobs {
				if isSelected(j.name) {
					c.measure(j, table)
				}
			}
			if isSelected("writes during usage") {
				c.measureWritesDuringUsage()
			}
			if isSelected("users and roles") {
				c.measureUsers(64*factor/10, table)
			}
		})
	}
}

func isSelected(job string) bool { return regexp.MustCompile(os.Getenv("BENCH_ONLY")).MatchString(job) }

type commandBench struct {
	*snapshotBench
	empty     *benchCluster
	keys      int
	dir       string
	variables []string
	distances map[string]string // kubeconfigs
}

func newCommandBench(t *testing.T, keys int) *commandBench {
	b, err := bed.Connect()
	if err != nil {
		t.Fatal(err)
	}
	namespace, version := b.Namespace(t), cmp.Or(os.Getenv("BENCH_VERSION"), nextVersion)
	create := func(name string, replicas int32) *benchCluster {
		p := &benchCluster{t: t, Bed: b, cluster: &v1alpha2.EtcdCluster{
			Namespace: namespace, Name: name,
			Spec: v1alpha2.EtcdClusterSpec{Version: version, Replicas: &replicas},
		}}
		p.cluster.Spec.Storage.Size = apiresource.MustParse("8Gi")
		p.must(p.Create(t.Context(), p.cluster))
		return p
	}
	c := &commandBench{keys: keys, dir: t.TempDir()}
	c.snapshotBench, c.empty = &snapshotBench{benchCluster: create("bench", 3)}, create("empty", 1)
	c.await("ready", func() bool { return c.ready() && c.empty.ready() })
	c.prepareStore()
	store, programs := c.bucket.Location("", false).S3, filepath.Join(c.Programs(), "etcd-v"+version)
	c.variables = []string{
		"PATH=" + strings.Join([]string{filepath.Join(c.Programs(), "..", "..", "bin"), programs, c.Programs(), os.Getenv("PATH")}, ":"),
		"NAMESPACE=" + namespace, "VERSION=" + version, "BUCKET=" + store.Bucket, "PART=/registry/pods/team-1/",
		fmt.Sprint("REVISION=", c.fill()),
		"STORE=--endpoint " + store.Endpoint + " --region " + store.Region + " --credentials s3",
	}
	if strings.HasPrefix(version, "3.7") {
		c.variables = append(c.variables, "STREAM=--stream")
	}
	c.distances = map[string]string{}
	for distance, roundTrip := range map[string]time.Duration{"near": 0, "far": farRoundTrip} {
		c.distances[distance], err = b.KubeconfigAt(t, namespace, roundTrip)
		c.must(err)
	}
	return c
}

// fill writes keys as Kubernetes has them, and returns the revision. The sizes of the values have a long tail.
func (c *commandBench) fill() int64 {
	mean, random := intFromEnv(c.t, "BENCH_VALUE_BYTES", 256), rand.New(rand.NewPCG(uint64(intFromEnv(c.t, "BENCH_SEED", 1)), 0))
	member, err := etcd.Adapter{}.Dial(etcd.Target{Endpoint: c.address(c.leader())})
	c.must(err)
	defer member.Close()
	editor, _ := etcd.KeyEditorOf(member)
	w := etcd.KeyWriter{Editor: editor, Report: func(etcd.Edit, error) {}}
	kinds, bytes := []string{"pods", "events", "secrets", "configmaps", "leases"}, rand.NewChaCha8([32]byte{})
	for range c.keys {
		key := fmt.Appendf(nil, "/registry/%s/team-%d/%x", kinds[random.IntN(len(kinds))], random.IntN(20), random.Uint64()>>16)
		value := make([]byte, min(int(random.ExpFloat64()*float64(mean)), 1<<20))
		_, _ = bytes.Read(value)
		c.must(w.Add(c.t.Context(), etcd.Edit{Key: key, Value: value, Force: true}))
	}
	c.must(w.Flush(c.t.Context()))
	time.Sleep(time.Second) // etcd commits
	status, err := member.Status(c.t.Context())
	c.must(err)
	fmt.Printf("\n%d keys, %d MB in use\n", c.keys, status.DBSizeInUse/1e6)
	return status.Revision
}

func (p *benchCluster) address(member string) string {
	return "http://" + p.pod(member).Status.PodIP + ":2379"
}

func (c *commandBench) measure(j job, table *commandTable) {
	for _, distance := range []string{"near", "far"} {
		if distance == "far" && j.nearOnly {
			break
		}
		c.run(distance, j.before)
		ours := c.run(distance, j.ours)
		c.run(distance, j.after)
		var peer cost
		if j.peer != "" {
			c.run(distance, j.before)
			peer = c.run(distance, j.peer)
		}
		table.add(j.name, distance, c.keys, ours, peer)
	}
}

// run returns what a script costs. A failure is reported, and the other jobs go on.
func (c *commandBench) run(distance, script string) (spent cost) {
	if script == "" {
		return spent
	}
	c.await("ready", c.empty.ready)
	follower, only := c.follower(), c.empty.refresh().Status.Members[0].Name
	variables := append(os.Environ(), c.variables...)
	variables = append(variables, "KUBECONFIG="+c.distances[distance], "POD="+follower,
		"BENCH="+c.address(follower), "EMPTY="+c.empty.address(only))
	for name, pod := range map[string]string{"FORWARDED": follower, "FORWARDED_EMPTY": only} {
		if strings.Contains(script, "ctl ") {
			address, stop := c.forward(variables, pod)
			defer stop()
			variables = append(variables, name+"="+address)
		}
	}
	var output strings.Builder
	cmd := exec.CommandContext(c.t.Context(), "timeout", "10m", "bash", "-c", commandPrelude+script)
	cmd.Dir, cmd.Env, cmd.Stderr = c.dir, variables, &output
	stop := c.watchMembers()
	err := cmd.Run()
	spent = stop()
	if err != nil {
		c.t.Errorf("%s: %v\n%s", script, err, output.String()[max(0, output.Len()-600):])
	}
	return spent
}

func (c *commandBench) forward(variables []string, pod string) (address string, stop func()) {
	cmd := exec.CommandContext(c.t.Context(), filepath.Join(c.Programs(), "kubectl"), "port-forward", "--address=127.0.0.1", pod, ":2379")
	cmd.Env = variables
	out, err := cmd.StdoutPipe()
	c.must(err)
	c.must(cmd.Start())
	line, err := bufio.NewReader(out).ReadString('\n') // Forwarding from 127.0.0.1:41234 -> 2379
	c.must(err)
	return "http://" + strings.Fields(line)[2], func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
}

// commandTable has a row for each job, distance and size.
type commandTable struct {
	usual map[string]cost // at the smaller size
	rows  []string
}

func (t *commandTable) add(job, distance string, size int, ours, peer cost) {
	ratio := func(a, b time.Duration) string {
		if a == 0 || b == 0 {
			return "-"
		}
		return fmt.Sprintf("%.2f", a.Seconds()/b.Seconds())
	}
	row := fmt.Sprintf("%s\t%s\t%d\t%.2f\t%s\t%s\t%s\t%.2f\t%d", job, distance, size, ours.took.Seconds(), ratio(peer.took, time.Second),
		ratio(ours.took, peer.took), ratio(ours.took, t.usual[job+distance].took), ours.cpu.Seconds(), ours.memory/1e6)
	t.usual[job+distance] = ours
	t.rows = append(t.rows, row)
	fmt.Println(" ", row)
}

func (t *commandTable) print() {
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "\nJOB\tDISTANCE\tSIZE\tSECONDS\tPEER\tRATIO\tGROWTH\tMEMBERS' CPU\tEXTRA MB OF ONE")
	fmt.Fprintln(w, strings.Join(t.rows, "\n"))
	w.Flush()
}
