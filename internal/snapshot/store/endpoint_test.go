package store_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestCredentialsOfAzureGoOnlyWhereTheirSecretAllows(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.WriteHeader(http.StatusAccepted)
	}))
	defer server.Close()
	const sas, key, allowed = task.AzureSASToken, task.AzureKey, task.AzureEndpoint
	endpoint := server.URL + "/account"
	for _, c := range []struct {
		secret map[string]string
		isSent bool
	}{
		{map[string]string{sas: "sig=a"}, true},
		{map[string]string{sas: "spr=https%2Chttp&sig=a"}, true},
		{map[string]string{sas: "?spr=https&sig=a"}, false},
		{map[string]string{sas: "sig=a", allowed: endpoint + "/\n"}, true},
		{map[string]string{sas: "sig=a", allowed: server.URL + "/other"}, false},
		{map[string]string{key: storetest.AzureKey, allowed: server.URL + "/other"}, false},
	} {
		g, at := NewWithT(t), v1alpha2.SnapshotLocation{Azure: &v1alpha2.AzureLocation{Endpoint: endpoint, Container: "etcd"}}
		folder, err := store.OpenFolder(at, store.Access{Secret: func(key string) string { return c.secret[key] }})
		g.Expect(err).To(Succeed())
		err = folder.Delete(t.Context(), "a")
		g.Expect(requests.Swap(0) > 0).To(Equal(c.isSent), "%v", c.secret)
		if !c.isSent {
			g.Expect(err).To(And(MatchError(store.ErrDenied), Not(MatchError(ContainSubstring("sig=")))))
		}
	}
}

func TestAHugePageOfAListingIsRefused(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "<ListBucketResult>"+strings.Repeat(" ", 33<<20)+"</ListBucketResult>")
	}))
	defer server.Close()
	at := v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Endpoint: server.URL, Bucket: "etcd", Region: "a"}}
	g := NewWithT(t)
	folder, err := store.OpenFolder(at, store.Access{Secret: func(string) string { return "made-up" }})
	g.Expect(err).To(Succeed())
	for _, err = range folder.List(t.Context(), store.Listing{}) {
	}
	g.Expect(err).To(MatchError(ContainSubstring("more than 32 MiB")))
}
