package certificate

import (
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestTheFirstCertificatesNeedNoStatusBetweenThem(t *testing.T) {
	w := newWorld(t, autoTLS(90*day, 900*day))
	w.settle()
	first := slices.IndexFunc(w.writes.Log, func(write string) bool { return strings.HasSuffix(write, "-server-tls") })
	if slices.Index(w.writes.Log[first:], "status") != len(w.writes.Log[first:])-1 {
		t.Errorf("wrote %v, want the status after the last certificate", w.writes.Log)
	}
}

func TestAHandshakeIsRecordedWithoutLists(t *testing.T) {
	w := newWorld(t, autoTLS(90*day, 900*day))
	w.settle()
	w.startMembers()
	w.APIReader, w.writes.Log = kubetest.Refuse[any](w.store, kubetest.List, kubetest.ErrCut), nil
	if _, err := w.pass(); err != nil || len(w.writes.Log) == 0 || !strings.HasPrefix(w.writes.Log[0], "update") {
		t.Errorf("wrote %v: %v", w.writes.Log, err)
	}
}

func TestTheFirstCertificatesNeedNoLiveLists(t *testing.T) {
	tls := autoTLS(90*day, 900*day)
	tls.Client = nil
	w := newWorld(t, tls)
	for w.secret("demo-peer-ca") == nil {
		_, err := w.pass()
		kubetest.Must(t, err)
	}
	w.APIReader = kubetest.Refuse[any](w.store, kubetest.List, kubetest.ErrCut)
	w.settle()
	w.startMembers()
	again := resource.CertificateSecret(w.cluster(), "demo-peer-ca", "")
	if err := w.create(t.Context(), again); !kube.IsConflict(err) {
		t.Errorf("a Secret of this cluster that the cache lacks gives: %v", err)
	}
}
