//go:build e2e

package e2e

import (
	"crypto/tls"
	"net"
	"strings"
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// The operator needs the chart value allowCustomization, which "make deploy" sets on the testbed.
func TestOwnImageFlagsAndVariablesAreCheckedAndRolledOut(t *testing.T) {
	parallel(t, 3)
	const suite, suffix = tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, "-own"
	c := newCluster(t, replicas(3), autoTLS, func(o *v1alpha2.EtcdCluster) {
		o.Spec.TLS.Client.Auto.ClientAuthentication = v1alpha2.ClientAuthenticationNone
		o.Spec.Options = &v1alpha2.EtcdOptions{CipherSuites: &[]string{tls.CipherSuiteName(suite)}}
	})
	running, pods := c.awaitReady(3).Status.WantedVersion, c.podUIDs()
	c.Expect(shakeHandsWithTLS12(&c.pods()[0], suite)).To(gomega.Succeed())
	c.Expect(shakeHandsWithTLS12(&c.pods()[0], tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384)).NotTo(gomega.Succeed())

	c.change(func(o *v1alpha2.EtcdCluster) { o.Spec.ExtraArgs = map[string]string{"enable-pprof": "$(GOTRACEBACK)"} })
	refused := c.awaitCondition(v1alpha2.ConditionReady, "False RehearsalFailed")
	c.Expect(condition(refused, v1alpha2.ConditionReady)).To(gomega.ContainSubstring(`invalid boolean value "$(GOTRACEBACK)"`))
	c.Expect(c.podUIDs()).To(gomega.Equal(pods))

	c.Expect(testbed.Retag(t, running, running+suffix)).To(gomega.Succeed())
	image := bed.EtcdImage(running + suffix)
	c.change(func(o *v1alpha2.EtcdCluster) {
		o.Spec.Customization = v1alpha2.Customization{
			ImageRepository: strings.Split(image, ":")[0], ImageTagSuffix: suffix, Env: []v1alpha2.EnvVar{{Name: "GOMAXPROCS", Value: "2"}},
		}
		o.Spec.Options, o.Spec.SchedulerName = &v1alpha2.EtcdOptions{TLSMinVersion: "TLS1.3"}, corev1.DefaultSchedulerName
		o.Spec.ClientService = &v1alpha2.ClientServiceSpec{TrafficDistribution: "PreferClose"}
	})
	c.awaitReady(3)
	for _, p := range c.pods() {
		c.Expect(pods).To(gomega.HaveKey(p.Name), "a member was replaced")
		c.Expect(p.Spec.Containers[0].Image).To(gomega.Equal(image))
		c.Expect(p.Spec.Containers[0].Env).To(gomega.ContainElement(corev1.EnvVar{Name: "GOMAXPROCS", Value: "2"}))
		c.Expect(c.member(p.Name).Spec.SchedulerName).To(gomega.Equal(corev1.DefaultSchedulerName))
		c.Expect(shakeHandsWithTLS12(&p, suite)).To(gomega.MatchError(gomega.ContainSubstring("protocol version")))
	}
	c.Expect(c.clientService().Spec.TrafficDistribution).To(gomega.HaveValue(gomega.Equal("PreferClose")))
}

func shakeHandsWithTLS12(p *corev1.Pod, suite uint16) error {
	connection, err := tls.Dial("tcp", net.JoinHostPort(p.Status.PodIP, "2379"), &tls.Config{
		InsecureSkipVerify: true, MinVersion: tls.VersionTLS12, MaxVersion: tls.VersionTLS12, CipherSuites: []uint16{suite},
	})
	if err != nil {
		return err
	}
	return connection.Close()
}
