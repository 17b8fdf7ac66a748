package database

import (
	"bytes"
	"errors"
	"fmt"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/authpb"
	"golang.org/x/crypto/bcrypt"
	"google.golang.org/protobuf/proto"
)

var (
	bucketAuth      = []byte("auth")
	bucketAuthUsers = []byte("authUsers")
	bucketAuthRoles = []byte("authRoles")
	authEnabled     = []byte("authEnabled")
	root            = []byte("root") // the user and the role that etcd requires for authentication
)

// DisableAuth disables authentication in a database, so that etcd serves every client.
func DisableAuth(path string) error {
	err := update(path, func(tx *bbolt.Tx) error {
		auth := tx.Bucket(bucketAuth)
		if auth == nil {
			return nil
		}
		return auth.Put(authEnabled, []byte{0})
	})
	if err != nil {
		return fmt.Errorf("disable authentication: %w", err)
	}
	return nil
}

// SetRoot enables authentication in a database, and gives the user root a password and the root role. Other users stay as they are.
func SetRoot(path, password string) error {
	hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.DefaultCost)
	if err != nil {
		return fmt.Errorf("hash the password of root: %w", err)
	}
	user, err := proto.Marshal(&authpb.User{Name: root, Password: hash, Roles: []string{string(root)}, Options: &authpb.UserAddOptions{}})
	if err != nil {
		return fmt.Errorf("encode user root: %w", err)
	}
	role, err := proto.Marshal(&authpb.Role{Name: root})
	if err != nil {
		return fmt.Errorf("encode role root: %w", err)
	}
	err = update(path, func(tx *bbolt.Tx) error {
		for _, entry := range []struct{ bucket, key, value []byte }{
			{bucketAuthUsers, root, user}, {bucketAuthRoles, root, role}, {bucketAuth, authEnabled, []byte{1}},
		} {
			bucket, err := tx.CreateBucketIfNotExists(entry.bucket)
			if err != nil {
				return err
			}
			if err := bucket.Put(entry.key, entry.value); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("set the password of root: %w", err)
	}
	return nil
}

// ReplaceRoot is like SetRoot, but changes nothing if authentication is disabled in the database. It is for the data
// directory of a member, whose WAL may have writes that the database lacks. Writes from a time without authentication
// name no user, so etcd would reject them if authentication were enabled now.
func ReplaceRoot(path, password string) error {
	if enabled, err := IsAuthEnabled(path); !enabled {
		return err
	}
	return SetRoot(path, password)
}

// IsAuthEnabled reports whether authentication is enabled in a database.
func IsAuthEnabled(path string) (bool, error) {
	enabled := false
	err := update(path, func(tx *bbolt.Tx) error {
		enabled = hasAuth(tx)
		return nil
	})
	if err != nil {
		return false, fmt.Errorf("read whether authentication is enabled: %w", err)
	}
	return enabled, nil
}

func hasAuth(tx *bbolt.Tx) bool {
	auth := tx.Bucket(bucketAuth)
	return auth != nil && bytes.Equal(auth.Get(authEnabled), []byte{1})
}

// DeleteUsers deletes the named users from a database. It ignores unknown names.
func DeleteUsers(path string, names []string) error {
	err := update(path, func(tx *bbolt.Tx) error {
		users, err := tx.CreateBucketIfNotExists(bucketAuthUsers)
		for i := 0; i < len(names) && err == nil; i++ {
			err = users.Delete([]byte(names[i]))
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("delete removed users: %w", err)
	}
	return nil
}

func update(path string, change func(*bbolt.Tx) error) error {
	return recoverPanics(func() error {
		db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: lockTimeout})
		if err != nil {
			return err
		}
		return errors.Join(db.Update(change), db.Close())
	})
}
