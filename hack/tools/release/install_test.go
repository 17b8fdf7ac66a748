package main

import (
	"strings"
	"testing"
)

// newInstallRepository returns a repository with the real Makefile and scripts. All programs that they call are fakes, which write their
// arguments to the file calls.
func newInstallRepository(t *testing.T) repository {
	t.Helper()
	const fake = "#!/bin/sh\necho \"${0##*/} $*\" >>calls\n"
	files := map[string]string{
		"path/go": fake + `if [ "$GOOS" = linux ]; then mkdir -p "$5" && echo "$PROGRAM" >"$5/etcd-operator"; fi`,
		"path/kubectl": fake + `case "$*" in
			*current-context) echo mine ;;
			api-versions) printf '%s\n' apps/v1 $SERVED v1 ;;
			*nodeInfo*) printf 'arm64\narm64\n' ;;
			*"-f -") cat >/dev/null ;;
			"get crd etcdsnapshotschedules"*) echo "${SCHEDULES-$DEFINITION}" ;;
			"get deployments"*release-name*) echo "$OWNER" ;;
			"get crd"*release-name*) echo "$OWNER" ;;
			"get crd"*) echo "$DEFINITION" ;;
			*'!quickstart'*) echo "$FOREIGN" ;;
			esac`,
		"path/kind":       fake + `[ "$1" != get ] || { echo "$CLUSTERS"; $ENGINE; }`,
		"path/micromamba": fake + "$CONDA",
		"path/helm":       fake + "echo $INSTALLED",
		"path/uname":      fake + "echo ${SYSTEM:-Linux}",
		"path/id":         fake + "echo ${USER_ID:-0}",

		".testbed/bin/testbed": fake + "touch .testbed/kubeconfig bin/etcd-operator.tar",
	}
	for _, name := range []string{
		"path/apt-get", "path/tar", "bin/kubectl-etcd", "bin/tools/release", "bin/tools/crane", "bin/tools/helm",
	} {
		files[name] = fake
	}
	for _, source := range []string{"release/go.mod", "release/go.sum"} {
		files["hack/tools/"+source] = ""
	}
	return newRepository(t, files, "../Makefile",
		"install.sh", "push.sh", "deploy.sh", "render-chart.sh", "find-helm.sh", "quickstart.sh", "tour.sh")
}

// tryMake runs make without the variables of this process. It returns the output, followed by the calls of the fakes.
func (r repository) tryMake(args string) (string, error) {
	return r.try("sh", "-c", `env -i PATH="$PWD/path:$PATH" KUBECONFIG=mine make `+args+` && cat calls && rm calls`)
}

func TestAClusterOfTheUserNeedsNoTestbed(t *testing.T) {
	for args, wanted := range map[string][]string{
		"install REGISTRY=registry.example:5000/team": {
			"--architectures arm64 --version", "crane push", "--kube-context mine", "repository=registry.example:5000/team/etcd-operator,",
		},
		"install KIND=lab":                    {"kind load image-archive", "--name lab", "--kube-context kind-lab"},
		"quickstart IMG=registry.example/a:1": {"image.repository=registry.example/a", "Done in"},
		"quickstart DEFINITION=installed":     {"Done in"},
	} {
		out, err := newInstallRepository(t).tryMake(args)
		if err != nil || strings.Contains(out, "test/testbed") || strings.Contains(out, "./cmd/...") {
			t.Errorf("make %s fails, or builds programs for this machine that need Linux: %v: %s", args, err, out)
		}
		for _, want := range wanted {
			if !strings.Contains(out, want) {
				t.Errorf("make %s: %q is missing in: %s", args, want, out)
			}
		}
	}
}

func TestDeployTellsTheChartAboutOpenShift(t *testing.T) {
	for served, want := range map[string]bool{"security.openshift.io/v1": true, "route.openshift.io/v1": false} {
		out, err := newInstallRepository(t).tryMake("deploy IMG=registry.example/a:1 SERVED=" + served)
		if err != nil || strings.Contains(out, "--api-versions security.openshift.io/v1") != want {
			t.Errorf("with %s: %v: %s", served, err, out)
		}
	}
}

func TestDeployLeavesAHelmReleaseAlone(t *testing.T) {
	r := newInstallRepository(t)
	out, err := r.tryMake("deploy IMG=registry.example/a:1 OWNER=prod")
	if err == nil || !strings.Contains(out, "Helm release prod") || strings.Contains(r.run("cat", "calls"), "kubectl apply") {
		t.Errorf("%v: %s", err, out)
	}
}

func TestAMissingImageIsExplained(t *testing.T) {
	for target, want := range map[string]string{"install": "set REGISTRY", "deploy": "set IMG", "quickstart": "make install"} {
		if out, err := newInstallRepository(t).tryMake(target); err == nil || !strings.Contains(out, want) {
			t.Errorf("make %s: got %v and %q, want a failure with %q", target, err, out, want)
		}
	}
}

func TestTheTagFollowsThePrograms(t *testing.T) {
	r := newInstallRepository(t)
	tagOf := func(program string) string {
		out, err := r.tryMake("install KIND=lab PROGRAM=" + program)
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		_, tag, _ := strings.Cut(out, "image.tag=")
		return tag
	}
	if first, same, other := tagOf("a"), tagOf("a"), tagOf("b"); first != same || first == other {
		t.Errorf("the same programs get %q and %q, and others %q", first, same, other)
	}
}

// A variable on make's command line overrides a variable of the Makefile with the same name.
func TestDeployAcceptsARelease(t *testing.T) {
	if out, err := newInstallRepository(t).try("make", "--dry-run", "deploy", "RELEASE=29af9e0"); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}
