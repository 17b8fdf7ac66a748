package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/textfile"
)

// ErrNoAccess means that the plugin lacks credentials or connectivity. The operator's Pods may still be able to read the archive.
var ErrNoAccess = errors.New("this machine cannot read the archive")

// localCredentialsEnv is the environment variable that makes the plugin use the user's own credentials. It is opt-in, because
// anyone who can edit a schedule controls the endpoint that receives them.
const localCredentialsEnv = "KUBECTL_ETCD_LOCAL_CREDENTIALS" //nolint:gosec // the name of a variable

// googleKeyFile is Google's standard environment variable for the path of a service account key.
const googleKeyFile = "GOOGLE_APPLICATION_CREDENTIALS"

// probeTimeout limits the wait for a store behind a firewall.
const probeTimeout = 20 * time.Second

// Open opens the archive at a location, using the Secrets in namespace. It reaches an in-cluster store by port forwarding.
// Call release to close the forwarded connections.
func Open(
	ctx context.Context, s *cli.Session, namespace string, at v1alpha2.SnapshotLocation,
) (a archive.Archive, release func(), err error) {
	if !task.InBucket(at) {
		return a, nil, fmt.Errorf("%s has no archive: continuous backup needs a bucket", task.URI(at))
	}
	ctx, release = context.WithCancel(ctx)
	o := opener{Session: s, namespace: namespace, at: task.Source(at), kube: sync.OnceValues(s.Kubernetes)}
	if a, err = o.open(ctx); err != nil {
		release()
	}
	return a, release, err
}

type opener struct {
	*cli.Session
	namespace string
	at        v1alpha2.SnapshotLocation
	kube      func() (client.Client, error) // called only if needed, so that a bucket can be read without Kubernetes
}

func (o opener) open(ctx context.Context) (a archive.Archive, err error) {
	if a.Keys, err = o.keys(ctx); err != nil {
		return a, err
	}
	a.Reader = task.Reader{Keys: a.Keys.Names(), KnowsKeys: o.at.EncryptionSecretRef != nil, RefusesPlain: o.at.RequireEncryption}
	access, err := o.access(ctx)
	if err != nil {
		return a, err
	}
	if a.Folder, err = o.OpenFolder(o.at, access); err == nil {
		err = probe(ctx, a.Folder)
	}
	if errors.Is(err, store.ErrUnreachable) || errors.Is(err, context.DeadlineExceeded) {
		return a, fmt.Errorf("%w: %w", ErrNoAccess, err)
	}
	return a, err
}

func probe(ctx context.Context, folder store.Folder) error {
	ctx, stop := context.WithTimeout(ctx, probeTimeout)
	defer stop()
	for _, err := range folder.List(ctx, store.Listing{Shallow: true}) {
		return err
	}
	return nil
}

// secret returns the data of a Secret that the location refers to. It fails if a required key is missing.
func (o opener) secret(ctx context.Context, name string) (map[string][]byte, error) {
	kube, err := o.kube()
	if err != nil {
		return nil, err
	}
	secret := &corev1.Secret{}
	switch err := kube.Get(ctx, types.NamespacedName{Namespace: o.namespace, Name: name}, secret); {
	case apierrors.IsForbidden(err):
		return nil, fmt.Errorf("%w: read Secret %s: %w", ErrNoAccess, name, err)
	case err != nil:
		return nil, fmt.Errorf("read Secret %s in namespace %s: %w", name, o.namespace, err)
	}
	for _, need := range task.NeedsOf(o.at) {
		if key := need.MissingKey(secret.Data); need.Secret == name && key != "" {
			return nil, fmt.Errorf("read %s: Secret %s has no key %s", need.Content, name, key)
		}
	}
	return secret.Data, nil
}

func (o opener) keys(ctx context.Context) (keys encryption.Keys, err error) {
	ref := o.at.EncryptionSecretRef
	if ref == nil {
		return keys, nil
	}
	data, err := o.secret(ctx, ref.Name)
	if err != nil {
		return keys, err
	}
	if keys, err = encryption.ParseKeys(data[task.KeysFile]); err != nil {
		return keys, fmt.Errorf("read %s of Secret %s: %w", task.KeysFile, ref.Name, err)
	}
	return keys, nil
}

func (o opener) access(ctx context.Context) (access store.Access, err error) {
	credentials, err := o.credentials(ctx)
	if err != nil {
		return access, err
	}
	access.Secret = func(key string) string { return string(credentials[key]) }
	if secret, key := task.CABundleOf(o.at); secret != nil {
		data, err := o.secret(ctx, secret.Name)
		if err != nil {
			return access, err
		}
		access.CAs = data[key]
	}
	if err := o.forward(ctx, &access); err != nil {
		return access, fmt.Errorf("%w: %w", ErrNoAccess, err)
	}
	return access, nil
}

func usesLocalCredentials(s *cli.Session) bool {
	isSet, _ := strconv.ParseBool(s.Getenv(localCredentialsEnv))
	return isSet
}

func (o opener) credentials(ctx context.Context) (map[string][]byte, error) {
	if usesLocalCredentials(o.Session) {
		return o.credentialsFromEnv()
	}
	if ref := task.CredentialsOf(o.at); ref != nil {
		return o.secret(ctx, ref.Name)
	}
	return nil, fmt.Errorf("%w: %s names no Secret with credentials, and only Pods have a workload identity. To use your own, set %s=true "+
		"and %s", ErrNoAccess, task.URI(o.at), localCredentialsEnv, o.variables())
}

func (o opener) variables() string {
	switch {
	case o.at.Azure != nil:
		return task.AzureSASToken + " or " + task.AzureKey
	case o.at.GCS != nil:
		return googleKeyFile
	}
	return task.S3AccessKey + " with " + task.S3SecretKey
}

func (o opener) credentialsFromEnv() (map[string][]byte, error) {
	credentials := map[string][]byte{}
	for _, key := range []string{task.S3AccessKey, task.S3SecretKey, task.S3SessionToken, task.AzureKey, task.AzureSASToken} {
		credentials[key] = []byte(o.Getenv(key))
	}
	isSet := len(credentials[task.S3AccessKey]) > 0 && len(credentials[task.S3SecretKey]) > 0
	switch {
	case o.at.Azure != nil:
		isSet = len(credentials[task.AzureKey])+len(credentials[task.AzureSASToken]) > 0
	case o.at.GCS != nil:
		key, err := textfile.Read(o.Getenv(googleKeyFile), textfile.MaxBytes)
		if err != nil {
			return nil, fmt.Errorf("read the file in %s: %w", googleKeyFile, err)
		}
		credentials[task.GoogleKey] = key
		isSet = true
	}
	if !isSet {
		return nil, fmt.Errorf("%s needs %s", localCredentialsEnv, o.variables())
	}
	return credentials, nil
}

// forward sets access.Dial if the store is a Service. Its connections are closed when ctx is done.
func (o opener) forward(ctx context.Context, access *store.Access) error {
	endpoint, errURL := url.Parse(task.EndpointOf(o.at))
	kube, errKube := o.kube()
	if canBeService := errURL == nil && errKube == nil; !canBeService {
		return nil
	}
	host, port := endpoint.Hostname(), cmp.Or(endpoint.Port(), map[string]string{"http": "80", "https": "443"}[endpoint.Scheme])
	backend, err := remote.FindBackend(ctx, kube, o.namespace, host, port)
	if backend == nil {
		return err
	}
	config, err := o.RESTConfig()
	if err != nil {
		return err
	}
	forwarder, err := remote.NewForwarder(config)
	access.Dial = func(request context.Context, network, address string) (net.Conn, error) {
		// Match the suffix, because virtual-hosted URLs prefix the host with the bucket. Dial other hosts (token endpoints) directly.
		if !strings.HasSuffix("."+address, "."+net.JoinHostPort(host, port)) {
			return new(net.Dialer).DialContext(request, network, address)
		}
		conn, err := forwarder.ConnectBackend(*backend)
		if err == nil {
			context.AfterFunc(ctx, func() { _ = conn.Close() })
		}
		return conn, err
	}
	return err
}

// PlainNotice warns about unencrypted objects in a restore plan. It returns "" if the archive was opened without encryption keys.
func PlainNotice(a archive.Archive, p archive.Plan) string {
	if len(a.Keys.Names()) == 0 {
		return ""
	}
	return a.PlainIn(p).Notice()
}

// ShowProgress draws a progress bar during long operations on the archive. Call end to remove the bar.
func ShowProgress(s *cli.Session, a *archive.Archive) (end func()) {
	line := ui.NewProgress(s.ErrOut)
	var current archive.Step
	var began, shown time.Time
	a.Progress = func(step archive.Step, done, total int64) {
		now := s.Clock.Now()
		if step != current {
			current = step
			began = now
		} else if now.Sub(shown) < 100*time.Millisecond {
			return
		}
		shown = now
		line.Update(strings.ToUpper(string(step[:1]))+string(step[1:]), ui.Bar(done, total, now.Sub(began)))
	}
	return line.End
}
