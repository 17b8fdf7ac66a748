package encryption_test

import (
	"strings"
	"testing"

	"filippo.io/age"
	"golang.org/x/text/encoding/unicode"

	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
)

func TestKeysAreReadAsPeopleSaveThem(t *testing.T) {
	key, _ := age.GenerateHybridIdentity()
	older, _ := age.GenerateHybridIdentity()
	file := "# created: today\n" + key.String() + "\n\n" + older.String() + "\n"
	windows := strings.ReplaceAll(file, "\n", " \r\n")
	oldMac := strings.ReplaceAll(file, "\n", "\r")
	powerShell, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(windows)
	for i, text := range []string{file, key.String(), windows, "\ufeff" + file + "\ufeff" + file, powerShell, oldMac} {
		if keys, err := encryption.ParseKeys([]byte(text)); err != nil || string(keys.Current()) != key.Recipient().String() {
			t.Errorf("file %d: got the key %q, %v", i, keys.Current(), err)
		}
	}
}

func TestBadKeysAreExplainedButNotShown(t *testing.T) {
	key, _ := age.GenerateHybridIdentity()
	for text, want := range map[string]string{
		"# only a comment": "age-keygen makes a key", key.Recipient().String(): "is a public key",
		key.String()[:60]: "incomplete", key.String() + "\nmy-password": "line 2 does not begin",
	} {
		_, err := encryption.ParseKeys([]byte(text))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), text[len(text)-8:]) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
