package migrate

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// scene has the objects and the etcd that a joinWorld begins with. By default, they look like a release of the Bitnami chart.
type scene struct {
	t                 *testing.T
	source, to        string
	flags             joinFlags
	force             bool
	set               *appsv1.StatefulSet
	pod               *corev1.Pod // the template of all three
	clients, headless *corev1.Service
	more              []client.Object
	hooks             []map[string]string
	manifest          string // of the release, instead of storedManifest
	chart             json.RawMessage
	status            etcd.Status
	peerURL           string // with %d for the number of the member
	extraMembers      []etcd.Member
	password          string // of root; empty if authentication is off
}

const storedManifest = "---\n# Source: a\nkind: Service\nmetadata: {name: etcd}\n---\nkind: Service\nmetadata: {name: etcd-headless}\n" +
	"---\nkind: Secret\nmetadata: {name: etcd}\n---\n# empty\n---\nkind: StatefulSet\nmetadata: {name: etcd}\n"

func parsed[T any](t *testing.T, text string) *T {
	t.Helper()
	o := new(T)
	kubetest.Must(t, yaml.UnmarshalStrict([]byte(text), o))
	return o
}

func newScene(t *testing.T) *scene {
	t.Helper()
	const release = "namespace: shop, annotations: {meta.helm.sh/release-name: old}"
	return &scene{
		t: t, source: "shop/statefulset/etcd", to: "shop/main", password: "pa$$ word", flags: joinFlags{dnsWait: time.Minute},
		peerURL: "http://etcd-%d.etcd-headless.shop.svc.cluster.local:2380",
		status:  etcd.Status{ClusterID: 0xc1, Version: "3.6.16", Leader: 1, DBSize: 900 << 20, DBSizeQuota: 2 << 30},
		set:     parsed[appsv1.StatefulSet](t, `{metadata: {name: etcd, uid: set, `+release+`}, spec: {replicas: 3}}`),
		clients: parsed[corev1.Service](t, `{metadata: {name: etcd, `+release+`}, spec: {type: ClusterIP, clusterIP: 10.96.0.9,
  clusterIPs: [10.96.0.9], selector: {app: etcd}, ports: [{name: client, port: 2379, targetPort: api}]}}`),
		headless: parsed[corev1.Service](t, `{metadata: {name: etcd-headless, `+release+`}, spec: {clusterIPs: [None], selector: {app: etcd}}}`),
		pod: parsed[corev1.Pod](t, `
metadata:
  namespace: shop
  labels: {app: etcd}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: etcd, uid: set, controller: true}]
spec:
  subdomain: etcd-headless
  volumes: [{name: secrets, projected: {sources: [{secret: {name: etcd}}]}}, {name: tls, secret: {secretName: certs}}]
  containers:
  - name: etcd
    ports: [{name: api, containerPort: 2379}]
    volumeMounts: [{name: secrets, mountPath: /secrets/}, {name: tls, mountPath: /tls}]
    env:
    - {name: ME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
    - {name: ETCD_ADVERTISE_CLIENT_URLS, value: "http://etcd.shop.svc:2379,http://$(ME).etcd-headless.shop.svc.cluster.local:2379"}
    - {name: ETCD_ROOT_PASSWORD_FILE, value: /secrets/etcd-root-password}
    - {name: ETCD_AUTO_COMPACTION_RETENTION, value: 1h}
status: {podIP: 10.244.0.5, conditions: [{type: Ready, status: "True"}]}`),
	}
}

func (s *scene) addArgs(args ...string) {
	s.pod.Spec.Containers[0].Args = append(s.pod.Spec.Containers[0].Args, args...)
}

func (s *scene) addSecret(name string, data map[string][]byte) *corev1.Secret {
	secret := &corev1.Secret{ObjectMeta: named("shop", name), Data: data}
	s.more = append(s.more, secret)
	return secret
}

func (s *scene) writeFile(text string) string {
	file := filepath.Join(s.t.TempDir(), "file")
	kubetest.Must(s.t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

func withSpec(spec string) func(*scene) {
	return func(s *scene) { s.flags.manifest = s.writeFile("kind: EtcdCluster\nspec: " + spec) }
}

// newCertificate returns a certificate for these names, with its CA of this age in ca.crt and ca.key.
func newCertificate(t *testing.T, age time.Duration, names ...string) map[string][]byte {
	t.Helper()
	ca, err := pki.NewCA(pki.CARequest{Cluster: "old", Now: time.Now().Add(-age), Random: rand.Reader})
	kubetest.Must(t, err)
	leaf, err := ca.Issue(pki.LeafRequest{DNSNames: names, Usages: pki.PeerUsages(), Now: time.Now(), Random: rand.Reader})
	kubetest.Must(t, err)
	data, leafErr := leaf.Data(leaf.Bundle)
	own, err := ca.Data(leaf.Bundle)
	kubetest.Must(t, errors.Join(leafErr, err))
	data["ca.key"] = own["tls.key"]
	return data
}

// useCertificates makes the members look like those of kamaji-etcd.
func (s *scene) useCertificates(age time.Duration) *corev1.Secret {
	s.pod.Spec.Containers[0].Env, s.peerURL = nil, strings.Replace(s.peerURL, "http", "https", 1)
	s.addArgs("--listen-client-urls=https://0.0.0.0:2379", "--cert-file=/tls/tls.crt", "--trusted-ca-file=/tls/ca.crt",
		"--peer-cert-file=/tls/tls.crt", "--peer-trusted-ca-file=/tls/ca.crt")
	return s.addSecret("certs", newCertificate(s.t, age, "localhost", "etcd-0", "etcd.shop.svc", "etcd-0.etcd-headless.shop.svc"))
}

// useIntermediateCA lets another CA sign that of the members.
func useIntermediateCA(s *scene) {
	data, other := s.useCertificates(0).Data, newCertificate(s.t, 0, "other")
	ca, caErr := tls.X509KeyPair(data["ca.crt"], data["ca.key"])
	root, err := tls.X509KeyPair(other["ca.crt"], other["ca.key"])
	kubetest.Must(s.t, errors.Join(caErr, err))
	root.Leaf.RawSubject, root.Leaf.Subject.CommonName = nil, "root"
	der, signErr := x509.CreateCertificate(rand.Reader, ca.Leaf, root.Leaf, ca.Leaf.PublicKey, root.PrivateKey)
	signed, err := x509.ParseCertificate(der)
	kubetest.Must(s.t, errors.Join(signErr, err))
	data["ca.crt"] = pki.NewBundle(signed).PEM()
}

func (s *scene) useBarePods(group string, paused bool) {
	owner := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": group + "/v1", "kind": "EtcdCluster", "metadata": map[string]any{"name": "etcd", "namespace": "shop"},
		"spec": map[string]any{"paused": paused},
	}}
	s.source, s.more = "shop/pods/app=etcd", append(s.more, owner)
	s.pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(owner, owner.GroupVersionKind())}
}

func useOwnCluster(s *scene) {
	s.source, s.to, s.pod.Labels = "shop/etcdcluster/etcd", "store/main", merged(s.pod.Labels, identity.MemberPodLabels("own"))
	s.more = append(s.more, parsed[v1alpha2.EtcdCluster](s.t, `{metadata: {name: etcd, namespace: shop, uid: own},
  spec: {deletionProtection: true, auth: {enabled: true, rootCredentialsSecretRef: {name: etcd, key: etcd-root-password}}},
  status: {conditions: [{type: Ready, status: "True"}]}}`))
}

func useMachines(s *scene) { s.source, s.password = "etcd-0.example:2379", "" }

func (s *scene) addOperator(args ...string) {
	pod := &corev1.Pod{ObjectMeta: named("system", "operator"), Status: s.pod.Status}
	pod.Labels, pod.Spec.Containers = operatorLabels, []corev1.Container{{Args: args, Env: []corev1.EnvVar{{Name: "OPERATOR_IMAGE"}}}}
	s.more = append(s.more, pod)
}

// sceneMember is a connection to one of the members etcd-0 to etcd-2.
type sceneMember struct {
	etcd.Client
	*scene
	target etcd.Target
}

func (s *scene) Dial(target etcd.Target) (etcd.Client, error) {
	return sceneMember{scene: s, target: target}, nil
}

func (sceneMember) Close() error { return nil }

func (m sceneMember) AuthStatus(context.Context) (etcd.AuthStatus, error) {
	return etcd.AuthStatus{Enabled: m.password != ""}, nil
}

func (m sceneMember) LogIn(context.Context) error {
	if m.target.Password.Reveal() != m.password {
		return etcd.ErrAuthFailed
	}
	return nil
}

func (m sceneMember) Users(ctx context.Context) ([]string, error) {
	switch {
	case m.target.HasCertificate():
		return nil, nil
	case m.target.Username == "":
		return nil, etcd.ErrAuthRequired
	}
	return nil, m.LogIn(ctx)
}

func (m sceneMember) Status(context.Context) (etcd.Status, error) {
	_, number, _ := strings.Cut(m.target.Endpoint, "//etcd-")
	status := m.status
	status.MemberID = uint64(number[0]-'0') + 1
	return status, nil
}

func (m sceneMember) Members(context.Context) (etcd.MemberList, error) {
	list := etcd.MemberList{ClusterID: 0xc1}
	for i := range 3 {
		name := fmt.Sprint("etcd-", i)
		list.Members = append(list.Members, etcd.Member{
			ID: uint64(i + 1), Name: name, PeerURLs: []string{fmt.Sprintf(m.peerURL, i)}, ClientURLs: []string{"http://" + name + ".example:2379"},
		})
	}
	list.Members = append(list.Members, m.extraMembers...)
	return list, nil
}
