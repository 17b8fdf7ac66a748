package simulation

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/test/features"
)

func TestVotersLoseTheirEtcdMembersWhileTLSChanges(t *testing.T) {
	loseCA := func(p resource.Plane) func(*randomHistory) {
		return func(r *randomHistory) { r.loseSecret(resource.AuthorityName(demo.Name, p)) }
	}
	askFor := func(tls *v1alpha2.EtcdClusterTLS) func(*randomHistory) {
		return func(r *randomHistory) { r.changeSpec(accessOf(clusterSpec{TLS: tls})) }
	}
	for name, c := range map[string]struct {
		before *v1alpha2.EtcdClusterTLS
		change func(*randomHistory)
	}{
		"peer CA":   {ownCAs, loseCA(resource.PeerPlane)},
		"client CA": {ownCAs, loseCA(resource.ClientPlane)},
		"user's CA": {theirCAs, func(r *randomHistory) { r.replaceCA(nil) }},
		"TLS on":    {nil, askFor(ownCAs)},
		"TLS off":   {ownCAs, askFor(nil)},
	} {
		for _, lost := range []int{1, 3} {
			for _, turns := range []int{0, 100} {
				t.Run(fmt.Sprintf("%s, %d after %d turns", name, lost, turns), func(t *testing.T) {
					t.Parallel()
					r := newHistoryWith(t, features.Set{features.TLS}, clusterSpec{TLS: c.before})
					c.change(r)
					r.runTurns(turns)
					urls := r.deleteEtcdMembers(lost)
					release := r.refuseMembers(slices.Collect(maps.Keys(urls))...)
					r.within(20*time.Second, never)
					release()
					r.requireReturnAt(urls)
					r.awaitSpec()
				})
			}
		}
	}
}

// deleteEtcdMembers returns the peer URLs of the deleted members, by name.
func (h *history) deleteEtcdMembers(n int) map[string]string {
	urls := map[string]string{}
	for _, m := range h.members()[:n] {
		h.deleteEtcdMember(&m)
		urls[m.Name] = m.Spec.PeerURL
	}
	return urls
}

// requireReturnAt compares the URLs, because simulated members find each other under any scheme. Real ones do not.
func (x *mixed) requireReturnAt(urls map[string]string) {
	x.t.Helper()
	x.waitFor("the EtcdMembers return", func() bool { return len(x.members()) == 3 })
	for name, want := range urls {
		if got := x.memberNamed(name).Spec.PeerURL; got != want {
			x.t.Errorf("%s returns at %s, want %s", name, got, want)
		}
	}
}

// refuseMembers lets a quota refuse these EtcdMembers.
func (w *world) refuseMembers(names ...string) (release func()) {
	usual := w.validate
	w.validate = func(o client.Object) error {
		if _, isMember := o.(*v1alpha2.EtcdMember); isMember && slices.Contains(names, o.GetName()) {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "etcdmembers"}, o.GetName(), errors.New("exceeded quota"))
		}
		return nil
	}
	return func() { w.validate = usual }
}
