package archivetest

import (
	"strings"

	"golang.org/x/crypto/bcrypt"

	"github.com/cozystack/etcd-operator/internal/snapshot/database"
)

// user returns the entry for "name" or "name:password".
func (s *Source) user(login string) database.Entry {
	name, password, hasPassword := strings.Cut(login, ":")
	var hash []byte
	var err error
	if hasPassword {
		hash, err = bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
		s.check(err)
	}
	entry, err := database.UserEntry(name, hash)
	s.check(err)
	return entry
}
