package observe

import (
	"context"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/paging"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
)

// hugeValues is a member with values of which only one fits into a response.
type hugeValues struct{ etcd.Client }

func (hugeValues) Status(context.Context) (etcd.Status, error) { return etcd.Status{Revision: 9}, nil }

func (hugeValues) HashPage(_ context.Context, page paging.Page) (etcd.PageHash, error) {
	if page.Limit > 1 {
		return etcd.PageHash{}, etcd.ErrBadResponse
	}
	return etcd.PageHash{Hash: 1}, nil
}

// Such values remain after maxRequestBytes was lowered, or come with a snapshot.
func TestValuesAboveTheLimitOfRequestsLeaveNoVoterOut(t *testing.T) {
	voters := []voter{{id: 1, client: hugeValues{}}, {id: 2, client: hugeValues{}}, {id: 3, client: hugeValues{}}}
	scan := &Scan{pages: consistency.NewScan([]uint64{1, 2, 3}, paging.Limits{})}
	scan.pages.Page.Limit = 64 // after small values
	for i := 0; i < 20 && !scan.pages.Done; i++ {
		scan.advance(t.Context(), voters)
	}
	for _, v := range voters {
		if h := scan.pages.HashOf(v.id); !scan.pages.Done || h.Missing != "" {
			t.Errorf("got %+v", h)
		}
	}
}
