package etcdctl

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The launcher wraps etcdctl in the Pod of a member, and adds the flags for the endpoint and for TLS that the caller has left out.
func TestOnlyMissingFlagsAreAdded(t *testing.T) {
	plain := []string{"etcd", "--name=a", "--advertise-client-urls=http://a.c.n.svc:2379"}
	serverTLS := []string{"etcd", "--advertise-client-urls=https://a.c.n.svc:2379", "--cert-file=/tls/tls.crt", "--key-file=/tls/tls.key"}
	mutual := append(slices.Clone(serverTLS), "--client-cert-auth", "--trusted-ca-file=/tls/ca.crt")
	const at, ca, cert, key = "--endpoints=https://a.c.n.svc:2379", "--cacert=/tls/ca.crt", "--cert=/tls/tls.crt", "--key=/tls/tls.key"
	for name, tc := range map[string]struct {
		etcd  []string // the command line of the member
		given string   // the caller's arguments for etcdctl
		env   string   // the name of an environment variable that is set
		want  []string // the flags that are added
	}{
		"without TLS no flags are needed": {plain, "get a", "", nil},
		// The member has no CA file, so etcdctl must trust the certificate of the member itself.
		"the server certificate is trusted": {serverTLS, "get a", "", []string{at, "--cacert=/tls/tls.crt"}},
		"a client certificate is required":  {mutual, "get a", "", []string{at, ca, cert, key}},
		"the caller's endpoints":            {mutual, "get a --endpoints https://b:2379", "", []string{ca, cert, key}},
		"the caller's certificate":          {mutual, "--cert=/x --key=/y get a", "", []string{at, ca}},
		"the caller's CA":                   {mutual, "--cacert=/x get a", "", []string{at, cert, key}},
		"all flags, as in older scripts":    {mutual, "--endpoints=https://localhost:2379 --cacert=/x --cert=/x --key=/y get a", "", nil},
		"a variable counts as a flag":       {mutual, "get a", "ETCDCTL_ENDPOINTS", []string{ca, cert, key}},
		"endpoints from DNS":                {mutual, "--discovery-srv=x get a", "", []string{ca, cert, key}},
		"arguments after -- are no flags":   {mutual, "put -- --endpoints --cert", "", []string{at, ca, cert, key}},
		"--certain is not --cert":           {mutual, "put a b --certain", "", []string{at, ca, cert, key}},
	} {
		t.Run(name, func(t *testing.T) {
			env := func(variable string) string {
				if variable == tc.env {
					return "set"
				}
				return ""
			}
			if got := missingFlags(strings.Fields(tc.given), env, tc.etcd); !slices.Equal(got, tc.want) {
				t.Errorf("added %q, want %q", got, tc.want)
			}
		})
	}
}

func TestNextOnPathSkipsTheLauncher(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	ours, empty, theirs := t.TempDir(), t.TempDir(), t.TempDir()
	if err := os.Symlink(self, filepath.Join(ours, Name)); err != nil {
		t.Fatal(err)
	}
	if _, err := nextOnPath(ours + ":" + empty); err == nil {
		t.Error("the launcher would call itself for ever")
	}
	program := filepath.Join(theirs, Name)
	if err := os.WriteFile(program, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := nextOnPath(ours + ":" + empty + ":" + theirs); err != nil || got != program {
		t.Errorf("got %q and %v, want %q", got, err, program)
	}
}

func TestOnlyTheCallersVariablesReachEtcdctl(t *testing.T) {
	container := []string{"PATH=/bin", "HTTPS_PROXY=proxy", "ETCDCTL_ENDPOINTS=other", "ETCDCTL_USER=other", "TZ=UTC"}
	own := append(slices.Clone(container), "ETCDCTL_WRITE_OUT=json")
	own[3] = "ETCDCTL_USER=mine"
	if got := injected(own, container); !slices.Equal(got, []string{"HTTPS_PROXY", "ETCDCTL_ENDPOINTS"}) {
		t.Errorf("dropped %v", got)
	}
}
