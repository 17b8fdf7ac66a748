package controlplane

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/cozystack/etcd-operator/test/testbed/internal/layout"
	"github.com/cozystack/etcd-operator/test/testbed/internal/network"
)

// The S3 server consists of two processes with the same buckets, because one process serves either HTTP or HTTPS.
const (
	s3Plain   = "s3"
	s3TLS     = "s3-tls"
	s3Port    = "9000"
	s3TLSPort = "9443"
	s3Region  = "us-east-1"
)

func s3URL(l layout.Layout) string    { return "http://" + network.Of(l).HostPort(s3Port) }
func s3TLSURL(l layout.Layout) string { return "https://" + network.Of(l).HostPort(s3TLSPort) }

// s3Credentials is the template of the file s3.env. S3 clients know its variables, except the last one, which is specific to the testbed.
const s3Credentials = `AWS_ACCESS_KEY_ID=testbed
AWS_SECRET_ACCESS_KEY=%s
AWS_REGION=` + s3Region + `
AWS_ENDPOINT_URL=%s
AWS_CA_BUNDLE=%s
TESTBED_S3_TLS_URL=%s
`

func s3Args(l layout.Layout) []string {
	return []string{"--port", network.Of(l).HostPort(s3Port), "--region", s3Region, "posix", l.Buckets()}
}

func s3TLSArgs(l layout.Layout) []string {
	return []string{
		"--port", network.Of(l).HostPort(s3TLSPort), "--cert", l.PKI("s3.crt"), "--key", l.PKI("s3.key"),
		"--region", s3Region, "posix", l.Buckets(),
	}
}

// s3Env creates the folder for buckets and, if missing, the credentials. It returns the credentials as environment variables,
// because arguments would be visible in the list of processes.
func s3Env(l layout.Layout) ([]string, error) {
	if err := os.MkdirAll(l.Buckets(), 0o755); err != nil {
		return nil, fmt.Errorf("create folder of buckets: %w", err)
	}
	raw, err := os.ReadFile(l.S3Credentials())
	if errors.Is(err, os.ErrNotExist) {
		raw = fmt.Appendf(nil, s3Credentials, rand.Text(), s3URL(l), l.PKI("ca.crt"), s3TLSURL(l))
		err = os.WriteFile(l.S3Credentials(), raw, 0o600)
	}
	if err != nil {
		return nil, fmt.Errorf("save the credentials of the S3 server: %w", err)
	}
	var env []string
	for line := range strings.Lines(string(raw)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		switch name {
		case "AWS_ACCESS_KEY_ID":
			env = append(env, "ROOT_ACCESS_KEY_ID="+value)
		case "AWS_SECRET_ACCESS_KEY":
			env = append(env, "ROOT_SECRET_ACCESS_KEY="+value)
		}
	}
	if len(env) != 2 {
		return nil, fmt.Errorf("read the credentials of the S3 server from %s: it has none", filepath.Base(l.S3Credentials()))
	}
	return env, nil
}
