package bootstrap

import (
	"strings"
	"testing"
)

func TestAPromotionCheckNamesTheEditThatItNeeds(t *testing.T) {
	secured := Site{TLS: true, EnablesAuth: true, RootSecret: "root"}
	certified := Site{TLS: true, ClientCertificates: true, EnablesAuth: true}
	for name, c := range map[string]struct {
		PromotionCheck
		edit string
	}{
		"both open":            {PromotionCheck{}, ""},
		"both secured":         {PromotionCheck{Standby: secured, AuthOn: true, RootAccepted: true}, ""},
		"without TLS":          {PromotionCheck{AuthOn: true, ReplacesRoot: true}, "set spec.tls.client and spec.auth"},
		"without a login":      {PromotionCheck{Standby: Site{TLS: true}, AuthOn: true}, "including rootCredentialsSecretRef"},
		"with an old password": {PromotionCheck{Standby: secured, AuthOn: true}, "Secret root does not contain"},
		"root is replaced":     {PromotionCheck{Standby: secured, AuthOn: true, ReplacesRoot: true}, ""},
		"both by certificate":  {PromotionCheck{Standby: certified, Primary: &certified, AuthOn: true}, ""},
		"root got a password":  {PromotionCheck{Standby: certified, Primary: &secured, AuthOn: true}, "to a Secret that contains it"},
		"the primary is open":  {PromotionCheck{Standby: secured}, "set spec.auth.enabled to false"},
		"and that is known":    {PromotionCheck{Standby: secured, ReplacesAll: true}, ""},
	} {
		if got := c.Obstacle(); !strings.Contains(got, c.edit) || (got == "") != (c.edit == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.edit)
		}
	}
}

func TestAPromotionCheckSaysWhatClientsNeed(t *testing.T) {
	own, shared := Site{TLS: true, OwnCA: true}, Site{TLS: true}
	for _, c := range []struct {
		own, primary Site
		want         string
	}{
		{shared, shared, ""},
		{own, own, "clients need the CA that the promotion publishes in ConfigMap demo-connection"},
		{shared, Site{}, "clients need TLS, with the CA that the promotion publishes in ConfigMap demo-connection"},
		{Site{TLS: true, ClientCertificates: true}, shared,
			"clients need the CA that the promotion publishes in ConfigMap demo-connection, and certificates that this cluster accepts"},
		{Site{}, shared, "clients of the primary use TLS, which this cluster lacks: set spec.tls.client"},
		{Site{Version: "3.6.16"}, Site{Version: "3.7.4"}, "the primary has etcd 3.7.4: set spec.version to 3.7.4"},
		{Site{VolumeSize: 1 << 30}, Site{VolumeSize: 2 << 30}, "the primary has larger volumes: set spec.storage.size to 2048Mi"},
	} {
		if got := strings.Join(PromotionCheck{Name: "demo", Standby: c.own, Primary: &c.primary}.Differences(), "; "); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

// The plugin does not know the primary's spec or password, but must accept --overwrite root exactly if the operator advises it.
func TestOverwritingRootSufficesIfTheObstacleAdvisesIt(t *testing.T) {
	for bits := range 1 << 8 {
		has := func(bit int) bool { return bits>>bit&1 == 1 }
		secret := map[bool]string{true: "root"}
		own := Site{TLS: has(0), ClientCertificates: has(1), EnablesAuth: has(2), RootSecret: secret[has(3)]}
		operator := PromotionCheck{
			Standby: own, AuthOn: has(4), RootAccepted: has(5), ReplacesRoot: has(6), Primary: &Site{RootSecret: secret[has(7)]},
		}
		obstacle := operator.Obstacle()
		suffices := PromotionCheck{Standby: own, AuthOn: operator.AuthOn}.OverwritingRootSuffices()
		if obstacle != "" && suffices != strings.HasSuffix(obstacle, "--overwrite root") {
			t.Errorf("%+v: got %t for %q", operator, suffices, obstacle)
		}
	}
}
