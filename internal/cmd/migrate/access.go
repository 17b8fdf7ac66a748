package migrate

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/pflag"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/textfile"
)

// etcdAccess holds the TLS and credential flags for the old etcd, named as in etcdctl.
type etcdAccess struct {
	ca, certificate, key, user, passwordFile string

	warnings  []string // name the parts of the files that were skipped
	hasSpaces bool     // the password begins or ends with a space
}

func (a *etcdAccess) addFlags(f *pflag.FlagSet) {
	f.StringVar(&a.ca, "cacert", "", "File with the CA of the old etcd")
	f.StringVar(&a.certificate, "cert", "", "File with a client certificate")
	f.StringVar(&a.key, "key", "", "File with the key of the client certificate")
	f.StringVar(&a.user, "user", "", "User of the old etcd, who needs the role root")
	f.StringVar(&a.passwordFile, "password-file", "", "File with the password of --user")
}

func (a *etcdAccess) usesTLS() bool { return a.ca != "" || a.certificate != "" }

// scheme returns the prefix for an endpoint that was given without a scheme.
func (a *etcdAccess) scheme() string {
	if a.usesTLS() {
		return "https://"
	}
	return "http://"
}

// target returns the TLS settings and the credentials from the flags. The caller sets the endpoint.
func (a *etcdAccess) target() (etcd.Target, error) {
	var target etcd.Target
	incompletePair := (a.certificate == "") != (a.key == "")
	incompleteCredentials := (a.user == "") != (a.passwordFile == "")
	if incompletePair || incompleteCredentials {
		return target, errors.New("a flag is missing: use --cert together with --key, and --user together with --password-file")
	}
	if a.usesTLS() {
		target.TLS = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	if a.ca != "" {
		if err := a.readCA(target.TLS); err != nil {
			return target, fmt.Errorf("read the CA: %w", err)
		}
	}
	if a.certificate != "" {
		if err := a.readPair(target.TLS); err != nil {
			return target, fmt.Errorf("read the client certificate: %w", err)
		}
	}
	if a.user != "" {
		text, err := textfile.Read(a.passwordFile, textfile.MaxValueBytes)
		if err != nil {
			return target, fmt.Errorf("read the password: %w", err)
		}
		password := textfile.Value(string(text))
		if password == "" {
			return target, fmt.Errorf("read the password: %s is empty", a.passwordFile)
		}
		a.hasSpaces = strings.TrimSpace(password) != password
		target.Username = a.user
		target.Password = etcd.NewSecret(string(text)) // with its final line break: choosePassword asks etcd whether that is a part of it
	}
	return target, nil
}

func (a *etcdAccess) readCA(config *tls.Config) error {
	text, err := textfile.Read(a.ca, textfile.MaxBytes)
	if err != nil {
		return err
	}
	cas, warning, err := pki.ParseRoots(text)
	if err := cmp.Or(pki.CheckCount(text), err); err != nil {
		return fmt.Errorf("%s %w", a.ca, err)
	}
	if warning != "" {
		a.warnings = append(a.warnings, a.ca+" "+warning)
	}
	config.RootCAs = cas.Pool()
	return nil
}

func (a *etcdAccess) readPair(config *tls.Config) error {
	chain, chainErr := textfile.Read(a.certificate, textfile.MaxBytes)
	key, keyErr := textfile.Read(a.key, textfile.MaxBytes)
	if err := errors.Join(chainErr, keyErr); err != nil {
		return err
	}
	const name = "--cert (tls.crt) and --key (tls.key)"
	pair, warnings, err := pki.KeyPair(name, chain, key)
	for _, warning := range warnings {
		a.warnings = append(a.warnings, name+": "+warning)
	}
	config.Certificates = []tls.Certificate{pair}
	return err
}

func (a *etcdAccess) printWarnings(to io.Writer) {
	for _, warning := range a.warnings {
		fmt.Fprintln(to, "warning:", warning)
	}
	a.warnings = nil
}

// urls returns endpoints as URLs. Like etcdctl, it accepts comma-separated lists, and addresses without a scheme.
func (a *etcdAccess) urls(endpoints []string) (all []string) {
	for endpoint := range strings.FieldsSeq(strings.ReplaceAll(strings.Join(endpoints, " "), ",", " ")) {
		if !strings.Contains(endpoint, "://") {
			endpoint = a.scheme() + endpoint
		}
		all = append(all, strings.TrimSuffix(endpoint, "/"))
	}
	return all
}

// explainFailure adds advice to an error from the old etcd: it distinguishes rejected credentials from an unreachable member.
func (a *etcdAccess) explainFailure(err error) error {
	switch {
	case errors.Is(err, etcd.ErrAuthFailed) && a.hasSpaces:
		return fmt.Errorf("etcd rejects the user or the password: the one in %s begins or ends with a space (%w)", a.passwordFile, err)
	case errors.Is(err, etcd.ErrAuthFailed):
		return fmt.Errorf("etcd rejects the user or the password: check --user and --password-file (%w)", err)
	case errors.Is(err, etcd.ErrPermission), errors.Is(err, etcd.ErrAuthRequired) && !errors.Is(err, etcd.ErrLoginUnanswered):
		return fmt.Errorf("etcd requires a user with the role root: add --user root --password-file FILE (%w)", err)
	}
	return fmt.Errorf("no response from etcd: %w", err)
}
