//go:build bench

package fleet

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/identity"
)

const rootPassword = "simulated"

// members are all simulated etcds. They share their ports, and the host name of a request tells them apart.
type members struct {
	world   *world
	calls   atomic.Int64
	pages   atomic.Int64 // of metrics
	secrets sync.Map     // data of the Secrets of copies, by name: reading them from the API server would delay handshakes

	mu       sync.Mutex
	clusters map[string]*cluster // by name
	running  map[string]*member  // by name
}

type cluster struct {
	*etcdfake.World
	hangs   bool
	checked time.Time     // when the operator last read its member list
	gap     time.Duration // the longest time between two such reads
}

type member struct {
	etcd.Client // logged in as root
	cluster     *cluster
	process     *etcdfake.Process
	url         string
}

func serveMembers(w *world) *members {
	all := &members{world: w, clusters: map[string]*cluster{}, running: map[string]*member{}}
	options := []grpc.ServerOption{
		grpc.UnaryInterceptor(all.route), grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second}),
	}
	for port, secret := range map[int]string{identity.ClientPort: "-server-tls", identity.PeerPort: "-peer-tls"} {
		own := slices.Clone(options)
		if w.has("tls") || port == identity.PeerPort {
			own = append(own, grpc.Creds(credentials.NewTLS(&tls.Config{
				ClientAuth: tls.RequestClientCert, GetCertificate: all.certificateFrom(secret),
			})))
		}
		server := grpc.NewServer(own...)
		pb.RegisterKVServer(server, answers{})
		pb.RegisterMaintenanceServer(server, answers{})
		pb.RegisterClusterServer(server, answers{})
		pb.RegisterAuthServer(server, answers{})
		listener, err := net.Listen("tcp", fmt.Sprintf("%s:%d", w.ip, port))
		w.must(err)
		go func() { _ = server.Serve(listener) }()
		w.Cleanup(server.Stop)
	}
	all.serveMetrics()
	return all
}

func (all *members) certificateFrom(suffix string) func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	return func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		pod, _ := identity.PodOfHost(hello.ServerName)
		key, secret := client.ObjectKey{Namespace: pod.Namespace, Name: pod.Name + suffix}, &corev1.Secret{}
		if data, known := all.secrets.Load(key.Name); known {
			secret.Data = data.(map[string][]byte)
		} else if err := all.world.kube.Get(hello.Context(), key, secret); err != nil {
			return nil, err
		}
		pair, err := keyPair(secret)
		return &pair, err
	}
}

type memberKey struct{}

func memberOf(ctx context.Context) *member { return ctx.Value(memberKey{}).(*member) }

// find returns the member with a host name, or nil.
func (all *members) find(host string) (m *member, hangs bool) {
	name, _, _ := strings.Cut(host, ".")
	all.mu.Lock()
	defer all.mu.Unlock()
	m = all.running[name]
	return m, m != nil && m.cluster.hangs
}

// route finds the member of a request.
func (all *members) route(ctx context.Context, request any, info *grpc.UnaryServerInfo, answer grpc.UnaryHandler) (any, error) {
	all.calls.Add(1)
	m, hangs := all.find(metadata.ValueFromIncomingContext(ctx, ":authority")[0])
	if m != nil && info.FullMethod == pb.Cluster_MemberList_FullMethodName {
		all.mu.Lock()
		m.cluster.gap, m.cluster.checked = max(m.cluster.gap, time.Since(m.cluster.checked)), time.Now()
		all.mu.Unlock()
	}
	switch {
	case m == nil:
		return nil, status.Error(codes.Unavailable, "connection refused")
	case hangs:
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return answer(context.WithValue(ctx, memberKey{}, m), request)
}

// ensure starts the etcd of a Pod, unless it runs.
func (all *members) ensure(pod *corev1.Pod) (*member, error) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if m := all.running[pod.Name]; m != nil {
		return m, nil
	}
	if all.clusters[pod.Spec.Subdomain] == nil {
		all.clusters[pod.Spec.Subdomain] = &cluster{World: etcdfake.New(clock.RealClock{})}
	}
	args := argsOf(pod)
	m := &member{cluster: all.clusters[pod.Spec.Subdomain], url: args.ClientURL}
	var err error
	if m.process, err = m.cluster.Start(args); err != nil {
		return nil, err
	}
	m.process.SetDBSize(96<<10, 64<<10)
	m.Client, err = m.dialAs(etcd.Root, rootPassword)
	all.running[pod.Name] = m
	return m, err
}

func (m *member) dialAs(user, password string) (etcd.Client, error) {
	return m.cluster.Dialer().Dial(etcd.Target{Endpoint: m.url, Username: user, Password: etcd.NewSecret(password)})
}

func argsOf(pod *corev1.Pod) etcdfake.Args {
	flags := map[string]string{}
	for _, arg := range pod.Spec.Containers[0].Args {
		name, value, _ := strings.Cut(arg, "=")
		flags[name] = value
	}
	args := etcdfake.Args{
		Name: pod.Name, PeerURL: flags["--initial-advertise-peer-urls"], ClientURL: flags["--advertise-client-urls"],
		InitialCluster: flags["--initial-cluster"], Token: flags["--initial-cluster-token"], Volume: flags["--volume"],
		Existing: flags["--initial-cluster-state"] == "existing", Version: etcdVersion,
	}
	if flags["--first-data"] != "" {
		args.RootPassword = rootPassword
	}
	return args
}

func (all *members) stop(name string) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if m := all.running[name]; m != nil {
		m.process.Stop()
		delete(all.running, name)
	}
}

func (all *members) eachCluster(visit func(name string, c *cluster)) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for name, c := range all.clusters {
		visit(name, c)
	}
}

// countSettled counts the members that have agreed on a version with their peers.
func (all *members) countSettled() (n int) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, m := range all.running {
		if s, err := m.Status(all.world.Context()); err == nil && s.StorageVersion != "" {
			n++
		}
	}
	return n
}

// elect makes these members the leaders of their clusters, so that the copied status is true.
func (all *members) elect(names []string) error {
	all.mu.Lock()
	defer all.mu.Unlock()
	ctx, wanted := all.world.Context(), map[*cluster]uint64{}
	for _, name := range names {
		s, err := all.running[name].Status(ctx)
		if err != nil {
			return err
		}
		if s.Leader != s.MemberID {
			wanted[all.running[name].cluster] = s.MemberID
		}
	}
	for _, m := range all.running {
		if id, moves := wanted[m.cluster]; moves && m.MoveLeader(ctx, id) == nil { // only the leader accepts it
			delete(wanted, m.cluster)
		}
	}
	return wantCount(len(names)-len(wanted), len(names))
}
