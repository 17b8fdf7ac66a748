package bed

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// InterruptAfter simulates a program that is killed after a number of writes to the API server. Run the program with the returned
// kubeconfig, which leads to a proxy, and the returned context. When the last of these writes has succeeded, the proxy drops its answer and
// cancels the context.
func (b *Bed) InterruptAfter(t testing.TB, writes int32) (kubeconfig string, program context.Context) {
	t.Helper()
	cfg, err := clientcmd.BuildConfigFromFlags("", b.kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	if err := rest.LoadTLSFiles(cfg); err != nil {
		t.Fatal(err)
	}
	cfg.CertFile, cfg.KeyFile = "", ""    // connections would be closed whenever the files are read again
	cfg.NextProtos = []string{"http/1.1"} // port forwarding does not work over HTTP/2
	transport, err := rest.TransportFor(cfg)
	if err != nil {
		t.Fatal(err)
	}
	target, err := url.Parse(cfg.Host)
	if err != nil {
		t.Fatal(err)
	}
	program, kill := context.WithCancel(t.Context())
	var done atomic.Int32
	proxy := &httputil.ReverseProxy{
		Transport: transport, FlushInterval: -1,
		Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) },
		ModifyResponse: func(r *http.Response) error {
			if isWrite(r.Request) && r.StatusCode < http.StatusBadRequest && done.Add(1) >= writes {
				kill()
			}
			return program.Err()
		},
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
	}
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)
	t.Cleanup(kill)
	kubeconfig = filepath.Join(t.TempDir(), "kubeconfig")
	content := fmt.Sprintf("{apiVersion: v1, kind: Config, current-context: x, clusters: [{name: x, cluster: {server: '%s'}}], "+
		"contexts: [{name: x, context: {cluster: x}}]}", server.URL)
	if err := os.WriteFile(kubeconfig, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return kubeconfig, program
}

// isWrite reports whether a request changes an object.
func isWrite(r *http.Request) bool {
	return r.Method != http.MethodGet && !r.URL.Query().Has("dryRun") &&
		!strings.HasSuffix(r.URL.Path, "/portforward") && !strings.HasSuffix(r.URL.Path, "accessreviews")
}
