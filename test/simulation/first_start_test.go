package simulation

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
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
func newWithAuth(t *testing.T, seed uint64, create func(*world)) *history {
	t.Helper()
	h := &history{world: newWorld(t, seed)}
	h.simulateTLS()
	h.user = newUser(h.world)
	h.user.createSecrets()
	create(h.world)
	h.change(func(s *v1alpha2.EtcdClusterSpec) {
		s.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{
			Auto: &v1alpha2.ClientAutoTLS{ClientAuthentication: v1alpha2.ClientAuthenticationNone},
		}}
		s.Auth = &v1alpha2.AuthSpec{Enabled: true, RootCredentialsSecretRef: secretRef(intent.RootUser)}
	})
	h.syncCache()
	return h
}

func threeMembers(w *world) { w.create(3, "") }

// waitClosed is waitFor, and requires that no member serves a client without a login meanwhile.
func (h *history) waitClosed(what string, done func() bool) {
	h.t.Helper()
	h.waitFor(what, func() bool {
		for _, p := range h.kubelet.processes {
			c, err := h.etcd.Dialer().Dial(etcd.Target{Endpoint: p.url})
			h.must(err)
			if c.Read(h.t.Context()) == nil {
				h.t.Fatalf("%s serves a client without a login", p.url)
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
			h := newWithAuth(t, 1, create)
			waitsWith := func(text string) {
				h.waitClosed(text, func() bool { return strings.Contains(h.message(), text) })
				if len(h.members()) > 0 {
					t.Fatalf("there are members, although root's Secret is unusable: %s", text)
				}
			}
			h.user.deleteSecret("root")
			waitsWith("does not exist")
			h.user.writeSecret("root", map[string][]byte{"etcd-root-password": []byte("secret")})
			waitsWith("has no value for the key password")
			h.user.writeSecret("root", map[string][]byte{"password": {0xff}})
			waitsWith("must be valid UTF-8")
			h.user.writePassword("root")
			h.waitClosed("the cluster is ready", h.isSettled)
			h.verifyAccess()
		})
	}
}

func TestAuthenticationMayChangeWhileAClusterForms(t *testing.T) {
	moments := map[string]func(*history) bool{
		"prepared":   func(h *history) bool { a := h.cluster().Status.Auth; return a != nil && a.KeptOn },
		"one member": func(h *history) bool { return len(h.members()) > 0 },
		"started":    func(h *history) bool { return len(h.kubelet.processes) > 0 },
	}
	changes := map[string]func(*history){
		"removed":      func(h *history) { h.change(func(s *v1alpha2.EtcdClusterSpec) { s.Auth, s.TLS = nil, nil }) },
		"new password": func(h *history) { h.user.setPassword("root") },
		"lost Secret":  func(h *history) { h.user.deleteSecret(identity.OperatorRootName(demo.Name)) },
	}
	for moment, reached := range moments {
		for name, change := range changes {
			t.Run(moment+"/"+name, func(t *testing.T) {
				h := newWithAuth(t, 2, threeMembers)
				h.waitClosed(moment, func() bool { return reached(h) })
				change(h)
				h.awaitRecovery()
				for _, m := range h.tls.members {
					h.checkLogin(m, "root", h.user.passwords["root"], false)
				}
			})
		}
	}
}

// The first member has no authentication if the spec got it later, or if its stored EtcdMember does not ask for it.
func TestInitialMembersFollowAFirstOneWithoutAuthentication(t *testing.T) {
	h := newWithAuth(t, 3, threeMembers)
	h.change(func(s *v1alpha2.EtcdClusterSpec) { s.Auth.Enabled = false })
	h.syncCache()
	h.waitFor("one member exists", func() bool { return len(h.members()) > 0 })
	h.change(func(s *v1alpha2.EtcdClusterSpec) { s.Auth.Enabled = true })
	h.awaitRecovery()
}
