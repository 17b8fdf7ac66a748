package restore

import (
	"errors"
	"os"
	"testing"

	. "github.com/onsi/gomega"
)

func TestAFileWithoutAnExtensionGetsAHint(t *testing.T) {
	g, missing := NewWithT(t), errors.New("no EtcdSnapshot")
	t.Chdir(t.TempDir())
	g.Expect(hintAtFile(missing, "etcd-snapshot-1")).To(Equal(missing))
	g.Expect(os.WriteFile("etcd-snapshot-1", nil, 0o600)).To(Succeed())
	g.Expect(hintAtFile(missing, "etcd-snapshot-1")).To(MatchError(HaveSuffix("--from ./etcd-snapshot-1")))
}
