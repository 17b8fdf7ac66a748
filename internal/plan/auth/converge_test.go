package auth

import (
	"os"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// mostAuthSteps limits the steps from any state until nothing is left to do. The operator needs fewer.
const mostAuthSteps = 40

// disturbOneIn shortens the exhaustive tests of this package: they add interference, such as a change of the spec while the operator works,
// to only one state in so many. With INTERRUPT_ALL=1, they add it to every state.
var disturbOneIn = map[bool]int{true: 1, false: 8}[os.Getenv("INTERRUPT_ALL") != ""]

// TestAuthSettlesFromEveryStateWithoutLockingOutTheOperator begins in every possible state. From there it follows every step,
// including steps whose record is lost in a crash, every change of the spec, and every harmful change that others may make.
// Without INTERRUPT_ALL=1, it tries only some of those changes while the operator works. A state is an authWorld: a model of etcd with the
// users root and u and the role r, of the spec, and of the record in which the operator remembers its own users, roles and passwords.
func TestAuthSettlesFromEveryStateWithoutLockingOutTheOperator(t *testing.T) {
	seen, rests := map[authWorld]bool{}, map[authWorld]bool{}
	queue := allAuthWorlds()
	for len(queue) > 0 {
		w := queue[len(queue)-1]
		queue = queue[:len(queue)-1]
		if seen[w] {
			continue
		}
		seen[w] = true
		checkAuthWorld(t, w)
		d := Next(w.auth())
		checkAuthDecision(t, w, d)
		checkAuthRests(t, w, d, rests)
		worlds := []authWorld{w.afterStep(t, d.Step, false), w.afterStep(t, d.Step, true)}
		if d.Status != progress.Progressing || len(seen)%disturbOneIn == 0 {
			worlds = append(worlds, w.changes()...)
		}
		for _, next := range worlds {
			if !seen[next] {
				queue = append(queue, next)
			}
		}
	}
	t.Logf("%d worlds", len(seen))
}

// changes returns the states that follow from changes by others: another spec, a change of the members' health, and damage to the
// operator's user u or role r.
func (w authWorld) changes() (worlds []authWorld) {
	for want := range authWants {
		next := w
		next.want = want
		worlds = append(worlds, next)
	}
	next := w
	next.allHealthy = !w.allHealthy
	worlds = append(worlds, next)
	if w.u.exists && w.recordedU != absent {
		next = w
		next.u.r = false
		worlds = append(worlds, next)
		next.u = account{}
		worlds = append(worlds, next)
	}
	if w.r && w.recordedR {
		next = w
		next.accessOne, next.accessMany = AccessWrite, AccessReadWrite
		worlds = append(worlds, next)
		next.r, next.accessOne, next.accessMany, next.u.r = false, "", "", false
		worlds = append(worlds, next)
	}
	return worlds
}

// checkAuthWorld checks that the operator can log in without the Secret that the spec names, and that users and roles of others
// are unchanged.
func checkAuthWorld(t *testing.T, w authWorld) {
	t.Helper()
	if w.authOn && w.recordedEnabled && w.root.password != w.recordedRoot && w.root.password != w.next {
		t.Fatalf("no working password of root is on record: %+v", w)
	}
	if w.enabledByOperator && !w.recordedEnabled {
		t.Fatalf("the record does not say that the operator enabled authentication: %+v", w)
	}
	if w.authOn && !w.root.root {
		t.Fatalf("user root does not have role root: %+v", w)
	}
	if w.foreignU && (!w.u.exists || w.u.password != "X" && w.u.password != passwordless || w.u.root) {
		t.Fatalf("a user of others has changed: %+v", w)
	}
	if w.foreignR && (!w.r || w.accessOne != AccessWrite || w.accessMany != "" || w.foreignU && !w.u.r) {
		t.Fatalf("a role of others has changed: %+v", w)
	}
}

// checkAuthDecision checks that d explains itself, either takes a step or waits, and takes no step while etcd rejects the operator.
func checkAuthDecision(t *testing.T, w authWorld, d Decision) {
	t.Helper()
	_, rests := d.Step.(Nothing)
	switch {
	case d.Rule == "" || d.Reason == "" || d.Message == "":
		t.Fatalf("the decision does not say why: %+v", d)
	case rests == (d.RequeueAfter == 0), rests != (d.Status != progress.Progressing):
		if d.RequeueAfter == 0 || d.Rule != "root" {
			t.Fatalf("want either a step or a wait: %+v", d)
		}
	case strings.ContainsAny(d.Message, "ABX"): // the passwords of the model are A, B and X
		t.Fatalf("the message contains a password: %q", d.Message)
	case !rests && w.authOn && !w.auth().Observed.Authenticated:
		t.Fatalf("%#v although etcd rejects the operator: %+v", d.Step, w)
	}
}

// checkAuthRests follows the steps from w until there are none, and checks the final state. rests remembers the states that have passed
// this check already.
func checkAuthRests(t *testing.T, w authWorld, d Decision, rests map[authWorld]bool) {
	t.Helper()
	var path []authWorld
	for len(path) < mostAuthSteps && !rests[w] {
		path = append(path, w)
		if _, done := d.Step.(Nothing); done {
			checkAuthRest(t, w, d)
			rests[w] = true
			break
		}
		w = w.afterStep(t, d.Step, false)
		d = Next(w.auth())
	}
	if !rests[w] {
		t.Fatalf("still working after %d steps, the last one %#v: %+v", mostAuthSteps, d.Step, w)
	}
	for _, w := range path {
		rests[w] = true
	}
}

// checkAuthRest checks a state in which the operator takes no more steps: etcd matches the spec, or the decision reports the obstacle.
func checkAuthRest(t *testing.T, w authWorld, d Decision) {
	t.Helper()
	want, loggedIn := authWants[w.want], w.auth().Observed.Authenticated
	switch {
	case !loggedIn:
		if d.Status != progress.Stalled || w.recordedEnabled {
			t.Fatalf("etcd rejects the operator, but the decision is %+v: %+v", d, w)
		}
		return
	case want.Enabled && want.Root != "" && w.allHealthy && !w.authOn && len(w.auth().missing())+len(w.auth().conflicts()) == 0,
		!want.Enabled && w.authOn && w.recordedEnabled:
		t.Fatalf("authentication enabled is %t: %+v, %+v", w.authOn, d, w)
	case want.Enabled && want.Root != "" && w.authOn &&
		(w.root.password != want.Root || !w.recordedEnabled || w.recordedRoot != want.Root || w.next != ""):
		t.Fatalf("root does not have the password in its Secret: %+v", w)
	case w.u.password == passwordless && w.recordedU != absent && w.recordedU != "":
		t.Fatalf("the record says that user u has a password: %+v", w)
	case w.recordedR && w.foreignR, w.recordedU != absent && w.foreignU:
		t.Fatalf("the record contains a user or role of others: %+v", w)
	}
	checkAuthUsers(t, w, want)
	conflict := len(want.Users) > 0 && (w.foreignU || w.u.password == passwordless) || len(want.Roles) > 0 && w.foreignR
	missing := w.want == 4 || w.want == 6 // the entries of authWants that lack a Secret
	waiting := want.Enabled && !w.authOn
	if fulfilled := d.Status == progress.Ready; fulfilled != (!conflict && !missing && !waiting) {
		t.Fatalf("conflict %t, missing %t, waiting %t, and %+v: %+v", conflict, missing, waiting, d, w)
	}
}

// checkAuthUsers checks that the users and roles of the operator are as declared.
func checkAuthUsers(t *testing.T, w authWorld, want Want) {
	t.Helper()
	if !w.foreignR {
		one, many := Access(""), Access("")
		for _, r := range want.Roles {
			one = r.Permissions[0].Access
			if len(r.Permissions) > 1 {
				many = r.Permissions[1].Access
			}
		}
		if w.r != (len(want.Roles) > 0) || w.recordedR != w.r || w.accessOne != one || w.accessMany != many {
			t.Fatalf("role r is not as declared: %+v", w)
		}
	}
	if w.foreignU {
		return
	}
	switch {
	case len(want.Users) == 0:
		if w.u.exists || w.recordedU != absent {
			t.Fatalf("user u exists, but is not declared: %+v", w)
		}
	case want.Users[0].Password == "", w.authOn && w.u.password == passwordless:
	case !w.u.exists || w.u.password != want.Users[0].Password || w.recordedU != w.u.password || w.u.root:
		t.Fatalf("user u is not as declared: %+v", w)
	case w.foreignR && len(want.Roles) > 0 && len(want.Users[0].Roles) > 0: // granted or not, depending on when the role was declared
	case w.u.r != (len(want.Users[0].Roles) > 0 && w.r):
		t.Fatalf("user u does not have the declared roles: %+v", w)
	}
}
