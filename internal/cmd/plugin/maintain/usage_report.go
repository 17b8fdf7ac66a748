package maintain

import (
	"cmp"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/plan/space"
)

// Usage is the output of "usage". Names of keys are escaped as in Go.
type Usage struct {
	metav1.TypeMeta `json:",inline"`
	Name            string `json:"name"`
	Member          string `json:"member"`
	Prefix          string `json:"prefix,omitempty"`
	// Total has all keys with the prefix. The lists have at most --top entries.
	Total         KeyGroup   `json:"total"`
	Directories   []KeyGroup `json:"directories"`
	Largest       []KeySize  `json:"largest"`
	MostRewritten []KeySize  `json:"mostRewritten"`
	// Database is left out with --prefix, because it needs all keys.
	Database *DatabaseUsage `json:"database,omitempty"`
}

// KeyGroup is the keys in one directory.
type KeyGroup struct {
	Name  string `json:"name"`
	Keys  int64  `json:"keys"`
	Bytes int64  `json:"bytes"`
}

// KeySize is the size of a key with its value, and how often it was written since its creation.
type KeySize struct {
	Name   string `json:"name"`
	Bytes  int64  `json:"bytes"`
	Writes int64  `json:"writes"`
}

// DatabaseUsage breaks down the size of a member's database.
type DatabaseUsage struct {
	Bytes         int64 `json:"bytes"`
	QuotaBytes    int64 `json:"quotaBytes"`
	KeyBytes      int64 `json:"keyBytes"`
	LeaseBytes    int64 `json:"estimatedLeaseBytes"`
	HistoryBytes  int64 `json:"estimatedHistoryBytes"`
	OverheadBytes int64 `json:"estimatedOverheadBytes"`
	FreeBytes     int64 `json:"freeBytes"`
	Leases        int64 `json:"leases"`
	// LeasesListed is false if Leases comes from metrics, which miss the leases from before a restart.
	LeasesListed bool   `json:"leasesListed"`
	Advice       string `json:"advice,omitempty"`
}

func newDatabaseUsage(d space.Database, leasesListed bool) *DatabaseUsage {
	p := d.Parts()
	u := &DatabaseUsage{
		Bytes: d.Size, QuotaBytes: d.Quota, Leases: d.Leases, LeasesListed: leasesListed,
		KeyBytes: p.Keys, LeaseBytes: p.Leases, HistoryBytes: p.History, OverheadBytes: p.Other, FreeBytes: p.Free,
	}
	if d.NeedsAdvice() {
		u.Advice = d.Advice()
	}
	return u
}

// Text renders the tables, and the advice.
func (u *Usage) Text(p ui.Page) string {
	parts := []string{u.directoriesText(p)}
	if len(u.Largest) > 0 {
		parts = append(parts, keySizesText("LARGEST KEYS", u.Largest, p))
	}
	if len(u.MostRewritten) > 0 {
		parts = append(parts, keySizesText("MOST REWRITTEN KEYS", u.MostRewritten, p))
	} else {
		parts = append(parts, "No current key was written more than once.\n")
	}
	if d := u.Database; d != nil {
		parts = append(parts, d.text(u.Member, p), p.Field("Advice", cmp.Or(d.Advice, "none: there is enough space"), ui.Plain))
	}
	return strings.Join(parts, "\n")
}

func (u *Usage) directoriesText(p ui.Page) string {
	t := ui.Table{Columns: []ui.Column{{Head: "SIZE", Right: true}, {Head: "KEYS", Right: true}, {Head: "KEYS BELOW"}}}
	add := func(group KeyGroup, name string) {
		t.Add(ui.Cell{Text: bytesize.Format(group.Bytes)}, ui.Cell{Text: ui.Number(group.Keys)}, ui.Cell{Text: name})
	}
	rest := u.Total
	for _, group := range u.Directories {
		add(group, cmp.Or(shortKey(group.Name), noDirectory))
		rest.Keys -= group.Keys
		rest.Bytes -= group.Bytes
	}
	if rest.Keys > 0 {
		add(rest, "(all others)")
	}
	if u.Prefix == "" {
		add(u.Total, "(all keys)")
	} else {
		add(u.Total, "(all keys with the prefix)")
	}
	return t.Render(p)
}

func keySizesText(head string, keys []KeySize, p ui.Page) string {
	t := ui.Table{Columns: []ui.Column{{Head: "SIZE", Right: true}, {Head: "WRITES", Right: true}, {Head: head}}}
	for _, key := range keys {
		t.Add(ui.Cell{Text: bytesize.Format(key.Bytes)}, ui.Cell{Text: ui.Number(key.Writes)}, ui.Cell{Text: shortKey(key.Name)})
	}
	return t.Render(p)
}

func (d *DatabaseUsage) text(member string, p ui.Page) string {
	t := ui.Table{Columns: []ui.Column{{Head: "SIZE", Right: true}, {Head: "SHARE", Right: true}, {Head: "DATABASE OF " + member}}}
	add := func(bytes int64, what string) {
		t.Add(ui.Cell{Text: bytesize.Format(bytes)}, ui.Cell{Text: ui.Percent(bytes, d.Bytes)}, ui.Cell{Text: what})
	}
	leases := ui.Number(d.Leases)
	if !d.LeasesListed {
		leases = "at least " + leases
	}
	add(d.KeyBytes, "current keys and values")
	add(d.LeaseBytes, "leases (estimate): "+leases)
	add(d.HistoryBytes, "history (at most): a compaction frees it")
	add(d.OverheadBytes, "overhead (estimate)")
	add(d.FreeBytes, "free: new writes use it, a defragmentation returns it")
	add(d.Bytes, "(whole file; the quota is "+bytesize.Format(d.QuotaBytes)+")")
	return t.Render(p)
}
