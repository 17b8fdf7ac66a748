package snapshot

import (
	"strings"
	"testing"

	"filippo.io/age"
	. "github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

func TestTheKeysOfAnEarlierLifeAreFound(t *testing.T) {
	g, p := NewWithT(t), newPointTest(t)
	p.memory.Now = p.Now
	saveWithNewKey := func() string {
		key, err := age.GenerateHybridIdentity()
		p.must(err)
		p.primary.Key = encryption.PublicKey(key.Recipient().String())
		p.primary.Snapshot()
		p.write("later")
		return key.String()
	}
	saveWithNewKey() // this key is lost
	earlier := saveWithNewKey()
	created := p.Now()
	keys, err := encryption.ParseKeys([]byte(strings.Join([]string{saveWithNewKey(), saveWithNewKey(), earlier}, "\n")))
	p.must(err)
	g.Expect(usedBefore(t.Context(), p.memory, keys, created)).To(Equal(keys.Names()[2:]))

	p.memory.Fail(store.ErrUnreachable)
	needed, err := usedBefore(t.Context(), p.memory, keys, created)
	g.Expect(err).To(MatchError(store.ErrUnreachable))
	g.Expect(needed).To(Equal(keys.Names()[1:]))
}
