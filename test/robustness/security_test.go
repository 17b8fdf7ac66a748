//go:build robustness

package robustness

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
	"github.com/cozystack/etcd-operator/test/features"
)

// The clients of a secure cluster. Each has a certificate from the operator, in a Secret of the same name.
const (
	rootUser    = features.RootSecret // inspects members
	appUser     = "app"               // makes the traffic, with the rights of a declared role
	unknownUser = "stranger"          // is no user of etcd
)

// addClients requests the certificates of the clients. With authentication, it also declares the user of the traffic.
func (w *world) addClients(spec *v1alpha2.EtcdClusterSpec) error {
	if spec.Auth != nil {
		password := corev1.LocalObjectReference{Name: appUser}
		everything := []v1alpha2.AuthPermission{{Prefix: new(""), Access: v1alpha2.AuthReadWrite}}
		spec.Auth.Users = []v1alpha2.AuthUser{{Name: appUser, PasswordSecretRef: password, Roles: []string{"all"}}}
		spec.Auth.Roles = []v1alpha2.AuthRole{{Name: "all", Permissions: everything}}
	}
	for _, user := range []string{rootUser, appUser, unknownUser} {
		secret := &corev1.Secret{
			Namespace: w.ns, Name: user, Labels: map[string]string{v1alpha2.LabelClientCertificateOf: clusterName},
			StringData: map[string]string{"username": user, "password": rand.Text()},
		}
		if err := w.h.kube.Create(w.ctx, secret); err != nil {
			return fmt.Errorf("create the Secret of %s: %w", user, err)
		}
	}
	return nil
}

// dialerOf returns how a user connects to members. In a cluster without TLS, all users are the same.
func (w *world) dialerOf(user string) traffic.Dialer {
	if !w.cfg.Has(features.TLS) {
		return traffic.Dial
	}
	return func(endpoints ...string) (*clientv3.Client, error) {
		settings, err := w.readCertificate(user)
		if err != nil {
			return nil, err
		}
		return traffic.Over(settings)(endpoints...)
	}
}

func (w *world) readCertificate(user string) (*tls.Config, error) {
	secret := &corev1.Secret{}
	if err := w.h.cache.Get(w.ctx, client.ObjectKey{Namespace: w.ns, Name: user}, secret); err != nil {
		return nil, fmt.Errorf("read the Secret of %s: %w", user, err)
	}
	pair, err := tls.X509KeyPair(secret.Data[corev1.TLSCertKey], secret.Data[corev1.TLSPrivateKeyKey])
	if err != nil {
		return nil, fmt.Errorf("read the certificate of %s: %w", user, err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(secret.Data["ca.crt"])
	// Clients connect to the addresses of Pods, which no certificate has, and gRPC ignores ServerName. So verify replaces the usual check.
	verify := func(s tls.ConnectionState) error {
		_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: roots, DNSName: clusterName + "-client." + w.ns + ".svc"})
		return err
	}
	return &tls.Config{Certificates: []tls.Certificate{pair}, InsecureSkipVerify: true, VerifyConnection: verify}, nil
}

func (w *world) clientURL(address string) string {
	if w.cfg.Has(features.TLS) {
		return "https://" + address + ":2379"
	}
	return "http://" + address + ":2379"
}

// checkAccess requires that every member of a cluster with authentication refuses a client that is no user.
func (w *world) checkAccess(ctx context.Context) error {
	if !w.cfg.Has(features.Auth) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	for _, endpoint := range w.kubelet.endpoints() {
		c, err := w.dialerOf(unknownUser)(endpoint)
		if err != nil {
			return err
		}
		_, err = c.Get(ctx, journalPrefix)
		_ = c.Close()
		if err == nil {
			return traffic.Verdict("ACCESS: " + endpoint + " lets a client read that is no user")
		}
		if !errors.Is(err, rpctypes.ErrPermissionDenied) {
			return fmt.Errorf("read from %s as %s: %w", endpoint, unknownUser, err)
		}
	}
	return nil
}
