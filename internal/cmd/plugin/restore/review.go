package restore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// reviewSpec prints a spec that was read from a bucket, and asks for confirmation. Anyone who can write to the bucket
// controls that spec, and the new cluster decrypts the data.
func (r *restoreOptions) reviewSpec(ctx context.Context) error {
	if !r.isSpecFromArchive {
		return nil
	}
	spec := r.cluster.Spec.DeepCopy()
	if !r.IsInteractive() { // the output of a script ends up in logs
		hideValues(&spec.Customization)
	}
	text, err := cli.YAML(map[string]any{"spec": spec})
	if err != nil {
		return fmt.Errorf("show the spec: %w", err)
	}
	const review = "EtcdCluster %s gets this spec from the bucket. Anyone with write access may have changed it.\n\n%s\n%s"
	_, err = fmt.Fprintf(r.ErrOut, review, r.cluster.Name, text, r.warningsText(""))
	if err != nil || r.yes {
		return err
	}
	if _, err := fmt.Fprint(r.ErrOut, r.notesText("Note: ")); err != nil {
		return err
	}
	r.notes = nil
	return r.Confirm(ctx, "Create it?")
}

func hideValues(c *v1alpha2.Customization) {
	for i := range c.Env {
		c.Env[i].Value = "(hidden)"
	}
	for name := range c.ExtraArgs {
		c.ExtraArgs[name] = "(hidden)"
	}
}

// warningsText returns the risks of a spec that was read from a bucket. Each line starts with prefix.
func (r *restoreOptions) warningsText(prefix string) string {
	if !r.isSpecFromArchive {
		return ""
	}
	var all risks
	all.addNetwork(r.cluster)
	all.addAccess(r.cluster)
	all.addTrust(cmp.Or(r.cluster.Spec.TLS, &v1alpha2.EtcdClusterTLS{}))
	all.addPods(&r.cluster.Spec)
	all.addNames("the archive has no values for these settings of the source, so add them to the spec", r.archived.Record.OmittedSettings())
	var out strings.Builder
	for _, risk := range all {
		out.WriteString(prefix + "Warning: " + printable.Line(risk) + ".\n")
	}
	return out.String()
}

// risks are warnings about settings that expose a cluster's data, or run other code next to it.
type risks []string

func (all *risks) add(applies bool, format string, args ...any) {
	if applies {
		*all = append(*all, fmt.Sprintf(format, args...))
	}
}

// addFields adds one risk that names the fields that are set.
func (all *risks) addFields(risk string, isSet map[string]bool) {
	maps.DeleteFunc(isSet, func(_ string, set bool) bool { return !set })
	all.addNames(risk, slices.Collect(maps.Keys(isSet)))
}

func (all *risks) addNames(risk string, fields []string) {
	slices.Sort(fields)
	all.add(len(fields) > 0, "%s: %s", risk, strings.Join(fields, ", "))
}

func (all *risks) addNetwork(c *v1alpha2.EtcdCluster) {
	spec := &c.Spec
	service := cmp.Or(spec.ClientService, &v1alpha2.ClientServiceSpec{})
	all.add(cmp.Or(service.Type, corev1.ServiceTypeClusterIP) != corev1.ServiceTypeClusterIP,
		"clientService.type is %s, so clients outside Kubernetes can connect", service.Type)
	all.addFields("the cluster uses custom DNS names", map[string]bool{
		"clientService.hosts": len(service.Hosts) > 0, "headlessService": spec.HeadlessService != "",
	})
	all.addFields("other controllers may act on", map[string]bool{
		"additionalMetadata": spec.AdditionalMetadata != nil, "clientService.annotations": len(service.Annotations) > 0,
	})
	all.add(spec.NetworkPolicy == nil && !intent.StartsIsolated(c),
		"there is no networkPolicy, so Pods of all namespaces may be able to connect")
	policy := cmp.Or(spec.NetworkPolicy, &v1alpha2.NetworkPolicySpec{})
	isOutside := func(p v1alpha2.NetworkPeer) bool { return p.Namespace+p.CIDR != "" || p.NamespaceLabels != nil }
	all.add(slices.ContainsFunc(policy.Clients, isOutside), "networkPolicy.clients admits other namespaces or addresses")
	all.add(slices.ContainsFunc(policy.Metrics, isOutside), "networkPolicy.metrics admits other namespaces or addresses")
}

func (all *risks) addAccess(c *v1alpha2.EtcdCluster) {
	hasTLS, needsCertificates := intent.WantsTLS(c, identity.ClientPlane)
	if hasTLS && c.Spec.TLS.Client.AcceptPlaintext {
		hasTLS = false
		needsCertificates = false
	}
	all.add(!hasTLS, "clients connect without TLS")
	all.add(intent.HasPlaintextPeers(c), "members connect to each other without TLS, so port 2380 exposes the data")
	auth := cmp.Or(c.Spec.Auth, &v1alpha2.AuthSpec{})
	all.add(!auth.Enabled && !needsCertificates, "authentication is off: clients need neither a password nor a certificate")
	all.add(!auth.Enabled && needsCertificates, "authentication is off: each client with a certificate may read and write all keys")
	if ref := auth.RootCredentialsSecretRef; ref != nil {
		all.add(true, "root gets the password in Secret %s", ref.Name)
	}
	var users []string
	for _, u := range auth.Users {
		login := "certificate"
		if secret := u.PasswordSecretRef.Name; secret != "" {
			login = "Secret " + secret
		}
		users = append(users, fmt.Sprintf("%s (%s, roles %v)", u.Name, login, u.Roles))
	}
	all.add(len(users) > 0, "these users get access: %s", strings.Join(users, ", "))
	var applications []string
	for _, a := range intent.Applications(c) {
		applications = append(applications, a.Namespace+" as "+a.CommonName)
	}
	all.addNames("other namespaces get client certificates", applications)
	all.add(len(auth.Roles) > 0, "auth.roles sets what users may read and write")
}

func (all *risks) addTrust(tls *v1alpha2.EtcdClusterTLS) {
	clients, peers := cmp.Or(tls.Client, &v1alpha2.ClientTLS{}), cmp.Or(tls.Peer, &v1alpha2.PeerTLS{})
	if ca := clients.AdditionalCASecretRef; ca != nil {
		all.add(true, "the CAs in Secret %s can issue a certificate for root", ca.Name)
	}
	all.addFields("members trust the CAs that their certificates come from", map[string]bool{
		"tls.client.serverSecretRef": clients.ServerSecretRef != nil, "tls.client.certManager": clients.CertManager != nil,
		"tls.peer.secretRef": peers.SecretRef != nil, "tls.peer.certManager": peers.CertManager != nil,
	})
}

func (all *risks) addPods(spec *v1alpha2.EtcdClusterSpec) {
	all.addNames("members may run other code", intent.FieldsWithRisk(spec, intent.RunsCode))
	all.addNames("Pods get the identity and cloud credentials of a ServiceAccount", intent.FieldsWithRisk(spec, intent.GrantsIdentity))
	all.addNames("the spec chooses the nodes and disks that get the data", intent.FieldsWithRisk(spec, intent.PlacesData))
	all.add(spec.Options != nil && spec.Options.LogLevel == "debug", "options.logLevel is debug, so keys appear in the logs")
}
