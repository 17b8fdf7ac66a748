// Package storetest provides an in-memory store, and sets up the Azure and Google emulators.
package storetest

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

// Memory is a store.Folder. Its zero value is empty.
type Memory struct {
	// Locked makes Delete only hide objects, as a bucket with Object Lock does.
	Locked bool
	// Now is the clock of the store. Without it, objects have no time.
	Now func() time.Time

	mu      sync.Mutex
	objects map[string]object
	failure error
}

type object struct {
	data          []byte
	hiddenVersion string
	modified      time.Time
	earlier       []object // overwritten versions, oldest first
}

var _ store.Folder = (*Memory)(nil)

// Fail makes all requests fail with err. nil ends that.
func (m *Memory) Fail(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.failure = err
}

// URI implements store.Folder.
func (*Memory) URI() string { return "s3://etcd/demo" }

// Put implements store.Folder.
func (m *Memory) Put(_ context.Context, name string, data []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch o, found := m.objects[name]; {
	case m.failure != nil:
		return m.failure
	case found && o.hiddenVersion == "":
		return fmt.Errorf("write %s/%s: %w", m.URI(), name, store.ErrExists)
	}
	m.write(name, data)
	return nil
}

// Overwrite stores an object although its name is taken. If the store is Locked, the earlier version stays.
func (m *Memory) Overwrite(name string, data []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.write(name, data)
}

func (m *Memory) write(name string, data []byte) {
	stored := object{data: bytes.Clone(data)}
	if m.Now != nil {
		stored.modified = m.Now()
	}
	if old, found := m.objects[name]; found && m.Locked {
		stored.earlier = append(slices.Clone(old.earlier), old.hidden())
	}
	if m.objects == nil {
		m.objects = map[string]object{}
	}
	m.objects[name] = stored
}

func (o object) hidden() object {
	o.hiddenVersion = strconv.Itoa(len(o.earlier) + 1)
	return o
}

func (o object) entry(name string) store.Object {
	return store.Object{Name: name, Bytes: int64(len(o.data)), Modified: o.modified, HiddenVersion: o.hiddenVersion}
}

// Get implements store.Folder.
func (m *Memory) Get(_ context.Context, wanted store.Object) (io.ReadCloser, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	o, found := m.objects[wanted.Name]
	switch {
	case m.failure != nil:
		return nil, m.failure
	case !found:
		return nil, fmt.Errorf("read %s/%s: %w", m.URI(), wanted.Name, store.ErrNotFound)
	}
	if i := slices.IndexFunc(o.earlier, func(v object) bool { return v.hiddenVersion == wanted.HiddenVersion }); i >= 0 {
		o = o.earlier[i]
	}
	return io.NopCloser(bytes.NewReader(o.data)), nil
}

// List implements store.Folder.
func (m *Memory) List(_ context.Context, l store.Listing) iter.Seq2[store.Object, error] {
	return func(yield func(store.Object, error) bool) {
		listed, err := m.list(l)
		if err != nil {
			yield(store.Object{}, err)
			return
		}
		for _, name := range slices.Sorted(maps.Keys(listed)) {
			if slices.ContainsFunc(listed[name], func(o store.Object) bool { return !yield(o, nil) }) {
				return
			}
		}
	}
}

func (m *Memory) list(l store.Listing) (map[string][]store.Object, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	listed := map[string][]store.Object{}
	for name, o := range m.objects {
		rest, matches := strings.CutPrefix(name, l.Prefix)
		entries := o.entries(name, l)
		if folder, _, isDeeper := strings.Cut(rest, "/"); l.Shallow && isDeeper {
			name = l.Prefix + folder + "/"
			entries = []store.Object{{Name: name}}
		}
		if matches && name > l.After && (l.Hidden || o.hiddenVersion == "") {
			listed[name] = entries
		}
	}
	return listed, m.failure
}

func (o object) entries(name string, l store.Listing) (all []store.Object) {
	if l.Hidden && l.EachVersion {
		for _, version := range o.earlier {
			all = append(all, version.entry(name))
		}
	}
	newest := o.entry(name)
	newest.Overwritten = l.Hidden && len(o.earlier) > 0
	return append(all, newest)
}

// Delete implements store.Folder.
func (m *Memory) Delete(_ context.Context, name string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch o, found := m.objects[name]; {
	case m.failure != nil:
		return m.failure
	case found && m.Locked:
		m.objects[name] = o.hidden()
	default:
		delete(m.objects, name)
	}
	return nil
}
