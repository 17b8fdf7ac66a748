package auth

import "slices"

// After returns what etcd has after a step that concerns one user or role.
func (s Observed) After(step Step) Observed {
	s.Users = slices.Clone(s.Users)
	s.Roles = slices.Clone(s.Roles)
	switch step := step.(type) {
	case AddUser:
		s.Users = append(s.Users, User{Name: step.User})
	case DeleteUser:
		s.Users = slices.DeleteFunc(s.Users, func(u User) bool { return u.Name == step.User })
	case AddRole:
		s.Roles = append(s.Roles, Role{Name: step.Role})
	case DeleteRole:
		s.Roles = slices.DeleteFunc(s.Roles, func(r Role) bool { return r.Name == step.Role })
	default:
	}
	for i, u := range s.Users {
		s.Users[i].Roles = u.rolesAfter(step)
	}
	for i, r := range s.Roles {
		s.Roles[i].Permissions = r.permissionsAfter(step)
	}
	return s
}

func (u User) rolesAfter(step Step) []string {
	without := func(role string) []string {
		return slices.DeleteFunc(slices.Clone(u.Roles), func(r string) bool { return r == role })
	}
	if deleted, ok := step.(DeleteRole); ok {
		return without(deleted.Role)
	}
	if revoked, ok := step.(RevokeRole); ok && revoked.User == u.Name {
		return without(revoked.Role)
	}
	if granted, ok := step.(GrantRole); ok && granted.User == u.Name {
		return append(without(granted.Role), granted.Role)
	}
	return u.Roles
}

func (r Role) permissionsAfter(step Step) []Permission {
	if revoked, ok := step.(RevokePermission); ok && revoked.Role == r.Name {
		return slices.DeleteFunc(slices.Clone(r.Permissions), revoked.Permission.sameKeys)
	}
	if granted, ok := step.(GrantPermission); ok && granted.Role == r.Name {
		return append(slices.DeleteFunc(slices.Clone(r.Permissions), granted.Permission.sameKeys), granted.Permission)
	}
	return r.Permissions
}
