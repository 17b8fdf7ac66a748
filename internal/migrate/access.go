package migrate

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/pflag"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// etcdAccess has the flags for access to an etcd, with the names that etcdctl uses.
type etcdAccess struct {
	ca, certificate, key, user, passwordFile string
}

func (a *etcdAccess) add(f *pflag.FlagSet) {
	f.StringVar(&a.ca, "cacert", "", "File with the CA of the old etcd")
	f.StringVar(&a.certificate, "cert", "", "File with a client certificate")
	f.StringVar(&a.key, "key", "", "File with the key of the client certificate")
	f.StringVar(&a.user, "user", "", "User of the old etcd, who needs the role root")
	f.StringVar(&a.passwordFile, "password-file", "", "File with the password of --user")
}

// scheme returns the prefix for an endpoint that was given without a scheme.
func (a *etcdAccess) scheme() string {
	if a.ca+a.certificate != "" {
		return "https://"
	}
	return "http://"
}

// target returns the TLS settings and the credentials from the flags. The caller sets the endpoint.
func (a *etcdAccess) target() (etcd.Target, error) {
	var target etcd.Target
	if (a.certificate == "") != (a.key == "") || (a.user == "") != (a.passwordFile == "") {
		return target, errors.New("a flag is missing: use --cert together with --key, and --user together with --password-file")
	}
	if a.ca+a.certificate != "" {
		target.TLS = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	if a.ca != "" {
		text, err := os.ReadFile(a.ca)
		if err != nil {
			return target, fmt.Errorf("read the CA: %w", err)
		}
		if target.TLS.RootCAs = x509.NewCertPool(); !target.TLS.RootCAs.AppendCertsFromPEM(text) {
			return target, fmt.Errorf("%s has no certificate in PEM format", a.ca)
		}
	}
	if a.certificate != "" {
		pair, err := tls.LoadX509KeyPair(a.certificate, a.key)
		if err != nil {
			return target, fmt.Errorf("read the client certificate: %w", err)
		}
		target.TLS.Certificates = []tls.Certificate{pair}
	}
	if a.user != "" {
		text, err := os.ReadFile(a.passwordFile)
		if err != nil {
			return target, fmt.Errorf("read the password: %w", err)
		}
		target.Username, target.Password = a.user, etcd.NewSecret(strings.TrimRight(string(text), "\r\n"))
	}
	return target, nil
}
