package plugin

import (
	"slices"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// loginDialer connects to members that require a login, with this password for root.
type loginDialer struct {
	stateDialer
	rootPassword string
}

func (d loginDialer) Dial(t etcd.Target) (etcd.Client, error) {
	if t.Username == "root" && t.Password.Reveal() == d.rootPassword {
		return d.stateDialer.Dial(t)
	}
	refusal := etcd.ErrAuthRequired
	if t.Username != "" {
		refusal = etcd.ErrAuthFailed
	}
	return stateClient{state: d.State, member: &observe.Member{Probe: observe.ProbeResult{Err: refusal}}}, nil
}

func TestStatusLogsInAsRootIfTheUserMayReadThePassword(t *testing.T) {
	for name, c := range map[string]struct {
		password  string   // that etcd accepts for root; the operator's Secret has "first" as the current one, and "second" as the next
		forbidden []string // kinds that the user, jane, may not read
		code      int
		output    []string
	}{
		"with the operator's password": {"first", nil, cli.ExitHealthy, []string{"HEALTHY", "12,004,118"}},
		"during a password change":     {"second", nil, cli.ExitHealthy, []string{"HEALTHY", "12,004,118"}},
		"without the right to read Secrets, the last status is shown": {"first", []string{"Secret"}, cli.ExitHealthy,
			[]string{"HEALTHY", "from the last status", "authentication is enabled, and the root password cannot be read", "jane may not"}},
		"etcd has another password: the refused login is reported": {"other", nil, cli.ExitUnavailable,
			[]string{"AuthRequiredNotConfigured", "access denied"}},
	} {
		t.Run(name, func(t *testing.T) {
			s, _, objects := securedState(t, false)
			s.Cluster.Spec.Auth = &v1alpha2.AuthSpec{Enabled: true}
			s.Cluster.Status.AuthEnabled = true
			objects = append(objects, client.Object(resource.RootSecret(s.Cluster, resource.Root{
				Managed: true, Password: "first", Next: "second",
			})))
			out, err := testEnv{
				state: s, objects: objects, forbidden: c.forbidden, dialer: loginDialer{stateDialer{State: s}, c.password},
			}.run(t, "status", "demo")
			if code, _ := cli.CodeOf(err); code != c.code {
				t.Errorf("exit code %d: %v", code, err)
			}
			contains(t, out, c.output...)
		})
	}
}

func TestCredentialsSecretSelectsTheEtcdUser(t *testing.T) {
	s, _, objects := securedState(t, false)
	objects = append(objects, &corev1.Secret{Namespace: "default", Name: "jane", Data: map[string][]byte{
		"username": []byte("root"), "password": []byte("swordfish"),
	}}, &corev1.Secret{Namespace: "default", Name: "other"},
		&corev1.Secret{Namespace: "default", Name: "demo-app", Data: map[string][]byte{"password": []byte("x")}})
	s.Cluster.Spec.Auth = &v1alpha2.AuthSpec{Users: []v1alpha2.AuthUser{
		{Name: "app", PasswordSecretRef: corev1.LocalObjectReference{Name: "demo-app"}},
	}}
	st := testEnv{state: s, objects: objects, dialer: loginDialer{stateDialer{State: s}, "swordfish"}}
	if out, err := st.run(t, "members", "demo", "--credentials-secret", "jane"); err != nil || !strings.Contains(out, "demo-") {
		t.Errorf("got %v: %s", err, out)
	}
	for name, want := range map[string]string{"other": "needs the keys username and password", "missing": "read --credentials-secret"} {
		if _, err := st.run(t, "members", "demo", "--credentials-secret", name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	// The Secret demo-app has only a password. The user name comes from the entry of spec.auth.users that refers to this Secret.
	logins := []string{}
	var mu sync.Mutex
	st.dialer = dialed(func(to etcd.Target) {
		mu.Lock()
		defer mu.Unlock()
		logins = append(logins, to.Username)
	})
	if _, err := st.run(t, "members", "demo", "--credentials-secret", "demo-app"); !slices.Contains(logins, "app") {
		t.Errorf("with the password of a declared user: logins of %q, %v", logins, err)
	}
	// A member without TLS gets no credentials.
	st.state, logins = demoState(1), nil
	if _, err := st.run(t, "members", "demo", "--credentials-secret", "jane"); len(logins) == 0 || slices.Contains(logins, "root") {
		t.Errorf("without TLS: logins of %q, %v", logins, err)
	}
}

func TestRejectedCredentialsSecretHasItsInvisibleCharactersNamed(t *testing.T) {
	s, _, objects := securedState(t, false)
	objects = append(objects, &corev1.Secret{Namespace: "default", Name: "jane", Data: map[string][]byte{
		"username": []byte("jane\n"), "password": []byte("\ufeffswordfish"),
	}})
	st := testEnv{state: s, objects: objects, dialer: loginDialer{stateDialer{State: s}, "swordfish"}}
	contains(t, st.transcript(t, "members demo --credentials-secret jane"),
		"the username ends with a line break", "the password begins with a byte order mark")

	st.objects = append(st.objects, &corev1.Secret{Namespace: "default", Name: "app", Data: map[string][]byte{
		"username": []byte("app\r\n"), "key-in-the-spec": []byte("swordfish"),
	}})
	contains(t, st.transcript(t, "members demo --credentials-secret app"), "needs the keys", "the username ends with a line break")
}

// dialed is a dialer that passes each target to the function, and returns a member that does not answer.
type dialed func(etcd.Target)

func (d dialed) Dial(to etcd.Target) (etcd.Client, error) {
	d(to)
	return stateClient{member: &observe.Member{Probe: observe.ProbeResult{Err: etcd.ErrUnreachable}}}, nil
}
