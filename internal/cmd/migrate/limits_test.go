package migrate

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
)

func TestFilesPastTheirLimitsGetAShortError(t *testing.T) {
	ca, err := pki.NewCA(pki.CARequest{Cluster: "demo", Now: time.Now(), Random: rand.Reader})
	kubetest.Must(t, err)
	manifest := func(file string) error { _, _, err := readManifest(file); return err }
	password := func(file string) error {
		_, err := (&etcdAccess{user: "root", passwordFile: file}).target()
		return err
	}
	roots := func(file string) error { _, err := (&etcdAccess{ca: file}).target(); return err }
	for name, tc := range map[string]struct {
		read       func(string) error
		text, want string
	}{
		"a long list":       {manifest, strings.Repeat("- a\n", 2<<20), "more than 4096 KiB"},
		"foreign documents": {manifest, strings.Repeat("kind: Pod\n---\n", 2000), "1990 more documents"},
		"a long password":   {password, strings.Repeat("a", 1<<20), "more than 64 KiB"},
		"many certificates": {roots, strings.Repeat(string(pki.NewBundle(ca.Certificate()).PEM()), 1001), "more than 1000"},
	} {
		file := filepath.Join(t.TempDir(), "file")
		kubetest.Must(t, os.WriteFile(file, []byte(tc.text), 0o600))
		if err := tc.read(file); err == nil || !strings.Contains(err.Error(), tc.want) || len(err.Error()) > 2000 {
			t.Errorf("%s: %.300v", name, err)
		}
	}
}
