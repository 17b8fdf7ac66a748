package auth

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A standby may wait for months, so its spec and Secrets may be older than the users that it replicates from its primary. Applying them
// after a failover would lock clients out. So each declaration that differs from etcd is "held": it is not applied until it changes.
// For example, with three successive passwords of the user app:
//
//	primary   Secret of the standby   etcd after the promotion
//	app-2     app-1                   app-2; "password app" is held with app-1
//	          app-2                   app-2; the hold ends, and nothing is left to do
//	          app-3                   app-3

// Difference is a declared user, password or role that is missing or different in etcd.
type Difference struct {
	Item     string // such as "role app"
	Declared string // as in the spec; for a password, its fingerprint
	Text     string // for messages
}

func roleItem(name string) string     { return "role " + name }
func userItem(name string) string     { return "user " + name }
func passwordItem(name string) string { return "password " + name }

// Differences compares a spec with etcd. refuses reports whether etcd is known to refuse the password of a declared user.
func Differences(want Want, have Observed, refuses func(User) bool) (all []Difference) {
	differs := func(item, declared, format, name string) {
		all = append(all, Difference{item, declared, fmt.Sprintf(format, name)})
	}
	for _, r := range want.Roles {
		declared := permissionsText(r.Permissions)
		if present, exists := have.role(r.Name); !exists {
			differs(roleItem(r.Name), declared, "role %s is declared, but does not exist", r.Name)
		} else if permissionsText(present.Permissions) != declared {
			differs(roleItem(r.Name), declared, "role %s has permissions that differ from spec.auth", r.Name)
		}
	}
	for _, u := range want.Users {
		declared := setText(u.Roles)
		present, exists := have.user(u.Name)
		if !exists {
			differs(userItem(u.Name), declared, "user %s is declared, but does not exist", u.Name)
			continue
		}
		if setText(present.Roles) != declared {
			differs(userItem(u.Name), declared, "user %s has roles that differ from spec.auth", u.Name)
		}
		if u.Password != "" && !u.ByCertificate && refuses(u) {
			differs(passwordItem(u.Name), u.Password, "user %s has a password that differs from its Secret", u.Name)
		}
	}
	return all
}

func setText(all []string) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(all))), ", ")
}

func permissionsText(permissions []Permission) string {
	var all []string
	for _, p := range mergePermissions(permissions) {
		all = append(all, string(p.Access)+" "+p.keys())
	}
	return setText(all)
}

// differences compares the spec with etcd. It prefixes each password fingerprint with KeyID, because fingerprints that were computed
// with different keys cannot be compared.
func (a State) differences() []Difference {
	all := Differences(a.Want, a.Observed, func(u User) bool {
		present, _ := a.Observed.user(u.Name)
		return a.isHeld(passwordItem(u.Name)) || (a.NextPassword(u.Name) != "" && present.Password != u.Password)
	})
	for i, d := range all {
		if isPassword(d.Item) {
			all[i].Declared = a.KeyID + "/" + d.Declared
		}
	}
	return all
}

func isPassword(item string) bool { return strings.HasPrefix(item, passwordItem("")) }

// lacksSecret reports whether an item is the password of a declared user whose Secret cannot be read now.
func (a State) lacksSecret(item string) bool {
	return slices.ContainsFunc(a.Want.Users, func(u User) bool { return passwordItem(u.Name) == item && u.Password == "" })
}

// isHeld reports whether the spec of item is not applied for now, because that could lock out clients of the former primary.
func (a State) isHeld(item string) bool {
	_, isHeld := a.Record.Held[item]
	return isHeld
}

// isComparingWithPrimary reports whether the operator still compares the spec with the users of a former primary.
func (a State) isComparingWithPrimary() bool {
	return a.KeepsPrimaryAuth && !a.Overwrites && a.isJustRestored() && a.Observed.Enabled
}

// holdDifferences places and releases holds. It must run before all rules that change etcd.
func holdDifferences(a State) (Decision, bool) {
	if len(a.Record.Held) == 0 && !a.isComparingWithPrimary() {
		return Decision{}, false
	}
	differences := a.differences()
	for _, item := range slices.Sorted(maps.Keys(a.Record.Held)) {
		if d, ok := a.reviewHold(item, differences); ok {
			return d, ok
		}
	}
	for _, d := range differences {
		if a.isComparingWithPrimary() && !a.isHeld(d.Item) {
			return takeStep(Hold{d.Item, d.Declared}, reasons.KeepingUsers, "keeping the former primary's users and roles: %s", d.Text)
		}
	}
	return Decision{}, false
}

// reviewHold releases a hold only if its declaration is known to have changed.
func (a State) reviewHold(item string, differences []Difference) (Decision, bool) {
	held := a.Record.Held[item]
	i := slices.IndexFunc(differences, func(d Difference) bool { return d.Item == item })
	switch {
	case a.Overwrites:
	case a.lacksSecret(item), i >= 0 && differences[i].Declared == held:
		return Decision{}, false
	case i >= 0 && isPassword(item) && !strings.HasPrefix(held, a.KeyID+"/"):
		return takeStep(Hold{item, differences[i].Declared}, reasons.KeepingUsers, "recording the %s with a new fingerprint key", item)
	}
	return takeStep(Release{item}, reasons.KeepingUsers, "recording that spec.auth applies again to the %s", item)
}

// reportHeld lists the holds. The status is Ready, because clients can authenticate as they did before the promotion.
func reportHeld(a State) (Decision, bool) {
	var texts []string
	for _, d := range a.differences() {
		if a.isHeld(d.Item) {
			texts = append(texts, d.Text)
		}
	}
	if len(texts) == 0 {
		return Decision{}, false
	}
	message := fmt.Sprintf("the former primary's users and roles are kept: %s; update spec.auth and its Secrets, or apply them as they are "+
		"with: kubectl annotate --overwrite etcdcluster %s -n %s etcd-operator.cozystack.io/overwrite-access=all-%s",
		progress.JoinNames(texts), a.Name, a.Namespace, a.UID)
	return Decision{Step: Nothing{}, Status: progress.Ready, Reason: reasons.AccessKept, Message: message,
		RequeueAfter: progress.IdleDelay}, true
}
