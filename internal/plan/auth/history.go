package auth

import (
	"maps"
	"slices"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// maxRemovedNames limits how many removed users, and how many removed roles, the status remembers.
const maxRemovedNames = 500

// History names the users and roles that the operator manages or has removed. Unlike Record, it outlasts a restore in place and a
// recovery, whose data may contain the removed ones.
type History struct {
	Users, Roles []string // removed ones first, in the order of their removal
	DataReplaced bool     // the cluster was rebuilt, and the operator has not finished checking the new data
}

// deleteResurrected deletes the users and roles that restored data has brought back.
func deleteResurrected(a State) (Decision, bool) {
	const why = "it came back with the restored data, and spec.auth no longer declares it"
	if !a.History.DataReplaced {
		return Decision{}, false
	}
	for _, name := range a.History.Users {
		if a.Observed.hasUser(name) && !a.NeedsUser(name) {
			return takeStep(DeleteUser{name}, reasons.KeepingUsers, "deleting user %s: %s", name, why)
		}
	}
	for _, name := range a.History.Roles {
		if a.Observed.hasRole(name) && !a.NeedsRole(name) {
			return takeStep(DeleteRole{name}, reasons.KeepingRoles, "deleting role %s: %s", name, why)
		}
	}
	return Decision{}, false
}

// NextHistory returns the history to store together with a.Record.
func (a State) NextHistory() History {
	h := a.History
	_, returned := deleteResurrected(a)
	users := slices.DeleteFunc(slices.Sorted(maps.Keys(a.Record.Users)), func(name string) bool { return name == rootName })
	return History{
		Users:        h.nextNames(h.Users, users, a.Observed.hasUser),
		Roles:        h.nextNames(h.Roles, slices.Sorted(slices.Values(a.Record.Roles)), a.Observed.hasRole),
		DataReplaced: h.DataReplaced && (returned || !a.Observed.Authenticated || a.isJustRestored()),
	}
}

// nextNames returns the removed names, followed by the managed ones. If a removed name reappears without a restore, someone else
// created it, and it is forgotten.
func (h History) nextNames(known, managed []string, exists func(string) bool) []string {
	removed := slices.DeleteFunc(slices.Clone(known), func(name string) bool {
		return slices.Contains(managed, name) || (!h.DataReplaced && exists(name))
	})
	if !h.DataReplaced { // otherwise the record is incomplete, and managed names would count as removed
		removed = removed[max(0, len(removed)-maxRemovedNames):]
	}
	return append(removed, managed...)
}

func (s Observed) hasUser(name string) bool {
	_, has := s.user(name)
	return has
}
