package agent

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	. "github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// storeCase has a folder of its own, and the place of a snapshot in it.
type storeCase struct {
	*WithT
	*testStore
	ctx    context.Context
	login  map[string]string
	folder store.Folder
	object store.ObjectHandle
}

func TestEveryStoreKeepsTheContract(t *testing.T) {
	t.Parallel()
	eachStore(t, func(t *testing.T, s *testStore) {
		for claim, check := range map[string]func(*storeCase){
			"listings are complete":             (*storeCase).listings,
			"writes are conditional":            (*storeCase).conditionalWrites,
			"a broken source stores nothing":    (*storeCase).brokenSource,
			"only the owner deletes":            (*storeCase).deletion,
			"deleted versions stay readable":    (*storeCase).hiddenVersions,
			"throttled requests are repeated":   (*storeCase).throttling,
			"cut transfers go on":               (*storeCase).cutConnections,
			"each request uses the last Secret": (*storeCase).changedCredentials,
			"a missing bucket is not empty":     (*storeCase).missingBucket,
		} {
			t.Run(claim, func(t *testing.T) {
				c := &storeCase{WithT: NewWithT(t), testStore: s, ctx: t.Context(), login: s.logins[0]}
				c.open(bucket, "prod ä+%/"+claim)
				check(c)
			})
		}
	})
}

func (c *storeCase) open(bucket, prefix string) {
	access := store.Access{Secret: func(key string) string { return c.login[key] + "\r\n" }}
	var err error
	c.folder, err = store.OpenFolder(task.WithKey(c.in(bucket), prefix), access)
	c.Expect(err).To(Succeed())
	c.object, err = store.OpenObject(task.WithKey(c.in(bucket), prefix+"/a.db"), access)
	c.Expect(err).To(Succeed())
}

func (c *storeCase) names(l store.Listing) (names []string, err error) {
	l.PageSize = 2
	for o, err := range c.folder.List(c.ctx, l) {
		if err != nil {
			return nil, err
		}
		names = append(names, o.Name)
	}
	return names, nil
}

func (c *storeCase) put(names ...string) {
	for _, name := range names {
		c.Expect(c.folder.Put(c.ctx, name, []byte(name))).To(Succeed())
	}
}

func (c *storeCase) get(name string) (string, error) {
	body, err := c.folder.Get(c.ctx, store.Object{Name: name})
	if err != nil {
		return "", err
	}
	defer body.Close()
	data, err := io.ReadAll(body)
	return string(data), err
}

func (c *storeCase) write(uid string, over *store.ObjectInfo, data io.Reader) error {
	return c.object.Write(c.ctx, store.OwnerMetadata{UID: uid, EtcdVersion: "3.6.16"}, over, newHashReader(data))
}

// severalParts returns more data than one request uploads.
func severalParts() io.Reader { return io.LimitReader(rand.Reader, 7<<20) }

func (c *storeCase) listings() {
	for _, hidden := range []bool{false, true} {
		c.Expect(c.names(store.Listing{Hidden: hidden})).To(BeEmpty())
	}
	all := []string{"log/1/a", "log/1/b", "log/1/c", "log/2/a", "log/3/a", "log/z", "top"}
	c.put(all...)
	for _, hidden := range []bool{false, true} {
		c.Expect(c.names(store.Listing{Hidden: hidden})).To(Equal(all))
		c.Expect(c.names(store.Listing{Hidden: hidden, Prefix: "log/", After: "log/1/b"})).To(Equal(all[2:6]))
		c.Expect(c.names(store.Listing{Hidden: hidden, Prefix: "log/", After: "log/1/bb"})).To(Equal(all[2:6]))
		c.Expect(c.names(store.Listing{Hidden: hidden, Prefix: "log/", Shallow: true})).To(ConsistOf("log/1/", "log/2/", "log/3/", "log/z"))
	}
	canceled, cancel := context.WithCancel(c.ctx)
	cancel()
	c.ctx = canceled
	c.Expect(c.names(store.Listing{})).Error().To(MatchError(context.Canceled))
}

func (c *storeCase) conditionalWrites() {
	c.put("segment")
	c.Expect(c.folder.Put(c.ctx, "segment", []byte("other"))).To(MatchError(store.ErrExists))
	c.Expect(c.get("segment")).To(Equal("segment"))

	c.Expect(c.write("mine", nil, strings.NewReader("first"))).To(Succeed())
	c.Expect(c.write("other", nil, strings.NewReader("small"))).To(MatchError(store.ErrForeign))
	c.Expect(c.write("other", nil, severalParts())).To(MatchError(store.ErrForeign))
	first, err := c.object.Stat(c.ctx)
	c.Expect(first, err).To(And(HaveField("OwnerMetadata", store.OwnerMetadata{UID: "mine", EtcdVersion: "3.6.16"}),
		HaveField("Bytes", int64(5))))
	c.Expect(c.write("mine", first, strings.NewReader("second"))).To(Succeed())
	c.Expect(c.write("mine", first, strings.NewReader("stale"))).NotTo(Succeed())
	c.Expect(c.get("a.db")).To(Equal("second"))
}

func (c *storeCase) brokenSource() {
	broken := errors.New("the member has stopped")
	for _, start := range []io.Reader{strings.NewReader("little"), severalParts()} {
		c.Expect(c.write("mine", nil, io.MultiReader(start, iotest.ErrReader(broken)))).To(Equal(broken))
		c.Expect(c.object.Stat(c.ctx)).To(BeNil())
	}
}

func (c *storeCase) deletion() {
	c.Expect(c.write("mine", nil, strings.NewReader("data"))).To(Succeed())
	c.Expect(c.object.Delete(c.ctx, &store.ObjectInfo{UID: "other"})).To(MatchError(store.ErrForeign))
	for range 2 {
		c.Expect(c.object.Delete(c.ctx, &store.ObjectInfo{UID: "mine"})).To(Succeed())
		c.Expect(c.object.Stat(c.ctx)).To(BeNil())
	}
	c.Expect(c.folder.Delete(c.ctx, "never")).To(Succeed())
	c.Expect(c.get("never")).Error().To(MatchError(store.ErrNotFound))
}

func (c *storeCase) hiddenVersions() {
	c.put("1/a", "2/a", "2/b")
	c.Expect(errors.Join(c.folder.Delete(c.ctx, "1/a"), c.folder.Delete(c.ctx, "2/b"))).To(Succeed())
	c.Expect(c.names(store.Listing{})).To(ConsistOf("2/a"))
	if !c.keepsDeleted { // Azurite has no versions
		c.Expect(c.names(store.Listing{Hidden: true})).To(ConsistOf("2/a"))
		return
	}
	c.Expect(c.names(store.Listing{Hidden: true})).To(HaveExactElements("1/a", "2/a", "2/b"))
	c.Expect(c.names(store.Listing{Hidden: true, Shallow: true})).To(ConsistOf("1/", "2/"))
	c.Expect(c.get("1/a")).To(Equal("1/a"))
}

func (c *storeCase) throttling() {
	for _, request := range []func(){
		func() { c.put("a") },
		func() { c.Expect(c.get("a")).To(Equal("a")) },
		func() { c.Expect(c.names(store.Listing{Hidden: true})).To(ConsistOf("a")) },
		func() { c.Expect(c.write("mine", nil, severalParts())).To(Succeed()) },
		func() { c.Expect(c.folder.Delete(c.ctx, "a")).To(Succeed()) },
	} {
		c.throttled.Store(2)
		request()
		c.Expect(c.throttled.Load()).To(BeNumerically("<", 0))
	}
}

func (c *storeCase) cutConnections() {
	c.cutUploads.Store(2)
	c.cutDownloads.Store(2)
	var sent bytes.Buffer
	c.Expect(c.write("mine", nil, io.TeeReader(severalParts(), &sent))).To(Succeed())
	got, err := c.get("a.db")
	c.Expect(got == sent.String(), err).To(BeTrue())
	c.Expect(max(c.cutUploads.Load(), c.cutDownloads.Load())).To(BeNumerically("<", 0))
}

func (c *storeCase) changedCredentials() {
	c.put("a")
	denied := And(MatchError(store.ErrDenied), Not(MatchError(ContainSubstring("wrong"))))
	for _, c.login = range append(c.wrongLogins, nil) {
		c.Expect(c.folder.Put(c.ctx, "b", []byte("b"))).To(denied)
		c.Expect(c.get("a")).Error().To(denied)
		c.Expect(c.names(store.Listing{Hidden: true})).Error().To(denied)
		c.Expect(c.object.Stat(c.ctx)).Error().To(denied)
	}
	for _, c.login = range c.logins {
		c.put(rand.Text())
		c.Expect(c.names(store.Listing{})).To(ContainElement("a"))
	}
}

func (c *storeCase) missingBucket() {
	c.open("missing", "prod")
	c.Expect(c.names(store.Listing{Hidden: true})).Error().To(MatchError(store.ErrNoBucket))
	c.Expect(c.object.Stat(c.ctx)).Error().To(MatchError(store.ErrNoBucket))
	c.Expect(c.get("a")).Error().To(MatchError(store.ErrNoBucket))
	if !c.createsBuckets {
		c.Expect(c.folder.Put(c.ctx, "a", []byte("a"))).To(MatchError(store.ErrNoBucket))
	}
}

func TestEveryStoreWithVersionsRestoresWhatWasOverwritten(t *testing.T) {
	t.Parallel()
	eachStore(t, func(t *testing.T, s *testStore) {
		c, p := &storeCase{WithT: NewWithT(t), testStore: s, ctx: t.Context(), login: s.logins[0]}, newPointTest(t)
		c.open(bucket, "prod")
		p.Roots.StoreLogin = t.TempDir()
		for key, value := range c.login {
			p.must(os.WriteFile(filepath.Join(p.Roots.StoreLogin, key), []byte(value), 0o600))
		}
		p.bucket, p.primary = c.folder, archivetest.New(t, c.folder, archive.Timeline{ID: "a"})
		p.write("second")
		record, _ := p.primary.Pack(p.primary.Snapshot(), "a-1.db")
		p.write("third")
		single := task.Task{Location: task.WithKey(s.in(bucket), "prod/a-1.db"), File: p.task.File, Expect: record.Artifact}
		restores := func() {
			p.fetches(3, "third")
			c.Expect(p.Run(c.ctx, task.Fetch, single)).To(HaveField("Succeeded", true))
		}
		restores()
		if s.overwrite == nil { // Azurite has no versions
			return
		}
		names, err := c.names(store.Listing{})
		p.must(err)
		for _, name := range names {
			p.must(s.overwrite(c.ctx, "prod/"+name, []byte("{}")))
		}
		c.Expect(c.get("a-1.db")).To(Equal("{}"))
		restores()
		for _, name := range names {
			p.must(c.folder.Delete(c.ctx, name))
		}
		restores()
	})
}
