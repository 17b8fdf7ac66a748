package auth

import "slices"

// certificateMessage describes a step for a user that authenticates with a certificate, or returns "". Such a user gets a password that
// no client knows. The usual messages name it, although the spec has none.
func (a State) certificateMessage(step Step) string {
	var user, message string
	switch s := step.(type) {
	case RecordUser:
		user = s.User
		message = "recording that the operator manages user " + user
	case RecordNext:
		user = rootName
		message = "recording that user root will authenticate with a certificate"
	case DeleteUser:
		user = s.User
		message = "deleting user " + user + " to create it again for authentication with a certificate"
	case SetPassword:
		user = s.User
		message = "setting up user " + user + " for authentication with a certificate"
	case RecordPassword:
		user = s.User
		message = "recording that user " + user + " authenticates with a certificate"
	default:
		return ""
	}
	if !a.usesCertificate(user) {
		return ""
	}
	return message
}

func (a State) usesCertificate(user string) bool {
	if user == rootName {
		return a.Want.RootByCertificate
	}
	return slices.ContainsFunc(a.Want.Users, func(u User) bool { return u.Name == user && u.ByCertificate })
}
