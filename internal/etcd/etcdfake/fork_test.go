package etcdfake_test

import (
	"slices"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
)

// A fork is a copy of a simulated etcd world. The test writes the key "here" to the original, and the keys "there..." to the fork.
func TestAForkChangesIndependently(t *testing.T) {
	clock := clocktesting.NewFakeClock(time.Unix(0, 0))
	world := etcdfake.New(clock)
	start := func(name string) *etcdfake.Process {
		p, err := world.Start(etcdfake.Args{
			Name: name, PeerURL: "http://" + name + ":2380", ClientURL: "http://" + name + ":2379", Volume: name, Token: "t", Version: "3.6.16",
			InitialCluster: "a=http://a:2380,b=http://b:2380,c=http://c:2380",
		})
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	a, b, c := start("a"), start("b"), start("c")
	put := func(p *etcdfake.Process, key string) {
		t.Helper()
		if err := p.Put(key); err != nil {
			t.Fatal(err)
		}
	}
	put(a, "before")
	fork := world.Fork(clocktesting.NewFakeClock(clock.Now()))
	put(fork.Process("http://a:2379"), "there")
	put(b, "here")
	b.Stop()
	c.Stop()
	if err := a.Put("alone"); err == nil {
		t.Error("a write succeeded although only one of three members runs")
	}
	put(fork.Process("http://b:2379"), "there, too")
	if got, want := a.Keys(), []string{"before", "here"}; !slices.Equal(got, want) {
		t.Errorf("the first world has %v, want %v", got, want)
	}
	if got, want := fork.Process("http://c:2379").Keys(), []string{"before", "there", "there, too"}; !slices.Equal(got, want) {
		t.Errorf("the fork has %v, want %v", got, want)
	}
}
