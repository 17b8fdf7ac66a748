package simulation

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// newCompared returns three members with databases of this size, some minutes after their first comparison.
func newCompared(t *testing.T, file, inUse int64) *patient {
	t.Helper()
	p := newPatient(t)
	p.comparesData = true
	p.eachTurn = func() { p.runIfDue("consistency", demo) }
	p.expectWithin(2*time.Hour, "the first comparison", func() bool { return p.status().Consistency != nil })
	p.eachTurn = func() {
		for _, process := range p.kubelet.processes {
			process.SetDBSize(file, inUse)
		}
		p.runIfDue("consistency", demo)
	}
	p.within(3*time.Minute, never)
	return p
}

func (x *mixed) processOf(member string) *process {
	if pod := x.findPod(member); pod != nil {
		return x.kubelet.find(pod.UID)
	}
	return nil
}

// votersByData returns the running voters.
func (x *mixed) votersByData() (intact, damaged []string) {
	for _, name := range x.stayingVoters() {
		switch p := x.processOf(name); {
		case p == nil:
		case p.IsDamaged():
			damaged = append(damaged, name)
		default:
			intact = append(intact, name)
		}
	}
	return intact, damaged
}

func (x *mixed) annotateReplace(value string, names ...string) {
	for _, m := range x.members() {
		if slices.Contains(names, m.Name) && m.Annotations[v1alpha2.AnnotationReplace] != value {
			metav1.SetMetaDataAnnotation(&m.ObjectMeta, v1alpha2.AnnotationReplace, value)
			x.must(x.store.Update(x.t.Context(), &m))
		}
	}
}

func (p *patient) isIntact() bool {
	intact, damaged := p.votersByData()
	return len(intact) == 3 && len(damaged) == 0
}

func (p *patient) isReplaced() bool {
	return !slices.Contains(p.stayingVoters(), p.name) && p.isHealed()
}

func TestAChangedValueIsFoundAtEverySize(t *testing.T) {
	for name, tc := range map[string]struct {
		file, inUse int64
		within      time.Duration
	}{
		"5 MiB":                      {5 << 20, 5 << 20, 2 * time.Hour},
		"5 MiB in a file of 100 MiB": {100 << 20, 5 << 20, 2 * time.Hour},
		"100 MiB":                    {100 << 20, 100 << 20, 26 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			p := newCompared(t, tc.file, tc.inUse)
			p.processOf(p.name).Corrupt()
			p.expectWithin(tc.within, "the damaged member is replaced", p.isIntact)
		})
	}
}

func TestAPlannedReplacementDoesNotCopyADamagedLeader(t *testing.T) {
	p := newCompared(t, 70<<20, 70<<20)
	p.processOf(p.leader()).Corrupt()
	p.annotateReplace("true", p.name)
	p.expectWithin(10*time.Minute, "both are replaced", func() bool { return p.isReplaced() && p.isIntact() })
	p.expectWithin(2*time.Hour, "the copies are compared", func() bool { return len(p.status().CopiedFrom) == 0 })
}

func TestAPlannedReplacementGoesOnIfNoComparisonEnds(t *testing.T) {
	p := newCompared(t, 5<<20, 5<<20)
	p.eachTurn = func() {}
	p.annotateReplace("true", p.name)
	p.expectWithin(time.Minute, "the replacement waits", func() bool { return p.reason() == "AwaitingComparison" })
	p.expectWithin(3*time.Minute, "the member is replaced", p.isReplaced)
	if request := p.conditionOf(v1alpha2.ConditionComparisonRequested); request != nil {
		t.Errorf("the request stays: %+v", request)
	}
}

func TestTheOnlyCorrectMemberStaysUntilAPersonDecides(t *testing.T) {
	p := newCompared(t, 70<<20, 70<<20)
	p.processOf(p.leader()).Corrupt()
	p.deleteUnusedPVCOf(p.name)
	p.expectWithin(10*time.Minute, "a repair copies the leader", p.isReplaced)
	intact, damaged := p.votersByData()
	if len(intact) != 1 {
		t.Fatalf("%v are intact", intact)
	}
	p.must(p.processOf(intact[0]).RaiseAlarm(etcd.AlarmCorrupt))
	p.within(3*time.Hour, never)
	if !slices.Contains(p.stayingVoters(), intact[0]) || p.reason() != "DataDisputed" || !slices.Contains(p.status().Risks, "DataUnclear") {
		t.Fatalf("%s has the right data: %s", intact[0], p.summary())
	}
	p.tryToMoveLeader(damaged[0]) // new members must not copy it
	p.annotateReplace(v1alpha2.ReplaceDiverged, damaged...)
	p.expectWithin(10*time.Minute, "only the alarm is left", func() bool { return p.isIntact() && p.reason() == "CorruptionUnclear" })
	kept := p.dial(p.processOf(intact[0]).url)
	alarms, err := kept.Alarms(t.Context())
	p.must(err)
	p.must(kept.Disarm(t.Context(), alarms[0]))
	p.expectWithin(time.Minute, "the cluster is ready", p.isHealed)
	p.verify()
}

func TestAVoterThatHasReceivedASnapshotCountsWithTheSender(t *testing.T) {
	for name, before := range map[string]func(*patient){
		"while it runs": func(*patient) {},
		"after a restart": func(p *patient) { // its counter begins again, and reaches the recorded number
			p.must(p.store.Delete(p.t.Context(), p.podOf(p.name)))
			p.runFor(time.Minute)
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newCompared(t, 5<<20, 5<<20)
			before(p)
			p.processOf(p.leader()).Corrupt()
			p.processOf(p.name).ReceiveSnapshot()
			p.within(3*time.Hour, never)
			if intact, _ := p.votersByData(); len(intact) != 1 || p.reason() != "DataDisputed" {
				t.Errorf("%v are intact: %s", intact, p.summary())
			}
		})
	}
}

func TestACorrectSpareIsNotOutvotedByCopiesOfADamagedLeader(t *testing.T) {
	p := newCompared(t, 5<<20, 5<<20)
	p.addNode("node-d", "zone-d")
	p.addSpare()
	p.processOf(p.leader()).Corrupt()
	followers, _ := p.votersByData()
	for _, p.name = range followers {
		p.deleteUnusedPVCOf(p.name)
		p.expectWithin(10*time.Minute, "the follower is replaced", p.isReplaced)
	}
	p.within(3*time.Hour, never)
	if intact, _ := p.votersByData(); len(intact) == 0 {
		t.Errorf("the right data is lost: %s", p.summary())
	}
}

// changeValue damages one database.
func (r *randomHistory) changeValue(m *v1alpha2.EtcdMember) {
	if p := r.processOf(m.Name); p != nil {
		r.logf("a value changes in the database of %s", m.Name)
		r.hasChangedValue = true
		p.Corrupt()
	}
}

// watchDamage requires that no intact voter is outvoted, and follows the advice of the status if no majority decides.
func (r *randomHistory) watchDamage() {
	check := r.status().Consistency
	if !r.hasChangedValue || check == nil || check.Verdict == v1alpha2.ConsistencyAgreed {
		return
	}
	intact, damaged := r.votersByData()
	for _, m := range r.status().Members {
		if slices.Contains(intact, m.Name) && slices.Contains(check.Diverged, m.MemberID) {
			r.t.Fatalf("the intact member %s is outvoted by %v", m.Name, damaged)
		}
	}
	if len(check.Groups) == 0 || len(intact) == 0 || len(damaged) == 0 {
		return
	}
	r.annotateReplace(v1alpha2.ReplaceDiverged, damaged...)
}

// tryToMoveLeader also works during a CORRUPT alarm, when no member is ready.
func (x *mixed) tryToMoveLeader(to string) {
	leader := x.processOf(x.leader())
	for _, m := range x.status().Members {
		if m.Name == to && leader != nil {
			err := x.dial(leader.url).MoveLeader(x.t.Context(), observe.ParseID(m.MemberID))
			x.logf("the user moves the leadership to %s: %v", to, err)
		}
	}
}

// awaitEqualData allows that all voters have the changed value: other faults may have destroyed each intact database.
func (r *randomHistory) awaitEqualData() {
	if r.hasChangedValue {
		r.expectWithin(27*time.Hour, "the voters have equal data", func() bool {
			intact, damaged := r.votersByData()
			return r.isWhole() && (len(intact) == 0 || len(damaged) == 0)
		})
	}
}
