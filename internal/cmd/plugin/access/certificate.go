package access

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/dryrun"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/pki"
)

func certificateCommand(s *cli.Session) *cobra.Command {
	var secret string
	var noCommonName bool
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "certificate CLUSTER NAME",
		Short: "Get a client certificate for an application",
		Long: `Get a client certificate for an application, issued by the cluster's own CA (spec.tls.client.auto).

NAME is the common name of the certificate; with authentication, it is also the name of the etcd user. The command
creates a Secret that requests the certificate, and the operator writes tls.crt, tls.key and ca.crt into it. The
operator renews them in place as long as the Secret exists, also when the CA changes. So mount the Secret, and do not
copy it.

Clients of etcd's HTTP/JSON API, such as Patroni and APISIX, need --no-common-name: with authentication, that API rejects
other certificates. Such a client authenticates with a password, and NAME only names the Secret.

For an application in another namespace, list it in spec.tls.client.auto.applications, and create its Secret there.

The command is idempotent: it reuses the existing Secret. The output contains no private key.`,
		Example: `  kubectl etcd certificate demo shop
  kubectl etcd certificate demo shop --secret shop-etcd
  kubectl etcd certificate demo patroni --no-common-name`,
		Annotations: cli.RequiresPermissions("`get` on `etcdclusters`, `get` and `create` on core `secrets`"),
		Args:        cobra.ExactArgs(2),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
			return s.CompleteCluster(cmd, args, begun)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[1] == "" {
				return errors.New("NAME is empty: for a certificate without a common name, give any name and add --no-common-name")
			}
			key, err := s.ClusterKey(args[0])
			if err != nil {
				return err
			}
			kube, err := s.Kubernetes()
			if err != nil {
				return err
			}
			a := &certificateOptions{Session: s, kube: kube, name: args[1], timeout: timeout}
			a.key = types.NamespacedName{Namespace: key.Namespace, Name: secret}
			if secret == "" {
				a.key.Name = key.Name + "-client-" + args[1]
			}
			if noCommonName {
				a.name = ""
			}
			return a.run(cmd.Context(), key)
		},
	}
	cmd.Flags().StringVar(&secret, "secret", "", "Name of the Secret (default CLUSTER-client-NAME)")
	cmd.Flags().BoolVar(&noCommonName, "no-common-name", false, "Omit the common name, for a client of the HTTP/JSON API")
	cmd.Flags().DurationVar(&timeout, "timeout", time.Minute, "How long to wait for the certificate")
	s.DryRunFlag(cmd)
	s.ManifestFlag(cmd)
	return cmd
}

// certificateOptions holds the flags and clients of "certificate".
type certificateOptions struct {
	*cli.Session
	kube    client.Client
	cluster *v1alpha2.EtcdCluster
	name    string               // common name of the certificate; empty for none
	key     types.NamespacedName // of the Secret
	timeout time.Duration
}

func (a *certificateOptions) run(ctx context.Context, cluster types.NamespacedName) (err error) {
	if a.cluster, err = remote.GetCluster(ctx, a.kube, cluster); err != nil {
		return err
	}
	if err := checkIssuable(a.cluster); err != nil {
		return err
	}
	if err := a.createSecret(ctx); err != nil {
		return err
	}
	if err := a.PrintManifest(a.kube, a.request()); err != nil {
		return err
	}
	if a.DryRun {
		return a.PrintDryRun("request a certificate in Secret %s", a.key.Name)
	}
	secret, err := a.awaitCertificate(ctx)
	if err != nil {
		return err
	}
	_, err = fmt.Fprint(a.Out, issuedText(a.cluster, secret))
	return err
}

// checkIssuable returns an error if the operator does not issue the client certificates of the cluster. The error says
// how to get one instead.
func checkIssuable(c *v1alpha2.EtcdCluster) error {
	var tls *v1alpha2.ClientTLS
	if c.Spec.TLS != nil {
		tls = c.Spec.TLS.Client
	}
	_, mutual := intent.WantsTLS(c, identity.ClientPlane)
	switch {
	case tls == nil:
		return fmt.Errorf("clients of %s need no certificate: they connect without TLS (spec.tls.client is not set)", c.Name)
	case tls.Auto != nil:
		return nil
	case !mutual:
		return fmt.Errorf("clients of %s need no certificate, only the CA to trust: it is in ConfigMap %s",
			c.Name, identity.ConnectionName(c.Name))
	case tls.CertManager != nil:
		issuer := tls.CertManager.OperatorClientIssuerRef
		return fmt.Errorf("the certificates of %s come from cert-manager: create a Certificate in namespace %s, with issuerRef %s %s, "+
			"the etcd user as commonName, and the usages [client auth]; for the HTTP/JSON API, set subject.organizations instead of commonName",
			c.Name, c.Namespace, issuer.Kind, issuer.Name)
	}
	return fmt.Errorf("%s uses user-provided certificates: get a client certificate from the CA that issued the one in Secret %s; members "+
		"accept it if it verifies with the ca.crt of Secret %s", c.Name, tls.OperatorClientSecretRef.Name, tls.ServerSecretRef.Name)
}

var secretName = regexp.MustCompile(`^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$`)

// request returns the Secret that requests the certificate. It has no data.
func (a *certificateOptions) request() *corev1.Secret {
	return &corev1.Secret{
		Namespace: a.key.Namespace, Name: a.key.Name,
		Labels:      map[string]string{v1alpha2.LabelClientCertificateOf: a.cluster.Name},
		Annotations: map[string]string{v1alpha2.AnnotationCommonName: a.name},
	}
}

// createSecret creates the Secret that requests the certificate. An existing Secret with the same request is used as it
// is.
func (a *certificateOptions) createSecret(ctx context.Context) error {
	if !secretName.MatchString(a.key.Name) {
		return fmt.Errorf("%q is not a valid name for a Secret: set another one with --secret", a.key.Name)
	}
	err := a.kube.Create(ctx, a.request())
	if client.IgnoreAlreadyExists(err) != nil {
		return fmt.Errorf("create Secret %s: %w", a.key.Name, err)
	}
	wasSent := a.DryRunMode != dryrun.Client
	if wasSent && err == nil {
		return nil
	}
	existing, err := a.getSecret(ctx)
	if !wasSent && (apierrors.IsNotFound(err) || apierrors.IsForbidden(err)) {
		return nil
	}
	if err != nil {
		return err
	}
	name, annotated := existing.Annotations[v1alpha2.AnnotationCommonName]
	if intent.RequestedCluster(existing) != client.ObjectKeyFromObject(a.cluster) || !annotated || name != a.name {
		return fmt.Errorf("the Secret %s already exists, and does not request a certificate of %s %s: set another name with --secret",
			a.key.Name, a.cluster.Name, describeName(a.name))
	}
	return nil
}

func (a *certificateOptions) getSecret(ctx context.Context) (*corev1.Secret, error) {
	secret := &corev1.Secret{}
	if err := a.kube.Get(ctx, a.key, secret); err != nil {
		return nil, fmt.Errorf("get Secret %s: %w", a.key.Name, err)
	}
	return secret, nil
}

// awaitCertificate waits until the Secret has the certificate.
func (a *certificateOptions) awaitCertificate(ctx context.Context) (secret *corev1.Secret, err error) {
	err = a.Await(ctx, a.timeout, func() (bool, error) {
		if secret, err = a.getSecret(ctx); err != nil {
			return false, err
		}
		if reason := secret.Annotations[v1alpha2.AnnotationCertificateRefused]; reason != "" {
			return false, fmt.Errorf("the operator rejected the request in Secret %s: %s", secret.Name, reason)
		}
		if m, err := pki.ParsePair(secret.Name, secret.Data); err == nil && m.Leaf().Subject.CommonName == a.name {
			return true, nil
		}
		return false, nil
	}, func() error { return a.timeoutError(ctx) })
	return secret, err
}

// timeoutError returns the error for a certificate that did not arrive in time. It adds the condition TLSReady, which may have the cause.
func (a *certificateOptions) timeoutError(ctx context.Context) error {
	late := fmt.Errorf("the Secret %s got no certificate within %s, and the request is still pending", a.key.Name, a.timeout)
	if err := a.kube.Get(ctx, client.ObjectKeyFromObject(a.cluster), a.cluster); err != nil {
		return errors.Join(late, fmt.Errorf("get EtcdCluster: %w", err))
	}
	if c := meta.FindStatusCondition(a.cluster.Status.Conditions, v1alpha2.ConditionTLSReady); c != nil {
		return fmt.Errorf("%w: TLSReady is %s, %s: %s", late, c.Status, c.Reason, c.Message)
	}
	return fmt.Errorf("%w, and the operator has reported no TLS status for %s: check that it is running", late, a.cluster.Name)
}

func describeName(commonName string) string {
	if commonName == "" {
		return "without a common name"
	}
	return "for " + commonName
}

// issuedText shows how an application uses the Secret.
func issuedText(c *v1alpha2.EtcdCluster, secret *corev1.Secret) string {
	m, err := pki.ParsePair(secret.Name, secret.Data)
	if err != nil {
		return "" // cannot happen: awaitCertificate has parsed the same Secret
	}
	return fmt.Sprintf(`Secret %[1]s has a client certificate %[2]s, valid until %[3]s. It is renewed in place: mount it, do not copy it.
Applications that read ca.crt only at startup, such as kube-apiserver, must be restarted when the CA is replaced.

  # in the Pod
  volumes:
  - name: etcd
    secret:
      secretName: %[1]s
  containers:
  - name: ...
    env:
    - name: ETCDCTL_ENDPOINTS    # or the variable of your application
      valueFrom:
        configMapKeyRef: {name: %[4]s, key: service}    # %[5]s
    volumeMounts:
    - name: etcd                 # ca.crt, tls.crt, tls.key
      mountPath: /etc/etcd-client
`, secret.Name, describeName(m.Leaf().Subject.CommonName), m.Leaf().NotAfter.UTC().Format(time.RFC3339),
		identity.ConnectionName(c.Name), intent.ServiceURL(c, true))
}
