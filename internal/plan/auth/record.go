package auth

import (
	"maps"
	"slices"
)

// With returns the record (what the operator remembers about users, roles and passwords) as it is after the step s.
// It returns false if s changes etcd instead of the record.
func (r Record) With(s Step) (Record, bool) {
	next := r
	next.Users = maps.Clone(r.Users)
	next.Roles = slices.Clone(r.Roles)
	if next.Users == nil {
		next.Users = map[string]string{}
	}
	switch s := s.(type) {
	case RecordAuth:
		next.Enabled = s.Enabled
		if !s.Enabled {
			next.forgetPassword(rootName)
		}
	case RecordAdopted:
		next.Adopted = true
	case RecordNext:
		next.Next = s.Password
	case RenewRoot:
		next.Next = s.Password
		next.forgetPassword(rootName)
	case RecordRole:
		next.Roles = append(next.Roles, s.Role)
	case ForgetRole:
		next.Roles = slices.DeleteFunc(next.Roles, func(role string) bool { return role == s.Role })
	default:
		return next.withUser(s)
	}
	return next, true
}

// ChangesOnlyRecord reports whether a step leaves etcd unchanged.
func ChangesOnlyRecord(s Step) bool {
	_, is := Record{}.With(s)
	return is
}

func (r Record) withUser(s Step) (Record, bool) {
	switch s := s.(type) {
	case Hold:
		r.Held = maps.Collect(maps.All(r.Held))
		r.Held[s.Item] = s.Declared
	case Release:
		r.Held = maps.Clone(r.Held)
		delete(r.Held, s.Item)
	case RecordUser:
		r.Users[s.User] = ""
	case ForgetUser:
		delete(r.Users, s.User)
	case RecordPassword:
		r.Users[s.User] = s.Password
		if s.User == rootName {
			r.Next = ""
		}
	default:
		return r, false
	}
	return r, true
}

func (r Record) forgetPassword(user string) {
	if _, ours := r.Users[user]; ours {
		r.Users[user] = ""
	}
}

// Acknowledged returns the password to record once etcd has acknowledged a step, and false if there is none. While authentication
// is on, root's new password is recorded only after the operator has authenticated with it.
func (s Observed) Acknowledged(step Step) (RecordPassword, bool) {
	user := ""
	password := ""
	switch step := step.(type) {
	case AddUser:
		user = step.User
		password = step.Password
	case SetPassword:
		user = step.User
		password = step.Password
	default:
	}
	return RecordPassword{user, password}, user != "" && (user != rootName || !s.Enabled)
}
