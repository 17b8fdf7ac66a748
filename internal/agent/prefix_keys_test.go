package agent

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
	unused, err := age.GenerateHybridIdentity()
	p.must(err)
	keys, err := encryption.ParseKeys([]byte(strings.Join([]string{saveWithNewKey(), unused.String(), earlier}, "\n")))
	p.must(err)
	g.Expect(oldKeysInUse(t.Context(), p.memory, keys)).To(Equal(keys.Names()[2:]))

	p.memory.Fail(store.ErrUnreachable)
	needed, err := oldKeysInUse(t.Context(), p.memory, keys)
	g.Expect(err).To(MatchError(store.ErrUnreachable))
	g.Expect(needed).To(Equal(keys.Names()[1:]))
}
