//go:build robustness

package robustness

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cozystack/etcd-operator/test/features"
)

// config describes a cluster.
type config struct {
	version string
	size    int32
	features.Set
}

func (c config) String() string {
	return fmt.Sprintf("etcd %s, %d members, %v", c.version, c.size, c.Set)
}

// leftOut says why processes cannot run a row of the table. All other rows are drawn.
var leftOut = map[features.Name]string{
	features.Restored:   "Pods here run only the launcher and etcd, and no agent that fetches a snapshot",
	features.Standby:    "there is neither a store nor an agent that follows an archive",
	features.Recovery:   "no agent reads volumes, and a recovery may lose writes, which this suite forbids",
	features.TakenOver:  "version 0.5 of the operator does not run here",
	features.Joined:     "the kubelet and the checks take each Pod for a member of the operator",
	features.Autoscaler: "processes have no limits that could be resized",
	features.Growth:     "volumes are folders without a size",
	features.Turns:      "the limits are on, but each cluster has its own operator, so none waits",
	features.ByHand:     "each cluster has to heal without help",
}

// drawFeatures returns the features of a seed that processes can run.
func drawFeatures(seed int) features.Set {
	if *flagPlain {
		return features.Set{features.New}
	}
	drawn := features.Draw(seed).Only(func(f features.Feature) bool { return !f.IsOrigin && leftOut[f.Name] == "" })
	return append(features.Set{features.New}, drawn...)
}

// randomConfig returns a cluster in which at least one of the faults is possible.
func randomConfig(rng *rand.Rand, kinds []fault) config {
	for {
		c := config{versions[rng.IntN(len(versions))], []int32{3, 3, 3, 3, 5, 5, 1}[rng.IntN(7)], drawFeatures(rng.Int())}
		if c.Has(features.Spare) {
			c.size = max(c.size, 3)
		}
		if c.Has(features.InMemory) {
			c.size = 3 // smaller clusters cannot recover, and larger ones are not tested
		}
		if slices.ContainsFunc(kinds, func(f fault) bool { return f.suits(c) }) {
			return c
		}
	}
}

// eachKindConfigs are the clusters that share the faults if each kind runs once. They cover every version, feature and kind. The largest
// cluster is first because it takes longest.
var eachKindConfigs = []config{
	{"3.5.35", 5, features.Set{features.New}},
	{"3.6.16", 3, features.Set{features.New, features.TLS, features.Auth, features.SignedTokens}},
	{"3.7.5", 3, features.Set{features.New, features.Spare, features.TLS, features.Auth}},
	{"3.5.35", 3, features.Set{features.New, features.TLS, features.Auth, features.Network}},
	{"3.6.16", 3, features.Set{features.New, features.InMemory}},
	{"3.7.5", 3, features.Set{features.New, features.Tuning, features.Retention, features.Placement}},
}

func TestEveryFeatureRunsOrHasAReason(t *testing.T) {
	var random []config
	for b := range randomBlocks(catalogue(), 0, 100*blockSize) {
		random = append(random, b.cfg)
	}
	for _, f := range features.Table {
		has := func(c config) bool { return c.Has(f.Name) }
		hasEffect := f.TurnOn != nil || f.Name == features.New
		runs := hasEffect && slices.ContainsFunc(random, has) && slices.ContainsFunc(eachKindConfigs, has)
		if runs == (leftOut[f.Name] != "") {
			t.Errorf("%s runs in both kinds of runs: %t; the reason to leave it out is %q", f.Name, runs, leftOut[f.Name])
		}
	}
}
