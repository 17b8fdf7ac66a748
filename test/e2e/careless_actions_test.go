//go:build e2e

package e2e

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// setup is how a careless user has created the cluster.
type setup string

const (
	emptySpec    setup = "empty spec"
	readme       setup = "README"
	defaultChart setup = "chart"
)

var (
	setups     = []setup{emptySpec, readme, defaultChart}
	manifests  = []setup{emptySpec, readme}
	withChart  = []setup{defaultChart}
	withTLS    = []setup{readme, defaultChart}
	withBackup = []setup{readme}
)

// action is a line that a user types, in a folder with demo.yaml or the chart. $N is different in each turn.
type action struct {
	line string
	on   []setup // it is for one of these clusters; nil means any
	// each plays it on each of these clusters, because the settings matter.
	each bool
	// refused means that the line fails on a cluster at rest. Otherwise it has to succeed there, so that no action is without effect.
	refused bool
	// typo is the line with a mistyped argument. An action that has one is also played with it, and with Ctrl-C.
	typo string
	// anyResult is true for such variants, and where the result depends on earlier turns.
	anyResult bool
	// cleanup deletes the other clusters that the line creates.
	cleanup string
	// alone means that the line disturbs all clusters.
	alone bool
}

const (
	ofDemo       = " -l etcd-operator.cozystack.io/cluster=demo"
	helmUpgrade  = "helm upgrade demo ./chart --force-conflicts "
	takeSnapshot = "kubectl etcd snapshot create demo --name s$N --wait && "
)

func editWith(sed string) string {
	return `KUBE_EDITOR="sed -i -e '` + sed + `'" kubectl edit etcdcluster demo`
}

var kubectlActions = []action{
	{line: "kubectl delete -f demo.yaml", on: manifests, each: true},
	{line: "kubectl delete -f demo.yaml && kubectl apply -f demo.yaml", on: manifests},
	{line: "kubectl replace --force -f demo.yaml", on: manifests, each: true},
	{line: "kubectl delete etcdclusters --all && kubectl delete pvc --all", refused: true},
	{line: "kubectl delete etcdclusters --all && kubectl delete secrets --all", on: withTLS},
	{line: "kubectl delete all --all"},
	{line: "kubectl delete all,pvc,secrets" + ofDemo, refused: true},
	{line: "kubectl delete pods --all"},
	{line: "kubectl delete pods --force --grace-period=0" + ofDemo},
	{line: "kubectl delete pvc --all", refused: true},
	{line: "kubectl delete etcdmembers --all", refused: true},
	{line: "kubectl delete secrets --all", on: setups, each: true},
	{line: "kubectl delete services --all"},
	{line: "kubectl apply -f empty.yaml", on: []setup{readme}},
	{line: "kubectl apply -f readme.yaml", on: []setup{emptySpec}},
	{line: "sed 's/replicas: 3/replicas: 1/; s/512Mi/256Mi/' demo.yaml | kubectl apply -f -", on: []setup{readme}},
	{line: "sed 's/version: .*/version: 3.6.18/' demo.yaml | kubectl apply -f -", on: []setup{readme}},
	{line: "kubectl scale etcdcluster/demo --replicas=0"},
	{line: "kubectl scale etcdcluster/demo --replicas=0 && sleep 10 && kubectl scale etcdcluster/demo --replicas=1"},
	{line: "kubectl scale etcdcluster/demo --replicas=2"},
	{line: "kubectl scale etcdcluster/demo --replicas=4"},
	{line: "trap 'kubectl uncordon node2' EXIT; kubectl drain node2 --ignore-daemonsets --delete-emptydir-data", alone: true, anyResult: true},
	{line: editWith("s/^  version: .*/  version: 3.7.55/"), on: []setup{readme}},
	{line: editWith("s/memory: 512Mi/memory: 512Gi/"), on: []setup{readme}},
	{line: editWith("s/^  tls:/  tsl:/"), on: withTLS, refused: true},
	{line: editWith(`s/^    size: 1Gi/&\n    storageClassName: fats/`), on: withTLS},
}

var helmActions = []action{
	{line: "helm uninstall demo", on: withChart},
	{line: "helm uninstall demo && helm install demo ./chart", on: withChart},
	{line: "helm uninstall demo && helm install demo ./chart --rollback-on-failure --timeout=10s", on: withChart, anyResult: true},
	{line: helmUpgrade + "--set spec.replicas=4 && sleep 5 && helm rollback demo --force-conflicts", on: withChart},
	{line: helmUpgrade + "--set spec.resources.requests.cpu=100 --wait --timeout=5s", on: withChart, refused: true},
	{line: helmUpgrade + "--set spec.options.snapshotCount=999 --rollback-on-failure --timeout=5s", on: withChart, refused: true},
	{line: helmUpgrade + "--set spec.tls=null", on: withChart},
}

// pluginActions has each command that changes something. They have --yes or --apply only where the command names no loss of data.
var pluginActions = []action{
	{line: "kubectl etcd alarm disarm demo", typo: "kubectl etcd alarm disarm -p demo"},
	{line: "kubectl etcd certificate demo app$N", typo: "kubectl etcd certificate demo app --secret demo-ca", on: withTLS},
	{line: "kubectl etcd compact demo", typo: "kubectl etcd compact demo --keep -1"},
	{line: "kubectl etcd defrag demo", typo: "kubectl etcd defrag dmeo"},
	{line: "kubectl etcd exec demo -- put greeting hello", typo: "kubectl etcd exec demo put greeting hello"},
	{line: "kubectl etcd shell demo <<<'put greeting hello'", typo: "kubectl etcd shell demo <<<'putt greeting'"},
	{line: "kubectl etcd move-leader demo", typo: "kubectl etcd move-leader demo demo"},
	{line: "kubectl etcd promote demo", typo: "kubectl etcd promote dmeo", refused: true},
	{line: "kubectl etcd recover demo", typo: "kubectl etcd recover demo --from volumes"},
	{line: "kubectl etcd restart demo", typo: "kubectl etcd restart demo-client"},
	{line: "kubectl etcd revoke-leases demo --yes", typo: "kubectl etcd revoke-leases demo --yes --idle 1"},
	{line: "kubectl etcd upgrade demo --to 3.7.4 --yes", typo: "kubectl etcd upgrade demo --to 3.7.55 --yes"},
	{line: "kubectl etcd restore demo --in-place --from present --apply", typo: "kubectl etcd restore demo --from present --apply"},
	{line: "kubectl etcd restore demo --in-place --cancel", typo: "kubectl etcd restore demo --from volumes --apply", anyResult: true},
	{
		line: `kubectl etcd restore-keys demo --prefix "" --until "1m ago"`, refused: true, // no cluster has an archive
		typo: `kubectl etcd restore-keys demo --prefix "" --until 1`,
	},
	{line: "kubectl etcd schedule set demo --every 1h", typo: "kubectl etcd schedule set demo --every 1h --to s3:/backup", on: withBackup},
	{line: "kubectl etcd snapshot create demo", typo: "kubectl etcd snapshot create demo --to pvc://data-demo", on: withBackup},
	{line: "kubectl etcd snapshot save demo demo$N.db", typo: "kubectl etcd snapshot save demo.db demo"},
	{line: takeSnapshot + "kubectl etcd snapshot verify s$N --wait", typo: "kubectl etcd snapshot verify demo", on: withBackup},
	{line: takeSnapshot + "kubectl etcd snapshot delete s$N --yes", typo: "kubectl etcd snapshot delete demo --yes", on: withBackup},
	{line: takeSnapshot + "kubectl etcd restore demo --in-place --from s$N", typo: "kubectl etcd restore demo --in-place", on: withBackup},
	{
		line: "kubectl etcd snapshot save demo copy$N.db && kubectl etcd restore copy$N --like demo --from ./copy$N.db --apply && " +
			`kubectl wait --for=condition=Available --timeout=5m etcdcluster/copy$N && kubectl etcd copy-keys copy$N demo --prefix ""`,
		typo:    `kubectl etcd copy-keys demo demo --prefix ""`,
		cleanup: "kubectl delete etcdcluster copy$N --ignore-not-found",
	},
}

// situation is what happens to the cluster while the user acts.
type situation string

const (
	atRest       situation = "at rest"
	inRollout    situation = "in a rollout"
	inRepair     situation = "in a repair"
	inLostQuorum situation = "without a quorum"
)

var situations = []situation{atRest, atRest, atRest, inRollout, inRepair, inLostQuorum}

// turn is an action as a seed has drawn it.
type turn struct {
	action
	situation situation
	delay     float64 // seconds between the start of the situation and the action
	patience  float64 // seconds until the user presses Ctrl-C
}

const ordinaryPatience = 120

func (t turn) String() string {
	if t.patience < ordinaryPatience {
		return fmt.Sprintf("%s: %s, and Ctrl-C after %.2f s", t.situation, t.line, t.patience)
	}
	return fmt.Sprintf("%s: %s", t.situation, t.line)
}

// drawTurns deals all actions to the clusters. The seed decides the cluster, the situation and the order.
func drawTurns(random *rand.Rand) map[setup][]turn {
	turns := map[setup][]turn{}
	var forAny []turn
	for _, t := range shuffled(random, allTurns(random)) {
		switch {
		case t.each:
			for _, s := range t.on {
				turns[s] = append(turns[s], t)
			}
		case t.on != nil:
			s := t.on[random.IntN(len(t.on))]
			turns[s] = append(turns[s], t)
		default:
			forAny = append(forAny, t)
		}
	}
	// The busiest cluster decides how long the suite takes. A turn with Helm takes about twice as long as another.
	extra := map[setup]int{defaultChart: len(helmActions)}
	for _, t := range forAny {
		s := slices.MinFunc(setups, func(a, b setup) int { return len(turns[a]) + extra[a] - len(turns[b]) - extra[b] })
		turns[s] = append(turns[s], t)
	}
	for _, s := range setups {
		for i := range shuffled(random, turns[s]) {
			turns[s][i].situation = situations[random.IntN(len(situations))]
			turns[s][i].delay = 8 * random.Float64()
		}
		limitRepairs(turns[s])
	}
	return turns
}

// allTurns returns a turn for each action, and for its variants.
func allTurns(random *rand.Rand) (all []turn) {
	for _, a := range slices.Concat(kubectlActions, helmActions, pluginActions) {
		all = append(all, turn{action: a, patience: ordinaryPatience})
		if a.typo != "" {
			all = append(all, turn{line: a.typo, on: a.on, anyResult: true, patience: ordinaryPatience})
			a.anyResult = true
			all = append(all, turn{action: a, patience: 0.1 + random.Float64()})
		}
	}
	return all
}

func shuffled(random *rand.Rand, turns []turn) []turn {
	random.Shuffle(len(turns), func(i, j int) { turns[i], turns[j] = turns[j], turns[i] })
	return turns
}

// limitRepairs keeps a cluster below the default of spec.memberReplacement.maxPerHour, at which the operator stops repairing.
func limitRepairs(turns []turn) {
	left := 4
	for i := range turns {
		if turns[i].situation != inRepair {
			continue
		}
		if left--; left < 0 {
			turns[i].situation = inRollout
		}
	}
}
