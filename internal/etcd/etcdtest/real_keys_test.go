package etcdtest_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/paging"
)

// keyedMember is a single member that a test fills with keys.
type keyedMember struct {
	*signingCluster
	etcd.KeyEditor
}

func newKeyedMember(t *testing.T, version string) keyedMember {
	c := &signingCluster{processes: newProcesses(t, version), t: t}
	c.start("a", "")
	member, _ := etcd.KeyEditorOf(c.dial("a"))
	c.await(nil, func() error { return member.Read(t.Context()) })
	return keyedMember{c, member}
}

// write creates keys, and counts the refusals.
func (m keyedMember) write(prefix string, keys, valueBytes int) (refusals map[error]int) {
	refusals = map[error]int{}
	w := etcd.KeyWriter{Editor: m, Report: func(_ etcd.Edit, refusal error) { refusals[refusal]++ }}
	value := make([]byte, valueBytes)
	for i := range keys {
		must(m.t, w.Add(m.t.Context(), etcd.Edit{Key: fmt.Appendf(nil, "%s%06d", prefix, i), Value: value}))
	}
	must(m.t, w.Flush(m.t.Context()))
	return refusals
}

func (m keyedMember) read(q etcd.KeyQuery) (keys []string, err error) {
	_, err = m.ReadKeys(within(m.t, 2*time.Minute), q, func(kv etcd.KeyValue) { keys = append(keys, string(kv.Key)) })
	if !slices.IsSorted(keys) || len(slices.Compact(slices.Clone(keys))) != len(keys) {
		m.t.Error("keys are out of order, or repeated")
	}
	return keys, err
}

// growth returns by how much the sum of a metric grows while do runs.
func (m keyedMember) growth(metric string, do func()) float64 {
	sum := func() (all float64) {
		response, err := http.Get(m.MetricsAddress("a") + "/metrics")
		must(m.t, err)
		defer response.Body.Close()
		page, err := io.ReadAll(response.Body)
		must(m.t, err)
		for _, found := range regexp.MustCompile(`(?m)^`+metric+`\S* (\S+)$`).FindAllSubmatch(page, -1) {
			value, _ := strconv.ParseFloat(string(found[1]), 64)
			all += value
		}
		return all
	}
	before := sum()
	do()
	return sum() - before
}

func TestRealMembersSendEachValueOnceInFewRequests(t *testing.T) {
	onEachVersion(t, func(t *testing.T, version string) {
		const large, small = 1_500_000, 20_000
		m := newKeyedMember(t, version)
		m.write("a/", 20, large)
		m.write("b/"+strings.Repeat("long", 50), small, 10)
		var requests, streams float64
		sent := m.growth("etcd_network_client_grpc_sent_bytes_total", func() {
			requests = m.growth("grpc_server_started_total", func() {
				streams = m.growth(`grpc_server_handled_total{grpc_code="OK",grpc_method="RangeStream"`, func() {
					if keys, err := m.read(etcd.KeyQuery{}); err != nil || len(keys) != 20+small {
						t.Errorf("got %d keys, %v", len(keys), err)
					}
				})
			})
		})
		if sent > 20*large+300*small || requests > 100 || (streams > 0) != strings.HasPrefix(version, "3.7") {
			t.Errorf("the member sent %.0f bytes in %.0f responses, of which %.0f were streams", sent, requests, streams)
		}
	})
}

// RangeStream alone would load all large values in one chunk.
func TestRealMembersNeverLoadManyLargeValuesAtOnce(t *testing.T) {
	onEachVersion(t, func(t *testing.T, version string) {
		const count, large = 160, 1_500_000
		m := newKeyedMember(t, version)
		m.write("a/", 5000, 10)
		m.write("b/", count, large)
		sent := m.growth("etcd_network_client_grpc_sent_bytes_total", func() {
			if keys, err := m.read(etcd.KeyQuery{}); err != nil || len(keys) != 5000+count {
				t.Errorf("got %d keys, %v", len(keys), err)
			}
		})
		if refused := sent - count*large; refused > 110e6 {
			t.Errorf("the member has built %.0f MB of responses that were too large", refused/1e6)
		}
	})
}

// Voters of different versions must agree on such a page.
func TestRealPageForAStreamComesInPartsOnEveryVersion(t *testing.T) {
	onEachVersion(t, func(t *testing.T, version string) {
		m := newKeyedMember(t, version)
		m.write("a/", 200, 200_000)
		page, err := m.HashPage(t.Context(), paging.Page{Limit: 118, Stream: true}) // in one response, that would exceed 16 MiB
		if err != nil || page.Keys != 118 || page.Left != 82 || page.Last != "a/000117" {
			t.Errorf("got %+v, %v", page, err)
		}
	})
}

func TestRealCompactionEndsAReadUnlessItMayOutlastThat(t *testing.T) {
	onEachVersion(t, func(t *testing.T, version string) {
		m := newKeyedMember(t, version)
		m.write("a/", 3000, 10)
		for outlasts, want := range map[bool]error{false: etcd.ErrCompacted, true: nil} {
			isCompacted := false
			keys, err := m.read(etcd.KeyQuery{Prefix: "a/", OutlastsCompaction: outlasts, Progress: func(_, _ int64) {
				if !isCompacted {
					isCompacted = true
					put, err := m.direct(t, "a").Put(t.Context(), "other", "")
					must(t, err)
					m.processes.Compact(t, "a", put.Header.Revision)
				}
			}})
			if !errors.Is(err, want) || (len(keys) == 3000) != outlasts {
				t.Errorf("OutlastsCompaction is %t: got %d keys, %v", outlasts, len(keys), err)
			}
		}
	})
}

func TestRealWriterKeepsExistingKeysWithFewTransactions(t *testing.T) {
	onEachVersion(t, func(t *testing.T, version string) {
		m := newKeyedMember(t, version)
		m.write("a/", 1000, 10)
		var got map[error]int
		requests := m.growth("grpc_server_started_total", func() { got = m.write("a/", 2000, 20) })
		if got[nil] != 1000 || got[etcd.ErrKeyChanged] != 1000 || requests > 20 {
			t.Errorf("got %v with %.0f requests", got, requests)
		}
		bytes := 0
		_, err := m.ReadKeys(t.Context(), etcd.KeyQuery{}, func(kv etcd.KeyValue) { bytes += len(kv.Value) })
		if err != nil || bytes != 1000*10+1000*20 {
			t.Errorf("the values have %d bytes, %v", bytes, err)
		}
		if got := m.write("b/", 1, 2<<20); got[etcd.ErrEditTooLarge] != 1 {
			t.Errorf("a value above the limit: got %v", got)
		}
	})
}

func TestRealReadsAndWritesOutlastChangesOfUsers(t *testing.T) {
	onEachVersion(t, func(t *testing.T, version string) {
		const count = 1500
		c := newSigningCluster(t, version)
		editor, _ := etcd.KeyEditorOf(c.root)
		m, admin := keyedMember{c, editor}, c.dial("a")
		m.write("a/", count, 20_000)
		copied, read := 0, 0
		w := etcd.KeyWriter{Editor: m, Report: func(_ etcd.Edit, refusal error) {
			if refusal == nil {
				copied++
			}
		}}
		_, err := m.ReadKeys(t.Context(), etcd.KeyQuery{Prefix: "a/"}, func(kv etcd.KeyValue) {
			if want := fmt.Sprintf("a/%06d", read); string(kv.Key) != want {
				t.Fatalf("got the key %s, want %s", kv.Key, want)
			}
			if read++; read%200 == 1 { // this ends the token, also within a stream
				must(t, admin.AddRole(t.Context(), fmt.Sprint("role", read)))
			}
			must(t, w.Add(t.Context(), etcd.Edit{Key: append([]byte("b"), kv.Key...), Value: kv.Value}))
		})
		if err = errors.Join(err, w.Flush(t.Context())); err != nil || read != count || copied != count {
			t.Errorf("read %d keys and copied %d, %v", read, copied, err)
		}
	})
}

func TestRealReadsAndWritesOutlastABurstOfNewRoles(t *testing.T) {
	onEachVersion(t, func(t *testing.T, version string) {
		const count, roles = 1500, 1000
		c := newSigningCluster(t, version)
		editor, _ := etcd.KeyEditorOf(c.root)
		m, admin := keyedMember{c, editor}, c.dial("a")
		m.write("a/", count, 20_000)
		page := paging.Page{To: "b", Limit: 100, Stream: true}
		want, err := c.root.HashPage(t.Context(), page)
		must(t, err)
		burst := make(chan error, 1)
		go func() {
			var err error
			for i := 0; i < roles && err == nil; i++ {
				err = admin.AddRole(t.Context(), fmt.Sprint("role", i))
			}
			burst <- err
		}()
		for round := 0; len(burst) == 0; round++ {
			if refusals := m.write(fmt.Sprint("b", round, "/"), 500, 10); refusals[nil] != 500 {
				t.Fatalf("got the refusals %v", refusals)
			}
			if keys, err := m.read(etcd.KeyQuery{Prefix: "a/"}); err != nil || len(keys) != count {
				t.Fatalf("read %d keys: %v", len(keys), err)
			}
			if got, err := c.root.HashPage(t.Context(), page); err != nil || got != want {
				t.Fatalf("got the hash %+v, want %+v: %v", got, want, err)
			}
		}
		must(t, <-burst)
	})
}
