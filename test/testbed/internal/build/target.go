package build

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// KubeVersion is the Kubernetes version of modules/kube.
const KubeVersion = "1.37.3"

// KubePrograms are the programs of Kubernetes that the testbed runs.
var KubePrograms = []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy", "kubectl"}

// CertManagerVersion is the version in modules/certmanager, and S3Version that of the S3 server in modules/s3.
const (
	CertManagerVersion = "1.21.2"
	S3Version          = "1.8.0"
)

// CRDFolder is the folder in bin with cert-manager's CustomResourceDefinitions.
const CRDFolder = "cert-manager-crds"

// VPACRDFolder is the folder in bin with the CustomResourceDefinitions of the VerticalPodAutoscaler.
const VPACRDFolder = "vpa-crds"

// DefaultEtcd is the version of etcd, etcdctl and etcdutl in the bin folder.
const DefaultEtcd = "3.6.16"

// NewestEtcd is the version of the control plane's etcd. The examples use it too, so a first run compiles only one etcd.
const NewestEtcd = "3.7.5"

// otherPatches are the patches before and after DefaultEtcd, and the one before NewestEtcd. Few tests need them.
var otherPatches = []string{"etcd-3.6.14", "etcd-3.6.18", "etcd-3.7.4"}

// etcdModules maps each etcd version to the folder of its module.
var etcdModules = map[string]string{
	"3.5.35": "etcd35",
	"3.6.14": "etcd36old",
	"3.6.16": "etcd36",
	"3.6.18": "etcd36new",
	"3.7.4":  "etcd37old",
	"3.7.5":  "etcd37",
}

// Target is what one go build command compiles.
type Target struct {
	// Name identifies the target on the command line.
	Name string
	// Module is the folder of the module, relative to the testbed's sources.
	Module string
	// Packages are the main packages to compile.
	Packages []string
	// Out is the subfolder of bin for the programs.
	Out string
	// Programs maps the names that go build chooses to the final names.
	Programs map[string]string
	// Links maps additional names in bin to the relative paths of programs.
	Links map[string]string
	// LDFlags are flags for the linker.
	LDFlags string
	// Tags are further build tags, each after a comma.
	Tags string
	// NPM means that Module has packages of npm instead of Go. They are installed into Folder.To.
	NPM bool
	// Folder is an optional folder of a module that is copied to bin.
	Folder ModuleFolder
}

// ModuleFolder selects files from a folder of a module.
type ModuleFolder struct {
	// Module is the path of the module, From the folder in it, and Pattern selects the files.
	Module, From, Pattern string
	// To is the destination folder in bin.
	To string
}

// EtcdVersions lists the versions that can be built, sorted.
func EtcdVersions() []string {
	versions := make([]string, 0, len(etcdModules))
	for v := range etcdModules {
		versions = append(versions, v)
	}
	slices.Sort(versions)
	return versions
}

// Basic returns the names of the targets that most tests need: the cluster, and one patch of each minor version of etcd.
func Basic() []string {
	names := []string{"kube", "services", "pause"}
	for _, v := range EtcdVersions() {
		if !slices.Contains(otherPatches, "etcd-"+v) {
			names = append(names, "etcd-"+v)
		}
	}
	return names
}

// Names returns the names of all targets. Those that Basic leaves out take minutes to build, so they are built only on request.
func Names() []string {
	return slices.Concat(Basic(), otherPatches, []string{"cert-manager", "s3", "azure", "gcs", "registry", "vpa"})
}

// Lookup returns the target with this name.
func Lookup(name string) (Target, error) {
	switch {
	case name == "kube":
		return kubeTarget(), nil
	case name == "services":
		return servicesTarget(), nil
	case name == "pause":
		return pauseTarget(), nil
	case name == "cert-manager":
		return certManagerTarget(), nil
	case name == "s3":
		return s3Target(), nil
	case name == "azure":
		return Target{Name: name, Module: "modules/azure", NPM: true, Folder: ModuleFolder{To: "azurite"}}, nil
	case name == "gcs":
		return gcsTarget(), nil
	case name == "registry":
		return registryTarget(), nil
	case name == "vpa":
		return vpaTarget(), nil
	case strings.HasPrefix(name, "etcd-"):
		return etcdTarget(strings.TrimPrefix(strings.TrimPrefix(name, "etcd-"), "v"))
	}
	return Target{}, fmt.Errorf("unknown target %q: use one of %s, or all", name, strings.Join(Names(), ", "))
}

// kubeTarget builds all Kubernetes components as one program, kube, with a link under the name of each component.
func kubeTarget() Target {
	t := Target{
		Name: "kube", Module: "modules/kube",
		Packages: []string{"./cmd/kube"},
		Programs: map[string]string{"kube": "kube"},
		Links:    map[string]string{},
		LDFlags:  "-s -w" + kubeVersionFlags(),
	}
	for _, c := range KubePrograms {
		t.Links[c] = "kube"
	}
	return t
}

// kubeVersionFlags returns linker flags that set the Kubernetes version in the two packages that contain it. Kubernetes compares them in
// its checks for version skew.
func kubeVersionFlags() string {
	minor := strings.Split(KubeVersion, ".")[1]
	values := []string{
		"gitVersion=v" + KubeVersion, "gitMajor=1", "gitMinor=" + minor, "gitTreeState=clean",
		"gitCommit=" + strings.Repeat("0", 40), "buildDate=2026-01-01T00:00:00Z",
	}
	var b strings.Builder
	for _, pkg := range []string{"k8s.io/component-base/version", "k8s.io/client-go/pkg/version"} {
		for _, v := range values {
			b.WriteString(" -X " + pkg + "." + v)
		}
	}
	return b.String()
}

// servicesTarget is CoreDNS and the volume provisioner, which a ready-made Kubernetes needs too.
func servicesTarget() Target {
	return Target{
		Name: "services", Module: "modules/kube", Packages: []string{"./cmd/coredns", "./cmd/provisioner"},
		Programs: map[string]string{"coredns": "coredns", "provisioner": "provisioner"}, LDFlags: "-s -w",
	}
}

func pauseTarget() Target {
	return Target{
		Name: "pause", Module: ".", Packages: []string{"./cmd/pause"},
		Programs: map[string]string{"pause": "pause"}, LDFlags: "-s -w",
	}
}

func certManagerTarget() Target {
	const module = "github.com/cert-manager/cert-manager"
	return Target{
		Name: "cert-manager", Module: "modules/certmanager", Packages: []string{"./cmd/cert-manager"},
		Programs: map[string]string{"cert-manager": "cert-manager"},
		LDFlags:  "-s -w -X " + module + "/pkg/util.AppVersion=v" + CertManagerVersion,
		Folder:   ModuleFolder{Module: module, From: "deploy/crds", Pattern: "*.yaml", To: CRDFolder},
	}
}

// vpaTarget is the recommender of the VerticalPodAutoscaler, and metrics-server, from which it learns what Pods use.
func vpaTarget() Target {
	const module = "k8s.io/autoscaler/vertical-pod-autoscaler"
	return Target{
		Name: "vpa", Module: "modules/vpa",
		Packages: []string{module + "/pkg/recommender", "sigs.k8s.io/metrics-server/cmd/metrics-server"},
		Programs: map[string]string{"recommender": "vpa-recommender", "metrics-server": "metrics-server"},
		LDFlags:  "-s -w" + kubeVersionFlags(),
		Folder:   ModuleFolder{Module: module, From: "deploy", Pattern: "vpa-v1-crd-gen.yaml", To: VPACRDFolder},
	}
}

func s3Target() Target {
	return Target{
		Name: "s3", Module: "modules/s3", Packages: []string{"github.com/versity/versitygw/cmd/versitygw"},
		Programs: map[string]string{"versitygw": "versitygw"},
		LDFlags:  "-s -w -X main.Version=v" + S3Version,
	}
}

func gcsTarget() Target {
	return Target{
		Name: "gcs", Module: "modules/gcs", Packages: []string{"github.com/fsouza/fake-gcs-server"},
		Programs: map[string]string{"fake-gcs-server": "fake-gcs-server"}, LDFlags: "-s -w", Tags: ",disable_grpc_modules",
	}
}

// registryTarget is crane, which serves as a registry and also copies images into it.
func registryTarget() Target {
	return Target{
		Name: "registry", Module: "modules/registry", Packages: []string{"github.com/google/go-containerregistry/cmd/crane"},
		Programs: map[string]string{"crane": "crane"}, LDFlags: "-s -w",
	}
}

func etcdTarget(version string) (Target, error) {
	module, ok := etcdModules[version]
	if !ok {
		return Target{}, fmt.Errorf("unknown etcd version %q: use one of %s", version, strings.Join(EtcdVersions(), ", "))
	}
	out := "etcd-v" + version
	t := Target{
		Name: "etcd-" + version, Module: filepath.Join("modules", module), Out: out,
		Packages: []string{"go.etcd.io/etcd/server/v3", "go.etcd.io/etcd/etcdctl/v3", "go.etcd.io/etcd/etcdutl/v3"},
		Programs: map[string]string{"server": "etcd", "etcdctl": "etcdctl", "etcdutl": "etcdutl"},
		LDFlags:  "-s -w",
	}
	if version == DefaultEtcd {
		t.Links = map[string]string{}
		for _, p := range []string{"etcd", "etcdctl", "etcdutl"} {
			t.Links[p] = filepath.Join(out, p)
		}
	}
	return t, nil
}
