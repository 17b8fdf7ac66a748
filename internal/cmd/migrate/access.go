package migrate

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/textfile"
)

// etcdAccess holds the TLS and credential flags for the old etcd, named as in etcdctl.
type etcdAccess struct {
	ca, certificate, key, user, passwordFile string

	warnings  []string // name the parts of the files that target has skipped
	hasSpaces bool     // around the password
}

func (a *etcdAccess) addFlags(f *pflag.FlagSet) {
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
	incompletePair := (a.certificate == "") != (a.key == "")
	incompleteCredentials := (a.user == "") != (a.passwordFile == "")
	if incompletePair || incompleteCredentials {
		return target, errors.New("a flag is missing: use --cert together with --key, and --user together with --password-file")
	}
	if a.ca+a.certificate != "" {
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
		target.Password = etcd.NewSecret(string(text)) // the whole file, for choosePassword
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
	case err == nil:
		return errors.New("specify at least one endpoint")
	case errors.Is(err, etcd.ErrAuthFailed) && a.hasSpaces:
		return fmt.Errorf("etcd rejects the user or the password: the one in %s begins or ends with a space (%w)", a.passwordFile, err)
	case errors.Is(err, etcd.ErrAuthFailed):
		return fmt.Errorf("etcd rejects the user or the password: check --user and --password-file (%w)", err)
	case errors.Is(err, etcd.ErrPermission), errors.Is(err, etcd.ErrAuthRequired) && !errors.Is(err, etcd.ErrLoginUnanswered):
		return fmt.Errorf("etcd requires a user with the role root: add --user root --password-file FILE (%w)", err)
	}
	return fmt.Errorf("no response from etcd: %w", err)
}

// splitURL returns the host and the port of a URL, or empty values.
func splitURL(text string) (host string, port int32) {
	u, err := url.Parse(text)
	if err != nil {
		return "", 0
	}
	number, _ := strconv.ParseInt(u.Port(), 10, 32)
	return u.Hostname(), int32(number)
}

// podOfHost returns the Pod for a host name POD.SERVICE.NAMESPACE.svc, with or without the cluster domain.
func podOfHost(host string) (types.NamespacedName, bool) {
	parts := strings.Split(host, ".")
	return identity.PodOfHost(strings.Join(parts[:min(len(parts), 4)], "."))
}

// dial connects to Pods through the API server, and to everything else directly.
func (c *command) dial(ctx context.Context, address string) (net.Conn, error) {
	host, port, _ := net.SplitHostPort(address) // the dialer reports a bad address
	if pod, isPod := podOfHost(host); isPod {
		return c.dialPod(ctx, pod, port)
	}
	return (&net.Dialer{}).DialContext(ctx, "tcp", address)
}

func (c *command) dialPod(ctx context.Context, pod types.NamespacedName, port string) (net.Conn, error) {
	return c.forwarder.ConnectPod(ctx, etcd.Pod(pod), port)
}

// call makes requests to one member, within requestTimeout.
func (api apiClient) call(ctx context.Context, target etcd.Target, requests func(context.Context, etcd.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	member, err := api.dialer.Dial(target)
	if err != nil {
		return err
	}
	defer func() { _ = member.Close() }()
	return requests(ctx, member)
}

var quotaMetric = regexp.MustCompile(`(?m)^etcd_server_quota_backend_bytes (\S+)$`)

// quotaOf returns the quota of a member, or 0 if it is unknown. Before 3.6, etcd reports it only in the metrics on its client port.
func (api apiClient) quotaOf(ctx context.Context, target etcd.Target, status etcd.Status) int64 {
	adapter, canReadMetrics := api.dialer.(etcd.Adapter)
	if status.DBSizeQuota != 0 || !canReadMetrics {
		return max(status.DBSizeQuota, 0)
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	text, _ := etcd.NewMetrics(adapter).ReadText(ctx, target)
	found := quotaMetric.FindSubmatch(text)
	if found == nil {
		return 0
	}
	quota, _ := strconv.ParseFloat(string(found[1]), 64)
	return max(int64(quota), 0)
}

// requestTimeout is how long to wait for the first response of an endpoint.
const requestTimeout = 10 * time.Second

// checkAccess reports whether authentication is on. If so, it fails unless the client has the role root, which a snapshot needs.
func checkAccess(ctx context.Context, member etcd.Client) (authentication bool, err error) {
	if authentication, err = isAuthEnabled(ctx, member); authentication {
		_, err = member.Users(ctx)
	}
	return authentication, err
}

// isAuthEnabled reports whether authentication is enabled. etcd before 3.5 lacks AuthStatus, so the fallback is to authenticate:
// etcd checks the password only if authentication is enabled.
func isAuthEnabled(ctx context.Context, member etcd.Client) (bool, error) {
	auth, err := member.AuthStatus(ctx)
	switch {
	case err == nil:
		return auth.Enabled, nil
	case errors.Is(err, etcd.ErrAuthRequired) || errors.Is(err, etcd.ErrPermission):
		return true, nil
	}
	switch err := member.LogIn(ctx); {
	case errors.Is(err, etcd.ErrAuthOff):
		return false, nil
	case err == nil || errors.Is(err, etcd.ErrAuthFailed):
		return true, nil
	default:
		return false, fmt.Errorf("find out whether authentication is on: %w", err)
	}
}
