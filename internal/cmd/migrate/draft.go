package migrate

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/space"
	"github.com/cozystack/etcd-operator/internal/textfile"
)

const fileUsage = "Manifest with an EtcdCluster whose fields override the plan, and with its Secrets; - reads stdin"

// draft is the EtcdCluster that "join" or "from" is going to create, with the notes and obstacles that the plan prints.
type draft struct {
	cluster          *v1alpha2.EtcdCluster
	specFromFile     v1alpha2.EtcdClusterSpec  // the fields in --file
	metadataFromFile metav1.ObjectMeta         // its labels and annotations
	secrets          map[string]*corev1.Secret // to be created with the cluster, by name
	notes            []string                  // differences from the old etcd
	obstacles        []string                  // why the command must not begin, each with its remediation
}

func parseTarget(to string) (types.NamespacedName, error) {
	parts := strings.Split(to, "/")
	if len(parts) != 2 || slices.Contains(parts, "") {
		return types.NamespacedName{}, fmt.Errorf("--to %q is not a cluster: use NAMESPACE/CLUSTER", to)
	}
	return types.NamespacedName{Namespace: parts[0], Name: parts[1]}, nil
}

func newDraft(key types.NamespacedName) draft {
	return draft{cluster: &v1alpha2.EtcdCluster{ObjectMeta: named(key.Namespace, key.Name)}, secrets: map[string]*corev1.Secret{}}
}

func named(namespace, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: namespace, Name: name}
}

func (d *draft) note(format string, args ...any) {
	d.notes = appendUnique(d.notes, fmt.Sprintf(format, args...))
}

// refuse records an obstacle. The inspection goes on, so that the user sees all of them at once.
func (d *draft) refuse(format string, args ...any) {
	d.obstacles = appendUnique(d.obstacles, printable.Line(fmt.Sprintf(format, args...)))
}

// appendUnique appends a text, unless the list has it.
func appendUnique(list []string, text string) []string {
	if slices.Contains(list, text) {
		return list
	}
	return append(list, text)
}

func (d *draft) addSecret(name string, data map[string][]byte) {
	d.secrets[name] = &corev1.Secret{ObjectMeta: named(d.cluster.Namespace, name), Data: data}
}

// inheritOptions derives spec.options from an old member's flags. old is nil if the flags are unknown.
func (d *draft) inheritOptions(old *settings) {
	if old == nil {
		d.note("the flags of the old etcd are unknown, including auto-compaction: set the options that you need in --file")
		return
	}
	var lost []string
	d.cluster.Spec.Options, lost = old.options()
	d.noteDroppedFlags(lost)
}

func (d *draft) noteDroppedFlags(lost []string) {
	if len(lost) > 0 {
		d.note("these flags are not carried over to the new members: %s", strings.Join(lost, ", "))
	}
}

func (d *draft) quota() int64 {
	return intent.Quota(d.cluster.Spec.Options, d.cluster.Spec.Storage.Size)
}

// setQuota sets the quota, and enlarges volumes that are too small for it.
func (d *draft) setQuota(size int64) {
	spec := &d.cluster.Spec
	spec.Options = cmp.Or(spec.Options, &v1alpha2.EtcdOptions{})
	spec.Options.QuotaBackendBytes = &size
	if spec.Storage.Size.IsZero() || len(spaceWarnings(size, spec)) > 0 {
		const gibibyte = 1 << 30
		spec.Storage.Size = *apiresource.NewQuantity((2*size+gibibyte-1)/gibibyte*gibibyte, apiresource.BinarySI)
	}
}

// enableClientTLS sets tls.client so that clients can connect in the same way as to the old etcd.
func (d *draft) enableClientTLS(old etcd.Target) *v1alpha2.ClientTLS {
	auto := &v1alpha2.ClientAutoTLS{ClientAuthentication: v1alpha2.ClientAuthenticationNone}
	if old.HasCertificate() {
		auto.ClientAuthentication = v1alpha2.ClientAuthenticationRequired
	}
	d.cluster.Spec.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: auto, AcceptPlaintext: !identity.IsSecure(old.Endpoint)}}
	return d.cluster.Spec.TLS.Client
}

func (d *draft) rootSecretName() string { return d.cluster.Name + "-root-credentials" }

// enableAuth sets spec.auth, with the password of root if old has it.
func (d *draft) enableAuth(old etcd.Target) {
	d.cluster.Spec.Auth = &v1alpha2.AuthSpec{Enabled: true}
	if old.Username == etcd.Root {
		d.cluster.Spec.Auth.RootCredentialsSecretRef = &corev1.LocalObjectReference{Name: d.rootSecretName()}
		d.addSecret(d.rootSecretName(), map[string][]byte{
			corev1.BasicAuthUsernameKey: []byte(etcd.Root), corev1.BasicAuthPasswordKey: []byte(old.Password.Reveal()),
		})
	}
}

// mergeManifest merges the manifest from --file into the draft.
func (d *draft) mergeManifest(file string) error {
	if file == "" {
		return nil
	}
	given, secrets, err := readManifest(file)
	if err != nil {
		return fmt.Errorf("read %s: %w", file, err)
	}
	spec := &d.cluster.Spec
	d.specFromFile = given.Spec
	d.metadataFromFile = metav1.ObjectMeta{Labels: maps.Clone(given.Labels), Annotations: maps.Clone(given.Annotations)}
	d.cluster.Labels = given.Labels
	d.cluster.Annotations = given.Annotations
	if given.Spec.TLS != nil { // replace, because certificate sources are mutually exclusive
		spec.TLS = nil
	}
	text, err := json.Marshal(given.Spec)
	if err := errors.Join(err, json.Unmarshal(text, spec)); err != nil {
		return fmt.Errorf("merge %s into the plan: %w", file, err)
	}
	maps.DeleteFunc(d.secrets, func(name string, _ *corev1.Secret) bool { return secretKeys(spec)[name] == nil })
	for _, secret := range secrets {
		secret.Namespace = d.cluster.Namespace
		d.secrets[secret.Name] = secret
	}
	return nil
}

// secretKeys returns the keys that the members of a cluster need, by the name of their Secret.
func secretKeys(spec *v1alpha2.EtcdClusterSpec) map[string][]string {
	all := map[string][]string{}
	need := func(ref *corev1.LocalObjectReference, keys ...string) {
		if ref != nil && ref.Name != "" {
			all[ref.Name] = append(all[ref.Name], keys...)
		}
	}
	auth := cmp.Or(spec.Auth, &v1alpha2.AuthSpec{})
	planes := cmp.Or(spec.TLS, &v1alpha2.EtcdClusterTLS{})
	need(auth.RootCredentialsSecretRef, intent.PasswordKey(auth.RootPasswordKey))
	for _, user := range auth.Users {
		need(&user.PasswordSecretRef, intent.PasswordKey(user.PasswordKey))
	}
	if c := planes.Client; c != nil {
		need(c.ServerSecretRef, pki.ChainEntry, pki.PrivateKeyEntry, pki.BundleEntry)
		need(c.OperatorClientSecretRef, pki.ChainEntry, pki.PrivateKeyEntry)
		if ca := c.AdditionalCASecretRef; ca != nil {
			need(&corev1.LocalObjectReference{Name: ca.Name}, intent.CAKey(ca.Key))
		}
	}
	if planes.Peer != nil {
		need(planes.Peer.SecretRef, pki.ChainEntry, pki.PrivateKeyEntry, pki.BundleEntry)
	}
	return all
}

// secretData returns the data of a planned or existing Secret. If there is neither, it records an obstacle and returns nil.
func (d *draft) secretData(ctx context.Context, api apiClient, name string) map[string][]byte {
	if planned := d.secrets[name]; planned != nil {
		return planned.Data
	}
	secret := &corev1.Secret{}
	if err := api.get(ctx, d.cluster.Namespace, name, secret); err != nil {
		d.refuse("the new cluster needs Secret %s: create it, or add it to --file (%v)", name, err)
	}
	return secret.Data
}

// checkRoot checks that the operator will be able to authenticate as root. The new cluster inherits the old etcd's users.
func (d *draft) checkRoot(ctx context.Context, api apiClient, old etcd.Target) {
	auth := d.cluster.Spec.Auth
	_, mutual := intent.WantsTLS(d.cluster, identity.ClientPlane)
	switch {
	case auth == nil || !auth.Enabled:
		d.refuse("the old etcd has authentication on: set auth.enabled in --file")
	case auth.RootCredentialsSecretRef != nil:
		name := auth.RootCredentialsSecretRef.Name
		password := d.secretData(ctx, api, name)[intent.PasswordKey(auth.RootPasswordKey)]
		if len(password) == 0 {
			return // checkSecrets reports it
		}
		old.Username = etcd.Root
		old.Password = etcd.NewSecret(string(password))
		if err := api.call(ctx, old, func(ctx context.Context, member etcd.Client) error { return member.LogIn(ctx) }); err != nil {
			d.refuse("the old etcd rejects the password in Secret %s: use root's current password (%v)%s", name, err,
				textfile.Hint("the one in the Secret", string(password)))
		}
	case !mutual:
		d.refuse("the operator needs the password of root: add --user root --password-file FILE")
	}
}

// checkCreation finds what would keep the new cluster from starting.
func (d *draft) checkCreation(ctx context.Context, api apiClient) {
	c := d.cluster
	d.checkName(ctx, api, "Service", identity.HeadlessServiceOf(c), &corev1.Service{})
	d.checkName(ctx, api, "Service", identity.ClientServiceName(c.Name), &corev1.Service{})
	d.checkName(ctx, api, "PodDisruptionBudget", identity.DisruptionBudgetName(c.Name), &policyv1.PodDisruptionBudget{})
	d.checkName(ctx, api, "ConfigMap", identity.ConnectionName(c.Name), &corev1.ConfigMap{})
	for _, plane := range autoPlanes(c) {
		d.checkName(ctx, api, "Secret", identity.CASecretName(c.Name, plane), &corev1.Secret{})
	}
	d.checkSecrets(ctx, api)
	if err := api.Create(ctx, c.DeepCopy(), client.DryRunAll); err != nil {
		d.refuse("the API server would refuse the new EtcdCluster: %v", err)
	}
}

// autoPlanes returns the planes (client, peer) whose certificates the operator issues.
func autoPlanes(c *v1alpha2.EtcdCluster) (all []identity.Plane) {
	planes := cmp.Or(c.Spec.TLS, &v1alpha2.EtcdClusterTLS{})
	if planes.Client != nil && planes.Client.Auto != nil {
		all = append(all, identity.ClientPlane)
	}
	if planes.Peer != nil && planes.Peer.Auto != nil {
		all = append(all, identity.PeerPlane)
	}
	return all
}

func (d *draft) checkName(ctx context.Context, api apiClient, kind, name string, o client.Object) {
	switch err := api.get(ctx, d.cluster.Namespace, name, o); {
	case err == nil:
		d.refuse("%s %s already exists, and the new cluster needs that name: choose another name in --to", kind, name)
	case !apierrors.IsNotFound(err):
		d.refuse("cannot check whether %s %s exists: %v", kind, name, err)
	}
}

func (d *draft) checkSecrets(ctx context.Context, api apiClient) {
	needed := secretKeys(&d.cluster.Spec)
	for _, name := range slices.Sorted(maps.Keys(needed)) {
		data := d.secretData(ctx, api, name)
		for _, key := range needed[name] {
			if len(data[key]) == 0 {
				d.refuse("Secret %s lacks the key %s: add it, or name one of %q in the reference", name, key, slices.Sorted(maps.Keys(data)))
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.secrets)) {
		var existing corev1.Secret
		if api.get(ctx, d.cluster.Namespace, name, &existing) != nil {
			if err := api.Create(ctx, d.secrets[name].DeepCopy(), client.DryRunAll); err != nil {
				d.refuse("the API server would refuse Secret %s: %v", name, err)
			}
		} else if !maps.EqualFunc(existing.Data, d.secrets[name].Data, bytes.Equal) {
			d.refuse("Secret %s already exists with different data: use another name", name)
		}
	}
}

func (d *draft) createSecrets(ctx context.Context, api apiClient) error {
	for _, name := range slices.Sorted(maps.Keys(d.secrets)) {
		if err := api.Create(ctx, d.secrets[name].DeepCopy()); client.IgnoreAlreadyExists(err) != nil {
			return fmt.Errorf("create Secret %s: %w", name, err)
		}
	}
	return nil
}

var errObstacles = errors.New("nothing was changed, because of the obstacles above")

// printObstacles prints the obstacles, and returns an error if there are any.
func (d *draft) printObstacles(out io.Writer) error {
	if len(d.obstacles) == 0 {
		return nil
	}
	fmt.Fprintf(out, "%s  HAS OBSTACLES\n  - %s\n", client.ObjectKeyFromObject(d.cluster), strings.Join(d.obstacles, "\n  - "))
	return errObstacles
}

func (d *draft) printDraft(out io.Writer) error {
	spec := &d.cluster.Spec
	retention, _ := observe.RetentionOf(spec.Options)
	fmt.Fprintf(out, "  The new members have volumes of %s and a quota of %s. Automatic compaction: %s.\n", spec.Storage.Size.String(),
		bytesize.Format(d.quota()), retention)
	if len(d.secrets) > 0 {
		fmt.Fprintf(out, "  New Secrets: %s.\n", strings.Join(slices.Sorted(maps.Keys(d.secrets)), ", "))
	}
	printNotes(out, d.notes...)
	metadata := d.metadataFromFile
	metadata.Name = d.cluster.Name
	metadata.Namespace = d.cluster.Namespace
	return printManifest(out, metadata, *spec)
}

// spaceWarnings returns what the operator will report about this quota on the volumes of spec.
func spaceWarnings(quota int64, spec *v1alpha2.EtcdClusterSpec) []string {
	sizes := model.Space{Quota: quota, Volume: spec.Storage.Size.Value()}
	for _, condition := range []model.Condition{space.QuotaNearVolumeSize(sizes), space.SmallVolume(sizes)} {
		if condition.Holds {
			return []string{condition.Message}
		}
	}
	return nil
}
