package simulation

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// setFirstRoot does the work of the init container that turns authentication on. It returns false while that lacks its password.
func (k *kubelet) setFirstRoot(pod *corev1.Pod, flags *etcdfake.Args) bool {
	for _, c := range pod.Spec.InitContainers {
		args := parseFlags(c.Args)
		creates := args["enable-auth"] != "" && args["first-data"] == parseArgs(pod)["first-data"]
		if !creates && !strings.Contains(args["task"], `"initialAuth"`) {
			continue
		}
		for _, env := range c.Env {
			if ref := env.ValueFrom.SecretKeyRef; strings.HasSuffix(env.Name, "_PASSWORD") && k.w.secret(ref.Name) != nil {
				flags.RootPassword = string(k.w.secret(ref.Name).Data[ref.Key])
			}
		}
		if strings.Contains(args["enable-auth"]+args["task"], string(v1alpha2.RootWithCertificate)) {
			flags.RootPassword = "known to nobody"
		}
		return flags.RootPassword != ""
	}
	return true
}

// newWithAuth returns a new cluster that asks for authentication. No controller has seen it yet.
func newWithAuth(t *testing.T, seed uint64, create func(*world)) *accessHistory {
	t.Helper()
	e := &accessHistory{history: &history{world: newWorld(t, seed)}}
	e.simulateTLS()
	e.user = newUser(e.world)
	e.user.createSecrets()
	create(e.world)
	e.change(func(s *v1alpha2.EtcdClusterSpec) {
		s.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{
			Auto: &v1alpha2.ClientAutoTLS{ClientAuthentication: v1alpha2.ClientAuthenticationNone},
		}}
		s.Auth = &v1alpha2.AuthSpec{Enabled: true, RootCredentialsSecretRef: secretRef(resource.RootUser)}
	})
	e.syncCache()
	return e
}

func threeMembers(w *world) { w.create(3, "") }

// waitClosed is waitFor, and requires that no member serves a client without a login meanwhile.
func (e *accessHistory) waitClosed(what string, done func() bool) {
	e.t.Helper()
	e.waitFor(what, func() bool {
		for _, p := range e.kubelet.processes {
			c, err := e.etcd.Dialer().Dial(etcd.Target{Endpoint: p.url})
			e.must(err)
			if c.Read(e.t.Context()) == nil {
				e.t.Fatalf("%s serves a client without a login", p.url)
			}
		}
		return done()
	})
}

func TestNewClusterWithAuthenticationIsNeverOpen(t *testing.T) {
	for name, create := range map[string]func(*world){
		"volumes": threeMembers, "snapshot": func(w *world) { w.restore(3) },
		"memory": func(w *world) { w.create(3, v1alpha2.StorageMediumMemory) },
	} {
		t.Run(name, func(t *testing.T) {
			e := newWithAuth(t, 1, create)
			waitsWith := func(text string) {
				e.waitClosed(text, func() bool { return strings.Contains(e.message(), text) })
				if len(e.members()) > 0 {
					t.Fatalf("there are members, although root's Secret is unusable: %s", text)
				}
			}
			e.user.deleteSecret("root")
			waitsWith("does not exist")
			e.user.writeSecret("root", map[string][]byte{"etcd-root-password": []byte("secret")})
			waitsWith("has no value for the key password")
			e.user.writeSecret("root", map[string][]byte{"password": {0xff}})
			waitsWith("must be text")
			e.user.writePassword("root")
			e.waitClosed("the cluster is ready", e.isSettled)
			e.verifyAccess()
		})
	}
}

func TestAuthenticationMayChangeWhileAClusterForms(t *testing.T) {
	moments := map[string]func(*accessHistory) bool{
		"prepared":   func(e *accessHistory) bool { a := e.cluster().Status.Auth; return a != nil && a.KeptOn },
		"one member": func(e *accessHistory) bool { return len(e.members()) > 0 },
		"started":    func(e *accessHistory) bool { return len(e.kubelet.processes) > 0 },
	}
	changes := map[string]func(*accessHistory){
		"removed":      func(e *accessHistory) { e.change(func(s *v1alpha2.EtcdClusterSpec) { s.Auth, s.TLS = nil, nil }) },
		"new password": func(e *accessHistory) { e.user.setPassword("root") },
		"lost Secret":  func(e *accessHistory) { e.user.deleteSecret(resource.OperatorRootName(demo.Name)) },
	}
	for moment, reached := range moments {
		for name, change := range changes {
			t.Run(moment+"/"+name, func(t *testing.T) {
				e := newWithAuth(t, 2, threeMembers)
				e.waitClosed(moment, func() bool { return reached(e) })
				change(e)
				e.awaitRecovery()
				for _, h := range e.tls.members {
					e.checkLogin(h, "root", e.user.passwords["root"], false)
				}
			})
		}
	}
}

// The first member has no authentication if the spec got it later, or if an earlier release of the operator created that member.
func TestInitialMembersFollowAFirstOneWithoutAuthentication(t *testing.T) {
	e := newWithAuth(t, 3, threeMembers)
	e.change(func(s *v1alpha2.EtcdClusterSpec) { s.Auth.Enabled = false })
	e.syncCache()
	e.waitFor("one member exists", func() bool { return len(e.members()) > 0 })
	e.change(func(s *v1alpha2.EtcdClusterSpec) { s.Auth.Enabled = true })
	e.awaitRecovery()
}
