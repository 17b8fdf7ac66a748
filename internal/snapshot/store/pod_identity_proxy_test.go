package store

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
)

// The test only asks for the proxy, and sends nothing.
func TestOnlyRemoteIdentityServicesGetTheProxy(t *testing.T) {
	choose := unlessOnNode(http.ProxyURL(&url.URL{Host: "proxy.example"}))
	for host, want := range map[string]bool{"169.254.1.1": false, "[fd00::1]": false, "sts.example": true} {
		if proxy, _ := choose(httptest.NewRequest(http.MethodGet, "http://"+host, nil)); (proxy != nil) != want {
			t.Errorf("%s gets the proxy %v", host, proxy)
		}
	}
}
