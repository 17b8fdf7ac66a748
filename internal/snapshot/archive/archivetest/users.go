package archivetest

import (
	"strings"

	"go.etcd.io/etcd/api/v3/authpb"
	"golang.org/x/crypto/bcrypt"
	"google.golang.org/protobuf/proto"

	"github.com/cozystack/etcd-operator/internal/snapshot/database"
)

// user returns the entry for "name" or "name:password".
func (s *Source) user(login string) database.Entry {
	name, password, hasPassword := strings.Cut(login, ":")
	user := &authpb.User{Name: []byte(name)}
	var err error
	if hasPassword {
		user.Password, err = bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
		s.check(err)
	}
	value, err := proto.Marshal(user)
	s.check(err)
	return database.Entry{Key: user.GetName(), Value: value}
}
