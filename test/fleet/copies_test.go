//go:build bench

package fleet

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"regexp"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/uuid"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/pki"
)

var (
	uidPattern = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
	storedForm = protobuf.NewSerializer(clientgoscheme.Scheme, clientgoscheme.Scheme)
)

// original is the first cluster, as the API server stores it. Copies get names and IDs of the same lengths, which keeps protobuf valid.
type original struct {
	identity    []string
	leader      string
	uids        map[string]bool
	stored      map[string]string // by key
	authorities []tls.Certificate
}

func (w *world) readOriginal() *original {
	c := &v1alpha2.EtcdCluster{}
	w.must(w.kube.Get(w.Context(), w.key(0), c))
	o := &original{identity: w.identity(0, c.UID), leader: c.Status.Leader, uids: map[string]bool{}, stored: map[string]string{}}
	all, err := w.storage.Get(w.Context(), "/registry/", clientv3.WithPrefix())
	w.must(err)
	for _, kv := range all.Kvs {
		key := string(kv.Key)
		if !strings.Contains(key, c.Name) || strings.HasPrefix(key, "/registry/events/") {
			continue
		}
		o.stored[key] = w.editStored(key, string(kv.Value), func(object runtime.Object) {
			switch object := object.(type) {
			case *corev1.Service: // the API server would report addresses that are used twice
				object.Spec.ClusterIP, object.Spec.ClusterIPs = corev1.ClusterIPNone, []string{corev1.ClusterIPNone}
			case *corev1.Secret:
				if pair, err := keyPair(object); err == nil && pair.Leaf.IsCA {
					o.authorities = append(o.authorities, pair)
				}
			}
		})
		for _, uid := range uidPattern.FindAllString(o.stored[key], -1) {
			o.uids[uid] = true
		}
	}
	return o
}

// identity returns the names and IDs that follow from the number and the UID of a cluster.
func (w *world) identity(n int, uid types.UID) (texts []string) {
	key := w.key(n)
	var ids []uint64
	for ordinal := range int64(replicas) {
		name := identity.MemberName(key.Name, uid, ordinal+1)
		url := identity.PeerURL(name, key.Name, key.Namespace, true)
		ids = append(ids, etcd.InitialMemberID(identity.ClusterToken(key.Namespace, key.Name, uid), url))
		texts = append(texts, name, observe.FormatID(ids[ordinal]))
	}
	return append(texts, key.Name, string(uid), observe.FormatID(etcdfake.ClusterID(ids...)))
}

// renamer tries UIDs until the new identity has the lengths of the original one, and its members sort in the same order.
func (w *world) renamer(o *original, n int) *strings.Replacer {
	shape := func(texts []string) (s string) {
		for _, text := range texts {
			s += fmt.Sprint(len(text), " ")
		}
		return s + fmt.Sprint(texts[0] < texts[2], texts[0] < texts[4], texts[2] < texts[4])
	}
	names := w.identity(n, uuid.NewUUID())
	for want := shape(o.identity); shape(names) != want; {
		names = w.identity(n, uuid.NewUUID())
	}
	var pairs []string // the first match wins
	for i, text := range names {
		pairs = append(pairs, o.identity[i], text)
	}
	for uid := range o.uids {
		pairs = append(pairs, uid, string(uuid.NewUUID()))
	}
	return strings.NewReplacer(pairs...)
}

// grow adds copies until the fleet has this size. The operator must not run: it would see clusters that lack some of their objects.
func (w *world) grow(o *original, size int) {
	begun := time.Now()
	var leaders []string
	var puts errgroup.Group
	puts.SetLimit(32)
	for ; w.clusters < size; w.clusters++ {
		rename := w.renamer(o, w.clusters)
		leaders = append(leaders, rename.Replace(o.leader))
		for key, value := range w.copyOf(o, rename) {
			puts.Go(func() error { // no transaction: watches expect a revision for each object
				_, err := w.storage.Put(w.Context(), key, value)
				return err
			})
		}
	}
	w.must(puts.Wait())
	w.await("the members", func() error { return wantCount(w.members.countSettled(), replicas*size) })
	w.must(w.members.elect(leaders))
	w.Logf("grew to %d clusters in %.0f s", size, time.Since(begun).Seconds())
}

// copyOf returns the stored objects of a copy.
func (w *world) copyOf(o *original, rename *strings.Replacer) map[string]string {
	stored := map[string]string{}
	var fingerprints []string
	for key, value := range o.stored {
		stored[rename.Replace(key)] = w.editStored(key, rename.Replace(value), func(object runtime.Object) {
			if secret, is := object.(*corev1.Secret); is {
				fingerprints = append(fingerprints, w.signAgain(secret, o.authorities, rename)...)
			}
		})
	}
	rename = strings.NewReplacer(fingerprints...)
	for key, value := range stored {
		stored[key] = rename.Replace(value)
	}
	return stored
}

// editStored lets edit change a stored Secret or Service.
func (w *world) editStored(key, value string, edit func(runtime.Object)) string {
	if !strings.HasPrefix(key, "/registry/secrets/") && !strings.HasPrefix(key, "/registry/services/") {
		return value
	}
	object, err := runtime.Decode(storedForm, []byte(value))
	w.must(err)
	edit(object)
	edited, err := runtime.Encode(storedForm, object)
	w.must(err)
	return string(edited)
}

// signAgain renames the certificate in a Secret, and returns its old and new fingerprint. Keys and CAs stay those of the original.
func (w *world) signAgain(secret *corev1.Secret, authorities []tls.Certificate, rename *strings.Replacer) []string {
	pair, err := keyPair(secret)
	if err != nil || pair.Leaf.IsCA {
		return nil
	}
	leaf := pair.Leaf
	leaf.RawSubject, leaf.Subject.CommonName = nil, rename.Replace(leaf.Subject.CommonName)
	for i, name := range leaf.DNSNames {
		leaf.DNSNames[i] = rename.Replace(name)
	}
	for _, ca := range authorities {
		if bytes.Equal(ca.Leaf.SubjectKeyId, leaf.AuthorityKeyId) {
			signed, err := x509.CreateCertificate(rand.Reader, leaf, ca.Leaf, leaf.PublicKey, ca.PrivateKey)
			w.must(err)
			secret.Data[pki.ChainEntry] = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed})
		}
	}
	w.members.secrets.Store(secret.Name, secret.Data)
	pair, err = keyPair(secret)
	w.must(err)
	return []string{pki.Fingerprint(leaf), pki.Fingerprint(pair.Leaf)}
}

func keyPair(secret *corev1.Secret) (tls.Certificate, error) {
	return tls.X509KeyPair(secret.Data[pki.ChainEntry], secret.Data[pki.PrivateKeyEntry])
}

func wantCount(got, want int) error {
	if got < want {
		return fmt.Errorf("%d of %d", got, want)
	}
	return nil
}
