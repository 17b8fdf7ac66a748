package encryption_test

import (
	"errors"
	"strings"
	"testing"

	"filippo.io/age"
	"golang.org/x/text/encoding/unicode"

	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
)

func TestKeysAreReadAsPeopleSaveThem(t *testing.T) {
	key, _ := age.GenerateHybridIdentity()
	older, _ := age.GenerateX25519Identity() //nolint:staticcheck // users have such keys
	file := "# created: today\n" + key.String() + "\n\n" + older.String() + "\n"
	windows := strings.ReplaceAll(file, "\n", " \r\n")
	oldMac := strings.ReplaceAll(file, "\n", "\r")
	powerShell, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(windows)
	indented := "\t" + strings.ReplaceAll(file, "\n", "\ufeff\t\n  ")
	public := []encryption.PublicKey{encryption.PublicKey(key.Recipient().String()), encryption.PublicKey(older.Recipient().String())}
	for i, text := range []string{file, strings.TrimSpace(file), windows, "\ufeff" + file + "\ufeff" + file, powerShell, oldMac, indented} {
		if keys, err := encryption.ParseKeys([]byte(text)); err != nil || keys.Current() != public[0] || !keys.Has(public[1].Name()) {
			t.Errorf("file %d: got the keys %q, %v", i, keys.Names(), err)
		}
	}
}

// The message is the same for every file, so it cannot have a part of one.
func TestBadKeysAreExplainedButNotShown(t *testing.T) {
	key, _ := age.GenerateHybridIdentity()
	_, want := encryption.ParseKeys(nil)
	if !errors.Is(want, encryption.ErrBadKey) || !strings.Contains(want.Error(), "age-keygen") {
		t.Fatalf("got %v for an empty file", want)
	}
	for i, text := range []string{
		"# only a comment", key.Recipient().String(), key.String()[:60], key.String() + key.String(), key.String() + "\nmy-password",
	} {
		if _, err := encryption.ParseKeys([]byte(text)); err == nil || err.Error() != want.Error() {
			t.Errorf("file %d: got %v", i, err)
		}
	}
}
