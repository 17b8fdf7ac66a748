//go:build bench

package bench

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// cost is what a job takes, and what the members pay for it.
type cost struct {
	took, cpu time.Duration
	memory    int64 // the most by which a member has grown, without the pages of its files
}

// watchMembers measures the etcd processes of the namespace until stop is called.
func (c *commandBench) watchMembers() (stop func() cost) {
	var pods corev1.PodList
	c.must(c.List(c.t.Context(), &pods, client.InNamespace(c.cluster.Namespace), client.HasLabels{v1alpha2.LabelMember}))
	before := map[int]cost{}
	for i := range pods.Items {
		pids, _ := bed.Processes(&pods.Items[i], "etcd") // a Pod may have ended
		for _, pid := range pids {
			before[pid] = usageOf(pid)
		}
	}
	var spent cost
	sample := func() {
		spent.cpu = 0
		for pid, was := range before {
			now := usageOf(pid)
			spent.cpu += max(0, now.cpu-was.cpu)
			spent.memory = max(spent.memory, now.memory-was.memory)
		}
	}
	ctx, end := context.WithCancel(c.t.Context())
	var sampling sync.WaitGroup
	sampling.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
			sample()
		}
	})
	began := time.Now()
	return func() cost {
		spent.took = time.Since(began)
		end()
		sampling.Wait()
		sample()
		return spent
	}
}

// usageOf returns the CPU time and the anonymous memory of a process, or zeros if it has ended.
func usageOf(pid int) cost {
	const tick = 10 * time.Millisecond
	field := func(file string, i int) (n int64) {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
		if fields := strings.Fields(string(text)); i < len(fields) {
			n, _ = strconv.ParseInt(fields[i], 10, 64)
		}
		return n
	}
	return cost{
		cpu: time.Duration(field("stat", 13)+field("stat", 14)) * tick, memory: (field("statm", 1) - field("statm", 2)) * int64(os.Getpagesize()),
	}
}

// measureWritesDuringUsage lets 16 clients write through the member that is read.
func (c *commandBench) measureWritesDuringUsage() {
	member := c.follower()
	etcd, err := traffic.Dial(c.address(member))
	c.must(err)
	defer etcd.Close()
	ctx, end := context.WithCancel(c.t.Context())
	var writes atomic.Int64
	var writing sync.WaitGroup
	for i := range 16 {
		writing.Go(func() {
			for ctx.Err() == nil {
				if _, err := etcd.Put(ctx, fmt.Sprint("writer/", i), "value"); err == nil {
					writes.Add(1)
				}
			}
		})
	}
	rate := func(script string) float64 {
		began, before := time.Now(), writes.Load()
		c.run("near", script)
		return float64(writes.Load()-before) / time.Since(began).Seconds()
	}
	alone, during, peer := rate("sleep 3"), rate("e usage --pod "+member), rate(readAll)
	end()
	writing.Wait()
	fmt.Printf("  writes a second: %.0f alone, %.0f %% during usage, %.0f %% during etcdctl get\n", alone, 100*during/alone, 100*peer/alone)
}

// measureUsers declares users with a role of four permissions each. The peer needs neither TLS nor a login.
func (c *commandBench) measureUsers(users int, table *commandTable) {
	var declared, roles []string
	for i := range users {
		declared = append(declared, fmt.Sprintf("{name: u%d, passwordSecretRef: {name: password}, roles: [r%[1]d]}", i))
		roles = append(roles, fmt.Sprintf("{name: r%d, permissions: [{prefix: /a%[1]d, access: Read}, {prefix: /b%[1]d, access: Read}, "+
			"{prefix: /c%[1]d, access: Read}, {prefix: /d%[1]d, access: Read}]}", i))
	}
	c.run("near", `kubectl create secret generic password --from-literal=password=a-long-secret
kubectl apply -f - <<END
{apiVersion: etcd-operator.cozystack.io/v1alpha2, kind: EtcdCluster, metadata: {name: users},
 spec: {replicas: 1, version: $VERSION, tls: {client: {auto: {}}}, auth: {enabled: true, rootCredentialsSecretRef: {name: password}}}}
END
ready users`)
	c.measure(job{name: "certificate", ours: "e certificate users app-$RANDOM", nearOnly: true}, table)
	ours := c.run("near", fmt.Sprintf(`kubectl patch etcdcluster users --type=merge -p 'spec: {auth: {users: [%s], roles: [%s]}}'
ready users AuthReady`, strings.Join(declared, ", "), strings.Join(roles, ", ")))
	peer := c.run("near", fmt.Sprintf(`for i in $(seq %d); do
direct "$EMPTY" role add r$i
for p in a b c d; do direct "$EMPTY" role grant-permission r$i --prefix read /$p$i; done
direct "$EMPTY" user add u$i:a-long-secret
direct "$EMPTY" user grant-role u$i r$i
done`, users))
	table.add("users and roles", "near", users, ours, peer)
}
