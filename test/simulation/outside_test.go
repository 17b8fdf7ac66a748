package simulation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/egress"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// outside describes a cluster that others run. Its members are numbered from 0.
type outside struct {
	size                     int
	clientScheme, peerScheme string // empty means http
	password, tokenKey       string
	barred                   string // end of the URLs that the operator must not use
	isTwin                   bool   // its members have formed another cluster, which clients avoid
}

func (o outside) args(i int) etcdfake.Args {
	name := fmt.Sprintf("old-%d", i)
	return etcdfake.Args{
		Name: name, Volume: name, Token: "old", Version: "3.6.16", RootPassword: o.password, TokenKey: o.tokenKey,
		ClientURL: fmt.Sprintf("%s://%s.old.sim.svc:2379", cmp.Or(o.clientScheme, "http"), name),
		PeerURL:   fmt.Sprintf("%s://%s.old.sim.svc:2380", cmp.Or(o.peerScheme, "http"), name),
	}
}

func (w *world) locate(_ context.Context, url string) (egress.Destination, error) {
	if w.outside.barred != "" && strings.HasSuffix(url, w.outside.barred) {
		return egress.Destination{}, fmt.Errorf("%s %w", url, egress.ErrNotAllowed)
	}
	_, address, _ := strings.Cut(url, "://")
	return egress.Destination{Address: address, Local: true}, nil
}

func (w *world) outsider(i int) *etcdfake.Process { return w.etcd.Process(w.outside.args(i).ClientURL) }

// servers returns the processes that clients use, on both sides of a join.
func (w *world) servers() []*process {
	all := slices.Clip(w.kubelet.processes)
	for i := range w.outside.size {
		if p := w.outsider(i); p != nil && !w.outside.isTwin {
			all = append(all, &process{Process: p, url: w.outside.args(i).ClientURL})
		}
	}
	return all
}

// startOutside starts all outside members that do not run, with their first flags.
func (w *world) startOutside() {
	var peers []string
	for i := range w.outside.size {
		peers = append(peers, w.outside.args(i).Name+"="+w.outside.args(i).PeerURL)
	}
	for i := range w.outside.size {
		if a := w.outside.args(i); w.outsider(i) == nil {
			a.InitialCluster = strings.Join(peers, ",")
			_, _ = w.etcd.Start(a) // a removed member does not start
		}
	}
}

// join starts a cluster of others, and creates an EtcdCluster that joins it through its first member.
func (w *world) join(o outside, stage v1alpha2.JoinStage) {
	w.outside = o
	w.startOutside()
	w.writer.write(w)
	id, _, _, _ := w.etcd.LogEnd(o.args(0).Volume)
	w.create(3, "")
	w.change(func(s *v1alpha2.EtcdClusterSpec) {
		s.Storage.Size = resource.MustParse("8Gi")
		s.TLS = nil
		s.Join = &v1alpha2.JoinSpec{Endpoints: []string{o.args(0).ClientURL}, ClusterID: observe.FormatID(id), Stage: stage}
	})
}

func (w *world) joinStatus() v1alpha2.JoinStatus {
	return ptr.Deref(w.cluster().Status.Join, v1alpha2.JoinStatus{})
}

func (w *world) setStage(stage v1alpha2.JoinStage) {
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Join.Stage = stage })
}

// followJoin acts as a user who stops the last outside member when the status allows it. It reports whether the stage is reached.
func (w *world) followJoin() bool {
	c, status := w.cluster(), w.joinStatus()
	if c.Status.ObservedGeneration != c.Generation {
		return false
	}
	for _, m := range slices.Backward(status.Members) {
		if p := w.etcd.Process(m.ClientURL); m.MayStop && p != nil {
			p.Stop()
		}
		if m.Role != v1alpha2.MemberRoleUnlisted {
			break
		}
	}
	return status.Reached == c.Spec.Join.Stage
}

// hasReachedStage is followJoin for a world in which etcd has to serve at all times.
func (w *world) hasReachedStage() bool {
	reached := w.followJoin()
	if !slices.ContainsFunc(w.servers(), (*process).Ready) {
		w.t.Fatalf("etcd does not serve: %s", w.describe())
	}
	return reached
}

func (w *world) reachStage(stage v1alpha2.JoinStage) {
	w.t.Helper()
	w.setStage(stage)
	w.waitFor("the stage "+string(stage), w.hasReachedStage)
}

func isOutsider(m etcd.Member) bool { return strings.Contains(m.PeerURLs[0], "//old-") }

// removeByHand removes members without the operator, as far as etcd agrees.
func (w *world) removeByHand(is func(etcd.Member) bool) {
	w.etcd.Inject(nil)
	defer w.etcd.Inject(w.faults.failCall)
	list, _ := w.memberList()
	for _, m := range list.Members {
		if i := slices.IndexFunc(w.servers(), (*process).Ready); i >= 0 && is(m) {
			_ = w.dial(w.servers()[i].url).Remove(w.t.Context(), m.ID)
		}
	}
}

// addItself lets a removed outside member erase its data and return as a voter, as the start script of the Bitnami chart does.
func (w *world) addItself(i int) {
	a, at := w.outside.args(i), slices.IndexFunc(w.servers(), (*process).Ready)
	if at < 0 || w.outsider(i) != nil {
		return
	}
	list, _ := w.memberList()
	if w.servers()[at].AddVoter(a.PeerURL) != nil {
		return
	}
	a.Existing, a.InitialCluster = true, a.Name+"="+a.PeerURL
	for _, m := range list.Members {
		a.InitialCluster += fmt.Sprintf(",%x=%s", m.ID, m.PeerURLs[0])
	}
	w.etcd.Wipe(a.Volume)
	_, err := w.etcd.Start(a)
	w.must(err)
}

// verifySides requires that etcd lists exactly these members, and has every acknowledged write.
func (w *world) verifySides(outsiders, voters, learners int) {
	w.t.Helper()
	var found [3]int
	list, _ := w.memberList()
	for _, m := range list.Members {
		switch {
		case isOutsider(m):
			found[0]++
		case m.Learner:
			found[2]++
		default:
			found[1]++
		}
	}
	if want := [3]int{outsiders, voters, learners}; found != want {
		w.t.Fatalf("outside members, own voters and own learners are %v, want %v: %s", found, want, w.message())
	}
	w.verify()
}
