package cluster

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/doctor"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestAnOrdinaryMemoryLimitIsNoRiskButNamesTheWritesThatFit(t *testing.T) {
	r := &Reconciler{
		Client: kubetest.NewClientBuilder().Build(), Metrics: metrics.New(prometheus.NewRegistry()), Now: func() time.Time { return noon },
		Observer: &observe.Observer{},
	}
	for limit, want := range map[string]struct{ risk, limited bool }{"128Mi": {true, true}, "512Mi": {false, true}, "16Gi": {}} {
		c := etcdCluster(unchanged)
		c.Status.ClusterID, c.Spec.Resources.Limits = "c1", corev1.ResourceList{"memory": apiresource.MustParse(limit)}
		m := resource.Member(c, resource.MemberIntent{})
		s := &observe.State{Cluster: c, Members: []*observe.Member{{Object: m, Pod: resource.Pod(m, resource.PodIntent{})}}}
		r.setRisks(t.Context(), s, healthyCluster(1))
		says := func(kind, text string) bool {
			found := meta.FindStatusCondition(c.Status.Conditions, kind)
			return found != nil && strings.Contains(found.Message, text)
		}
		if says(v1alpha2.ConditionAtRisk, "LogNearMemory") != want.risk || slices.Contains(c.Status.Risks, "LogNearMemory") != want.risk ||
			says(v1alpha2.ConditionWriteSizeLimited, "options.snapshotCatchUpEntries") != want.limited {
			t.Errorf("%s: want %+v, got %+v", limit, want, c.Status.Conditions)
		}
	}
}

func TestFailedListOfServicesEndsNoRisk(t *testing.T) {
	api, refusal := kubetest.NewClientBuilder().Build(), errors.New("too many requests")
	r := &Reconciler{
		Client: api, Metrics: metrics.New(prometheus.NewRegistry()), Now: func() time.Time { return noon },
		Observer: &observe.Observer{APIReader: kubetest.Intercept(api, func(kubetest.Request, func() error) error { return refusal })},
	}
	c := etcdCluster(unchanged)
	c.Status.Join, c.Status.Risks = &v1alpha2.JoinStatus{Reached: v1alpha2.JoinOwn}, []string{doctor.OldServiceAstray}
	for _, refusal = range []error{refusal, nil} {
		r.setRisks(t.Context(), &observe.State{Cluster: c}, healthyCluster(1))
		if slices.Contains(c.Status.Risks, doctor.OldServiceAstray) != (refusal != nil) {
			t.Errorf("with the error %v, the risks are %v", refusal, c.Status.Risks)
		}
	}
}
