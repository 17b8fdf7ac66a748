package main

import (
	"strings"
	"testing"
)

func TestQuickstartTakesTheFirstWayThatWorks(t *testing.T) {
	const testbed = "KUBECONFIG= ENGINE=false "
	for _, tc := range []struct {
		args, way    string
		does, avoids []string
	}{
		{"DEFINITION=installed REGISTRY=r.example", "your cluster: context mine", nil, []string{"helm", "cmd/etcd-operator", "kind "}},
		{"REGISTRY=r.example", "your cluster", []string{"crane push", "--kube-context mine"}, []string{"testbed"}},
		{"KUBECONFIG=", "kind", []string{"kind create", "--kube-context kind-etcd-quickstart"}, []string{"crane", "testbed"}},
		{"KUBECONFIG= CLUSTERS=etcd-quickstart", "kind", []string{"kind export kubeconfig"}, []string{"kind create"}},
		{testbed, "the testbed", []string{"--etcd=3.7.5 --kubernetes=bin/kubernetes/bin/"}, []string{"etcd-migrate", "cmd/..."}},
		{testbed + "TESTBED_KUBERNETES=/k", "the testbed", []string{"--kubernetes=/k"}, []string{"micromamba"}},
		{testbed + "CONDA=false", "the testbed", []string{"Kubernetes is compiled", "--kubernetes=\n"}, nil},
	} {
		out, err := newInstallRepository(t).tryMake("quickstart " + tc.args)
		if err != nil || !strings.HasPrefix(out, "Way:    "+tc.way) {
			t.Fatalf("%s: want the way %q: %v: %s", tc.args, tc.way, err, out)
		}
		for _, want := range tc.does {
			if !strings.Contains(out, want) {
				t.Errorf("%s: %q is missing in: %s", tc.args, want, out)
			}
		}
		for _, unwanted := range tc.avoids {
			if strings.Contains(out, unwanted) {
				t.Errorf("%s: %q is in: %s", tc.args, unwanted, out)
			}
		}
	}
}

func TestQuickstartSaysWhyItCannotRun(t *testing.T) {
	for args, want := range map[string]string{
		"KUBECONFIG= ENGINE=false SYSTEM=Darwin": "start Docker or Podman",
		"KUBECONFIG= ENGINE=false USER_ID=1000":  "run this as root",
		"QUICKSTART_NAMESPACE=--all":             "not a valid name",
		"DEFINITION=installed FOREIGN=demo":      "would pause your cluster",
		"DEFINITION=installed SCHEDULES=":        "has version 0.5",
		"DEFINITION=installed OWNER=a IMG=b":     "Helm release a",
	} {
		if out, err := newInstallRepository(t).tryMake("quickstart " + args); err == nil || !strings.Contains(out, want) {
			t.Errorf("%s: got %v and %q, want a failure with %q", args, err, out, want)
		}
	}
}

func TestHelmIsCompiledOnlyAsTheLastResort(t *testing.T) {
	r := newInstallRepository(t)
	r.run("rm", "bin/tools/helm")
	for variables, want := range map[string]string{
		"INSTALLED=v3.17.0":      "/path/helm\n",
		"INSTALLED=v4.0.1":       "/path/helm\n",
		"INSTALLED=v3.16.4":      "/helm4/bin/helm\n",
		"INSTALLED= CONDA=false": "/tools/helm\n",
	} {
		if out := r.run("sh", "-c", `env -i PATH="$PWD/path:$PATH" `+variables+" hack/find-helm.sh"); !strings.HasSuffix(out, want) {
			t.Errorf("%s: got %q, want %q", variables, out, want)
		}
	}
}

// Make passes the variables of its command line on to each make below it, where they override the environment.
func TestQuickstartInstallsWithItsOwnKubeconfig(t *testing.T) {
	for args, want := range map[string]string{
		"KUBECONFIG=":                       "/bin/kind.kubeconfig for Helm",
		"KUBECONFIG=a:b REGISTRY=r.example": ":a:b for Helm", // after the file that pins the context
	} {
		r := newInstallRepository(t)
		r.run("sh", "-c", `echo 'echo "$KUBECONFIG for Helm"' >>bin/tools/helm`)
		if out, err := r.tryMake("quickstart " + args); err != nil || !strings.Contains(out, want) {
			t.Errorf("%s: want %q: %v: %s", args, want, err, out)
		}
	}
}

func TestQuickstartAdvisesToRemoveOnlyWhatItCreated(t *testing.T) {
	out, err := newInstallRepository(t).tryMake("quickstart DEFINITION=installed QUICKSTART_NAMESPACE=shop")
	if err != nil || strings.Contains(out, "delete namespace") || !strings.Contains(out, "kubectl --context mine -n shop delete") {
		t.Errorf("want advice that names the context, and keeps the namespace: %v: %s", err, out)
	}
}

func TestQuickstartFetchesADeletedKubernetesAgain(t *testing.T) {
	r := newInstallRepository(t)
	r.run("sh", "-c", `mkdir .testbed/run && touch .testbed/run/cluster.json && ln -s "$PWD/bin/kubernetes/bin" .testbed/run/kubernetes`)
	if out, err := r.tryMake("quickstart KUBECONFIG= ENGINE=false"); err != nil || !strings.Contains(out, "micromamba create") {
		t.Errorf("%v: %s", err, out)
	}
}
