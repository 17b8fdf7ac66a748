package resource_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// votingMember returns a voter of c.
func votingMember(c *v1alpha2.EtcdCluster) v1alpha2.EtcdMember {
	m := member(c)
	m.Status.IsVoter = true
	return *m
}

// Connection builds the ConfigMap for applications: "endpoints" has the URLs of the voters, and "service" the URL of a Service. With a
// server certificate of the user, that is the headless Service, because the certificate may not be valid for the client Service.
func TestConnectionListsVoterURLs(t *testing.T) {
	plain, userProvided, automatic := plainCluster(), plainCluster(), plainCluster()
	userProvided.Spec.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{
		ServerSecretRef: &corev1.LocalObjectReference{Name: "theirs"},
	}}
	automatic.Spec.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}}
	for _, c := range []*v1alpha2.EtcdCluster{userProvided, automatic} {
		c.Status.TLS = &v1alpha2.TLSStatus{Client: &v1alpha2.PlaneTLSStatus{Stage: v1alpha2.TLSSecured}}
	}
	first, second := votingMember(plain), votingMember(plain)
	first.Name, second.Name = "db-b", "db-a"
	learner, leaving := votingMember(plain), votingMember(plain)
	learner.Status.IsVoter = false
	leaving.Spec.Removal = &v1alpha2.MemberRemoval{}
	const plainURLs = "http://db-a.db.prod.svc:2379,http://db-b.db.prod.svc:2379"
	secured := votingMember(automatic)
	for name, c := range map[string]struct {
		cluster            *v1alpha2.EtcdCluster
		members            []v1alpha2.EtcdMember
		endpoints, service string
	}{
		"voters, sorted by name": {plain, []v1alpha2.EtcdMember{first, second}, plainURLs, "http://db-client.prod.svc:2379"},
		"without learners and members that are being removed": {plain, []v1alpha2.EtcdMember{first, learner, second, leaving}, plainURLs,
			"http://db-client.prod.svc:2379"},
		"over TLS": {automatic, []v1alpha2.EtcdMember{secured}, "https://" + secured.Name + ".db.prod.svc:2379",
			"https://db-client.prod.svc:2379"},
		"mixed while TLS is being enabled": {automatic, []v1alpha2.EtcdMember{first, secured},
			"http://db-b.db.prod.svc:2379,https://" + secured.Name + ".db.prod.svc:2379", "http://db-client.prod.svc:2379"},
		"the headless Service if the user provides the certificate": {userProvided, []v1alpha2.EtcdMember{votingMember(userProvided)},
			"https://" + votingMember(userProvided).Name + ".db.prod.svc:2379", "https://db.prod.svc:2379"},
	} {
		t.Run(name, func(t *testing.T) {
			data := resource.Connection(c.cluster, c.members, "").Data
			if data["endpoints"] != c.endpoints || data["service"] != c.service {
				t.Errorf("endpoints %s, service %s", data["endpoints"], data["service"])
			}
			if _, there := data["ca.crt"]; there {
				t.Error("the ConfigMap has the key ca.crt, although no CA was given")
			}
		})
	}
}
