package simulation

import (
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// memberEvents are the random events of an accessHistory that concern members and the operator. Repeated entries are more likely.
var memberEvents = []func(*history, *v1alpha2.EtcdMember){
	(*history).deletePodOf, (*history).killProcess, (*history).resize, (*history).deleteVolumeAndPod, (*history).failWrite,
	(*history).failWrite, (*history).failWrite, (*history).restartOperator, (*history).hideFromOperator, (*history).changeSettings,
}

// accessEvents are the random events that concern certificates and passwords.
var accessEvents = []func(*accessHistory){
	(*accessHistory).changeTLS, (*accessHistory).changeTLS, (*accessHistory).changeTLS, (*accessHistory).changeAuth,
	(*accessHistory).changeAuth, (*accessHistory).replaceCA, (*accessHistory).renewCertificate, (*accessHistory).deleteUserSecret,
	(*accessHistory).deleteOperatorSecret, (*accessHistory).deleteOperatorSecret, (*accessHistory).changePassword,
	(*accessHistory).advanceClock, (*accessHistory).advanceClock,
}

func (e *accessHistory) changeTLS() {
	auth := e.cluster().Spec.Auth
	tls := e.user.randomTLS(auth != nil && (auth.Enabled || len(auth.Users) > 0))
	e.changeSpec(func(s *v1alpha2.EtcdClusterSpec) { s.TLS = tls })
}

func (e *accessHistory) changeAuth() {
	if tls := e.cluster().Spec.TLS; tls == nil || tls.Client == nil {
		return // the API rejects authentication without TLS
	}
	auth := e.user.randomAuth()
	e.changeSpec(func(s *v1alpha2.EtcdClusterSpec) { s.Auth = auth })
}

func (e *accessHistory) changeSpec(to func(*v1alpha2.EtcdClusterSpec)) {
	e.change(to)
	e.logf("the spec asks for %s", describeAccess(&e.cluster().Spec))
}

func (e *accessHistory) replaceCA() {
	e.logf("the user replaces the CA and all certificates")
	e.user.createCA()
	e.user.issue("theirs", "theirs-peer", "theirs-operator")
}

func (e *accessHistory) renewCertificate() {
	name := []string{"theirs", "theirs-peer", "theirs-operator"}[e.rng.IntN(3)]
	e.logf("the user issues %s again", name)
	e.user.issue(name)
}

func (e *accessHistory) deleteUserSecret() {
	name := []string{"theirs", "theirs-peer", "theirs-operator", "root", "app", "shop"}[e.rng.IntN(6)]
	e.logf("the user deletes the Secret %s", name)
	e.user.deleteSecret(name)
}

// deleteOperatorSecret deletes one of the Secrets that the operator creates.
func (e *accessHistory) deleteOperatorSecret() {
	names := []string{
		resource.AuthorityName(demo.Name, resource.ClientPlane), resource.AuthorityName(demo.Name, resource.PeerPlane),
		resource.OperatorClientName(demo.Name),
	}
	for _, m := range e.members() {
		names = append(names, resource.LeafName(m.Name, resource.ClientPlane), resource.LeafName(m.Name, resource.PeerPlane))
	}
	name := names[e.rng.IntN(len(names))]
	e.logf("Secret %s is deleted; it existed: %t", name, e.secret(name) != nil)
	e.user.deleteSecret(name)
}

func (e *accessHistory) changePassword() {
	name := []string{"root", "app", "shop"}[e.rng.IntN(3)]
	e.logf("the password in %s is changed", name)
	e.user.setPassword(name)
}

// advanceClock lets up to 25 days pass at once, in which the operator does not run.
func (e *accessHistory) advanceClock() {
	passes := []time.Duration{time.Minute, time.Hour, day, 10 * day, 25 * day}[e.rng.IntN(5)]
	e.logf("the clock jumps by %s", passes)
	e.clock.Step(passes)
	e.tls.acceptExpiry()
}
