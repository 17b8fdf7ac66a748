package etcdfake

import (
	"crypto/x509"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/utils/clock"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// World is a network of etcd members, and the volumes with their data. It is safe for concurrent use.
type World struct {
	clock clock.PassiveClock

	mu              sync.Mutex
	volumes         map[string]*volume
	processes       []*Process         // the running ones, in the order of their start
	firstLogs       map[string]*entry  // first log of each cluster, by its initial members
	cuts            map[[2]string]bool // pairs of peer URLs without a connection
	ailments        map[string]Ailment // by peer URL
	stalled         map[string]bool    // by peer URL
	hidden          map[string]bool    // by client URL
	presented       map[string]*x509.Certificate
	hidesLogins     bool
	corruptions     uint64    // number of calls of Corrupt
	versionsChecked time.Time // when leaders last checked the versions of members
	inject          func(Call) Fault

	defragmentationTime time.Duration // how long members do not respond while they are defragmented
	hashCheckTime       time.Duration
}

// volume is a data directory.
type volume struct {
	formatted bool // it has a WAL
	clusterID uint64
	memberID  uint64
	term      uint64
	log       *entry
	damage    uint64 // 0 while the data matches the log, otherwise different for each call of Corrupt
	storage   string // version of the database, MAJOR.MINOR; empty before 3.6

	dbSize, dbSizeInUse int64
}

// New returns an empty World that takes its time from c.
func New(c clock.PassiveClock) *World {
	return &World{
		clock:     c,
		volumes:   map[string]*volume{},
		firstLogs: map[string]*entry{},
		cuts:      map[[2]string]bool{},
		ailments:  map[string]Ailment{},
		stalled:   map[string]bool{},
		hidden:    map[string]bool{},

		presented: map[string]*x509.Certificate{},
	}
}

// Dialer returns a Dialer for the client URLs of the members.
func (w *World) Dialer() etcd.Dialer { return dialer{w} }

// HasData reports whether a volume has a WAL. etcd uses the same check to find out whether a member has started before.
func (w *World) HasData(volume string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	v := w.volumes[volume]
	return v != nil && v.formatted
}

// LogEnd describes the log on the named volume: its cluster ID, the term and index of its last entry, and its revision.
func (w *World) LogEnd(name string) (clusterID, term, index uint64, revision int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	v := w.volumes[name]
	if v == nil || v.log == nil {
		return 0, 0, 0, 0
	}
	return v.clusterID, v.log.term, v.log.reportedIndex(), v.log.revision()
}

// Wipe empties a volume, and its subdirectories: the volumes named name/... A process that runs on one keeps its data until it ends.
func (w *World) Wipe(name string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.volumes, func(other string, _ *volume) bool { return strings.HasPrefix(other+"/", name+"/") })
}

// Copy replaces the data of volume to with the current data of volume from, as a storage snapshot does.
func (w *World) Copy(from, to string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	data := volume{}
	if v := w.volumes[from]; v != nil {
		data = *v
	}
	w.volumes[to] = &data
}

// KeysOn returns the keys in the log on a volume, and whether Corrupt has changed a value.
func (w *World) KeysOn(volume string) (keys []string, isDamaged bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if v := w.volumes[volume]; v != nil && v.formatted {
		return v.log.keys(), v.damage != 0
	}
	return nil, false
}

// Corrupt damages the data on a volume, so that its hash differs from that of every other volume, even of another corrupted one. This
// remains unnoticed until hashes are compared.
func (w *World) Corrupt(volume string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if v := w.volumes[volume]; v != nil && v.formatted {
		w.corruptions++
		v.damage = w.corruptions
	}
}

// Cut interrupts the connection between the members with these peer URLs.
func (w *World) Cut(peerURL, other string) {
	w.change(func() { w.cuts[[2]string{peerURL, other}] = true })
}

// Heal restores all connections that Cut interrupted.
func (w *World) Heal() { w.change(func() { clear(w.cuts) }) }

// Stall stops the member with this peer URL from replicating new entries, as if it were very slow, until Stall is called with false. The
// member stays connected, but leadership cannot move to it.
func (w *World) Stall(peerURL string, on bool) { w.change(func() { w.stalled[peerURL] = on }) }

// Hide makes the member with this client URL leave all calls unanswered. Its peers can still reach it.
func (w *World) Hide(clientURL string, on bool) { w.change(func() { w.hidden[clientURL] = on }) }

// Call is a request of a client to a member.
type Call struct {
	Endpoint string
	Method   string // as in etcd.Client
	Changes  bool   // the call changes the cluster
}

// Fault is a failure that Inject adds to a call. The zero Fault lets the call run normally.
type Fault struct {
	Err  error // error for the caller
	Done bool  // the member executes the call nevertheless
}

// Inject calls f before each call to decide what goes wrong with it. f may use the World. If f is nil, nothing goes wrong.
func (w *World) Inject(f func(Call) Fault) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.inject = f
}

// Process returns the running member with this client URL, or nil.
func (w *World) Process(clientURL string) *Process {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.find(func(p *Process) bool { return p.args.ClientURL == clientURL })
}

// change runs f under the lock, and then lets the members react to it.
func (w *World) change(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
	w.settle()
}

func (w *World) find(is func(*Process) bool) *Process {
	if i := slices.IndexFunc(w.processes, is); i >= 0 {
		return w.processes[i]
	}
	return nil
}

func (w *World) member(clusterID, memberID uint64) *Process {
	return w.find(func(p *Process) bool { return p.data.clusterID == clusterID && p.data.memberID == memberID })
}

// linked reports whether two running members can exchange messages. rafthttp rejects members of another cluster.
func (w *World) linked(p, q *Process) bool {
	return p.data.clusterID == q.data.clusterID && !p.isCutFrom(q) && !q.isCutFrom(p)
}
