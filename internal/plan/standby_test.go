package plan

import (
	"strings"
	"testing"
	"time"
)

// standbyStates are the values of the argument standby in scenario files.
var standbyStates = map[string]Standby{
	"loading":    {Wanted: true, Loading: true, Problem: "downloading a snapshot"},
	"following":  {Wanted: true, HasData: true, ReachesStore: true},
	"too-new":    {Wanted: true, HasData: true, ReachesStore: true, Lag: time.Hour, Problem: "give it the version of its primary"},
	"lacking":    {Wanted: true, HasData: true, PendingSettings: "auth"},
	"old-ca":     {Wanted: true, HasData: true, Distrusts: true},
	"expired":    {Wanted: true, HasData: true, ReachesStore: true, Distrusts: true},
	"paused":     {Wanted: true, HasData: true, Paused: true},
	"unsecured":  {Wanted: true, HasData: true, TLSPending: true},
	"unfit":      {Wanted: true, HasData: true, Compared: true, Obstacle: "set spec.tls.client"},
	"open":       {Wanted: true, HasData: true, Compared: true, AuthOff: true, Obstacle: "set spec.auth.enabled to false"},
	"compared":   {Wanted: true, HasData: true, Compared: true},
	"ended":      {Wanted: true, HasData: true, Compared: true, Ended: true},
	"overtaken":  {Wanted: true, HasData: true, Compared: true, Ended: true, NewerTimeline: "b2"},
	"old":        {Wanted: true, HasData: true, ReachesStore: true, OldPod: true},
	"large":      {Wanted: true, HasData: true, DBSize: 2000 << 20},
	"restarting": {Wanted: true, HasData: true, Lag: 20 * time.Second, Problem: "its Pod does not answer"},
	"behind":     {Wanted: true, HasData: true, Lag: time.Minute, Problem: "the store does not answer"},
	"promoted":   {Promoted: true},
	"refused":    {Unstarted: true, PendingSettings: "auth"},
}

func TestAnOldStandbyIsNeitherAvailableNorDegraded(t *testing.T) {
	c := Cluster{Want: 3, Standby: standbyStates["following"], ProgressDeadline: time.Minute, SinceLastStep: time.Hour}
	c.Spare.Wanted = true
	if available := Available(c); available.Holds || available.Reason != "Standby" || Degraded(c).Holds || SpareReady(c).Reason != "" {
		t.Errorf("got %+v, %+v and %+v", available, Degraded(c), SpareReady(c))
	}
}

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
