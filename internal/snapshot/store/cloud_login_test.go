package store_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const (
	tenant   = "11111111-1111-1111-1111-111111111111"
	entra    = "login.microsoftonline.com/" + tenant
	provider = "projects/1/locations/global/workloadIdentityPools/p/providers/k"
)

// serveClouds plays the logins and stores of both clouds. They accept the Pod's token "valid", and only delete.
func serveClouds(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	switch address := r.Host + r.URL.Path; {
	case address == entra+"/v2.0/.well-known/openid-configuration":
		fmt.Fprintf(w, `{"token_endpoint":"%[1]s/token","authorization_endpoint":"%[1]s/authorize","issuer":"%[1]s/v2.0"}`, "https://"+entra)
	case address == entra+"/token" && r.FormValue("client_assertion") == "valid" && r.FormValue("client_id") == "client",
		address == "sts.googleapis.com/v1/token" && r.FormValue("subject_token") == "valid" &&
			strings.HasSuffix(r.FormValue("audience"), provider),
		address == "oauth2.googleapis.com/token" && r.FormValue("assertion") != "":
		fmt.Fprint(w, `{"access_token":"granted","token_type":"Bearer","expires_in":3600}`)
	case r.FormValue("subject_token") == "too early":
		http.Error(w, "not now", http.StatusServiceUnavailable)
	case r.Method == http.MethodDelete && r.Header.Get("Authorization") == "Bearer granted":
		w.WriteHeader(http.StatusAccepted)
	default:
		http.Error(w, `{"error":"invalid_grant"}`, http.StatusBadRequest)
	}
}

// localClouds returns an access whose connections all lead to serveClouds on loopback.
func localClouds(t *testing.T) store.Access {
	public, private, _ := ed25519.GenerateKey(nil)
	names := &x509.Certificate{
		NotAfter: time.Now().Add(time.Hour), DNSNames: []string{"*.googleapis.com", "*.blob.core.windows.net", "login.microsoftonline.com"},
	}
	certificate, err := x509.CreateCertificate(rand.Reader, names, names, public, private)
	NewWithT(t).Expect(err).To(Succeed())
	server := httptest.NewUnstartedServer(http.HandlerFunc(serveClouds))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: private}}}
	server.StartTLS()
	t.Cleanup(server.Close)
	return store.Access{
		CAs: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}),
		Dial: func(context.Context, string, string) (net.Conn, error) {
			return net.Dial("tcp", server.Listener.Addr().String())
		},
	}
}

func TestLoginsGoOnlyToTheirOwnCloud(t *testing.T) {
	azure := func(endpoint string) v1alpha2.SnapshotLocation {
		id := &v1alpha2.AzureIdentity{TenantID: tenant, ClientID: "client"}
		return v1alpha2.SnapshotLocation{Azure: &v1alpha2.AzureLocation{Endpoint: endpoint, Container: "etcd", WorkloadIdentity: id}}
	}
	google := func(endpoint string, id *v1alpha2.GoogleIdentity) v1alpha2.SnapshotLocation {
		return v1alpha2.SnapshotLocation{GCS: &v1alpha2.GCSLocation{Endpoint: endpoint, Bucket: "etcd", WorkloadIdentity: id}}
	}
	const account = "https://a.blob.core.windows.net"
	pool, access := &v1alpha2.GoogleIdentity{Provider: provider}, localClouds(t)
	key, _ := storetest.GoogleKey(t)
	for name, c := range map[string]struct {
		at    v1alpha2.SnapshotLocation
		token string
		want  OmegaMatcher
	}{
		"Azure":                     {azure(account), "valid", Succeed()},
		"Azure refuses":             {azure(account), "expired", MatchError(store.ErrDenied)},
		"Azure outside a Pod":       {azure(account), "", MatchError(ContainSubstring("only in a Pod"))},
		"Azure's token elsewhere":   {azure(account + ".example.invalid"), "valid", MatchError(store.ErrBadLocation)},
		"Google":                    {google("", pool), "valid", Succeed()},
		"Google refuses":            {google("", pool), "expired", MatchError(store.ErrDenied)},
		"Google's login is away":    {google("", pool), "too early", And(HaveOccurred(), Not(MatchError(store.ErrDenied)))},
		"Google's token in plain":   {google("http://storage.googleapis.com", pool), "valid", MatchError(store.ErrBadLocation)},
		"a key file with other URL": {google("", nil), "", Succeed()},
	} {
		t.Run(name, func(t *testing.T) {
			g := NewWithT(t)
			access.Secret = func(file string) string {
				return map[string]string{task.IdentityToken: c.token, task.GoogleKey: key}[file]
			}
			folder, err := store.OpenFolder(c.at, access)
			g.Expect(err).To(Succeed())
			g.Expect(folder.Delete(t.Context(), "a")).To(c.want)
		})
	}
}
