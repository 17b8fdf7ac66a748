package database

import (
	"go.etcd.io/etcd/api/v3/authpb"
	"google.golang.org/protobuf/proto"

	"github.com/cozystack/etcd-operator/internal/plan/auth"
)

var accessTypes = map[authpb.Permission_Type]auth.Access{
	authpb.Permission_READ: auth.AccessRead, authpb.Permission_WRITE: auth.AccessWrite, authpb.Permission_READWRITE: auth.AccessReadWrite,
}

// DecodeAccess returns the users and roles in the buckets of a database, and the hash of each password.
func DecodeAccess(buckets map[string][]Entry) (observed auth.Observed, hashes map[string]string) {
	hashes = map[string]string{}
	for _, entry := range buckets[string(bucketAuthUsers)] {
		var u authpb.User
		if proto.Unmarshal(entry.Value, &u) == nil {
			observed.Users = append(observed.Users, auth.User{Name: string(u.GetName()), Roles: u.GetRoles()})
			hashes[string(u.GetName())] = string(u.GetPassword())
		}
	}
	for _, entry := range buckets[string(bucketAuthRoles)] {
		var r authpb.Role
		if proto.Unmarshal(entry.Value, &r) != nil {
			continue
		}
		role := auth.Role{Name: string(r.GetName())}
		for _, p := range r.GetKeyPermission() {
			role.Permissions = append(role.Permissions, auth.Permission{
				Key: string(p.GetKey()), RangeEnd: string(p.GetRangeEnd()), Access: accessTypes[p.GetPermType()],
			})
		}
		observed.Roles = append(observed.Roles, role)
	}
	return observed, hashes
}

// UserEntry returns a user without roles as etcd stores it.
func UserEntry(name string, hash []byte) (Entry, error) {
	value, err := proto.Marshal(&authpb.User{Name: []byte(name), Password: hash})
	return Entry{Key: []byte(name), Value: value}, err
}
