package store

import (
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// requestRecorder is a transport that opens no connection. It answers like an empty bucket.
type requestRecorder struct{ last *http.Request }

func (r *requestRecorder) RoundTrip(request *http.Request) (*http.Response, error) {
	r.last = request
	w := httptest.NewRecorder()
	answerEmpty(w, request)
	return w.Result(), nil
}

func TestRequestsNameTheConfiguredEndpointOfAWS(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "somebody")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "something")
	for _, region := range []string{"us-east-1", "eu-west-1", "xx-new-9"} {
		for _, prefix := range []string{"s3.", "s3.dualstack."} {
			host, sent := prefix+region+".amazonaws.com", &requestRecorder{}
			b, err := newS3Object(v1alpha2.S3Location{Bucket: "bucket", Key: "key"}, &url.URL{Scheme: "https", Host: host},
				sent, Access{InPod: true})
			if err == nil {
				_, err = b.Stat(t.Context())
			}
			if err != nil {
				t.Fatal(err)
			}
			signature := sent.last.Header.Get("Authorization")
			if sent.last.URL.Host != "bucket."+host || sent.last.Host != "bucket."+host || !strings.Contains(signature, "/"+region+"/s3/") {
				t.Errorf("a request for %s names %s, with the signature %s", host, sent.last.URL.Host, signature)
			}
		}
	}
}

func TestOnlyPodsWithoutIPv4NeedDualStackNames(t *testing.T) {
	for other, want := range map[string]bool{"127.0.0.1": true, "10.0.0.2": false} {
		own := []net.Addr{&net.IPNet{IP: net.ParseIP("2001:db8::1")}, &net.IPNet{IP: net.ParseIP(other)}}
		if hasOnlyIPv6(own) != want {
			t.Errorf("with %s: got %t", other, !want)
		}
	}
}
