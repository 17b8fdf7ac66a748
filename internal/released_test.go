package internal_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/operator/manager"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

var update = flag.Bool("update", false, "add new formats to testdata/released.txt, for a release")

// formats is a set of lines. Each describes something that must stay compatible, such as a stored value, a name, a flag or a metric.
type formats map[string]bool

func (f formats) add(kind string, what ...any) {
	f[kind+" "+strings.TrimSpace(fmt.Sprintln(what...))] = true
}

// TestReleasedFormatsStay collects the formats of the current code, and compares them with testdata/released.txt. That file lists what
// docs/compatibility.md promises, and what stored data and running Pods depend on. The code may add formats, but must not drop one.
// -update also records constants that are neither, such as messages and the names of steps: remove those from its result.
func TestReleasedFormatsStay(t *testing.T) {
	f := formats{}
	f.constants(t)
	f.fields(t)
	f.definitions(t)
	f.values(t)
	f.names()
	f.hashes()
	f.launcher(t)
	f.commands()

	const file = "testdata/released.txt"
	released, err := os.ReadFile(file)
	if err != nil && !*update {
		t.Fatal(err)
	}
	lines := strings.FieldsFunc(string(released), func(r rune) bool { return r == '\n' })
	if *update {
		for line := range f {
			lines = append(lines, line)
		}
		slices.Sort(lines)
		lines = slices.Compact(lines)
		if err := os.WriteFile(file, []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, line := range lines {
		if !f[line] {
			t.Errorf("the code no longer has this released format: %s", line)
		}
	}
}

func parseDir(t *testing.T, dir string) (files []*ast.File) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil || len(names) == 0 {
		t.Fatalf("no files in %s: %v", dir, err)
	}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	return files
}

// constants adds the API's exported string constants with their names, the string constants of packages that write labels, keys and files,
// and the reasons that package plan uses. Each string there that is one capitalized word counts as a reason too.
func (f formats) constants(t *testing.T) {
	word := regexp.MustCompile(`^"[A-Z][A-Za-z]+"$`)
	sources := map[string][]*ast.File{}
	for _, dir := range []string{"../api/v1alpha2", "pki", "launcher", "snapshot/task", "controller/certificate"} {
		sources[dir] = parseDir(t, dir)
	}
	for _, dir := range []string{"identity", "intent", "storage", "memberpod", "resource"} { // they write the same objects
		sources["resource"] = append(sources["resource"], parseDir(t, dir)...)
	}
	for dir, files := range sources {
		for _, file := range files {
			ast.Inspect(file, func(n ast.Node) bool {
				spec, is := n.(*ast.ValueSpec)
				for i := 0; is && i < len(spec.Values); i++ {
					value, isLiteral := spec.Values[i].(*ast.BasicLit)
					switch {
					case !isLiteral || value.Kind != token.STRING:
					case dir != "../api/v1alpha2":
						f.add("text", dir, value.Value)
					case spec.Names[i].IsExported():
						f.add("constant", spec.Names[i].Name, value.Value)
					}
				}
				return true
			})
		}
	}
	for _, file := range slices.Concat(parseDir(t, "plan"), parseDir(t, "plan/*")) {
		ast.Inspect(file, func(n ast.Node) bool {
			if value, is := n.(*ast.BasicLit); is && word.MatchString(value.Value) {
				f.add("reason", value.Value)
			}
			if use, is := n.(*ast.SelectorExpr); is && types.ExprString(use.X) == "reasons" {
				f.add("reason", strconv.Quote(use.Sel.Name)) // a test of package reasons checks that each name equals its value
			}
			return true
		})
	}
}

// fields adds the Go names of the API's exported types and of their fields.
func (f formats) fields(t *testing.T) {
	for _, file := range parseDir(t, "../api/v1alpha2") {
		ast.Inspect(file, func(n ast.Node) bool {
			spec, is := n.(*ast.TypeSpec)
			if !is || !spec.Name.IsExported() {
				return true
			}
			f.add("type", spec.Name.Name)
			if fields, is := spec.Type.(*ast.StructType); is {
				for _, field := range fields.Fields.List {
					for _, name := range field.Names {
						f.add("field", spec.Name.Name+"."+name.Name)
					}
				}
			}
			return true
		})
	}
}

// definitions adds the fields of the CustomResourceDefinitions, with their types.
func (f formats) definitions(t *testing.T) {
	files, err := filepath.Glob("../charts/etcd-operator/templates/crds/*.yaml")
	if err != nil || len(files) != 6 {
		t.Fatalf("found %v: %v", files, err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var crd struct {
			Spec struct {
				Versions []struct {
					Name   string
					Schema map[string]schema
				}
			}
		}
		if err := yaml.Unmarshal(regexp.MustCompile(`(?m)^{{.*}}$`).ReplaceAll(text, nil), &crd); err != nil {
			t.Fatal(err)
		}
		for _, v := range crd.Spec.Versions {
			f.properties(strings.TrimSuffix(filepath.Base(file), ".yaml")+" "+v.Name, "", v.Schema["openAPIV3Schema"])
		}
	}
}

type schema struct {
	Type       string
	Properties map[string]schema
	Items      *schema
}

func (f formats) properties(of, path string, s schema) {
	f.add("crd", of, path, s.Type)
	for name, property := range s.Properties {
		f.properties(of, path+"."+name, property)
	}
	if s.Items != nil {
		f.properties(of, path+"[]", *s.Items)
	}
}

// values adds the values of the chart.
func (f formats) values(t *testing.T) {
	text, err := os.ReadFile("../charts/etcd-operator/values.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var values map[string]any
	if err := yaml.Unmarshal(text, &values); err != nil {
		t.Fatal(err)
	}
	var walk func(string, map[string]any)
	walk = func(path string, values map[string]any) {
		for name, value := range values {
			f.add("value", path+name)
			if more, is := value.(map[string]any); is {
				walk(path+name+".", more)
			}
		}
	}
	walk("", values)
}

const sampleUID = "0b7b5c1e-4a53-4b0a-9f5e-2f1f3c4d5e6f"

// names adds the names of objects. If a name changed, the operator would not find existing objects.
func (f formats) names() {
	for _, cluster := range []string{"db", strings.Repeat("x", 56)} {
		member := identity.MemberName(cluster, sampleUID, 7)
		object := &v1alpha2.EtcdMember{Spec: v1alpha2.EtcdMemberSpec{ClusterName: cluster}}
		object.Namespace, object.Name = "prod", member
		f.add("name", cluster, member, identity.PVCName(member), identity.HeadlessServiceName(cluster), identity.ConnectionName(cluster),
			identity.OperatorRootName(cluster), identity.OperatorClientName(cluster), identity.IssuedClientName(cluster),
			identity.PeerURL(member, cluster, "prod", true), identity.ClientURLOf(object, false),
			identity.ClusterToken("prod", cluster, sampleUID), resource.SnapshotLabel(cluster+"-nightly-20261221-020000"))
		for _, plane := range []identity.Plane{identity.ClientPlane, identity.PeerPlane} {
			f.add("name", cluster, identity.LeafName(member, plane), identity.CASecretName(cluster, plane), identity.TrustName(cluster, plane, "h"))
		}
		for _, kind := range []task.Kind{task.Save, task.Fetch, task.Delete, task.Verify} {
			f.add("name", cluster, resource.AgentJobName(cluster+"-nightly", kind, 3, "again"))
		}
	}
	for key, value := range identity.Labels("db", sampleUID, "member") {
		f.add("label", key, value)
	}
}

// hashes adds the hashes of the member settings of two sample specs. The operator records such hashes in the status and in annotations of
// Pods, so a changed hash would restart all members.
func (f formats) hashes() {
	full := v1alpha2.EtcdClusterSpec{
		Version: "3.6.16",
		Storage: v1alpha2.StorageSpec{Size: apiresource.MustParse("2Gi"), StorageClassName: new("fast")},
		Resources: corev1.ResourceRequirements{
			Requests: corev1.ResourceList{corev1.ResourceCPU: apiresource.MustParse("100m"), corev1.ResourceMemory: apiresource.MustParse("1Gi")},
		},
		Options:                   &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(1 << 30)), LogLevel: "debug"},
		ImagePullSecrets:          []corev1.LocalObjectReference{{Name: "pull"}},
		TopologySpreadConstraints: []corev1.TopologySpreadConstraint{{MaxSkew: 1, TopologyKey: "zone", WhenUnsatisfiable: corev1.DoNotSchedule}},
	}
	for name, spec := range map[string]v1alpha2.EtcdClusterSpec{
		"plain": {Version: "3.5.35", Storage: v1alpha2.StorageSpec{Size: apiresource.MustParse("1Gi")}}, "full": full,
	} {
		c := &v1alpha2.EtcdCluster{Namespace: "prod", Name: "db", UID: sampleUID, Spec: spec}
		template := intent.Template(c)
		m := resource.Member(c, resource.MemberIntent{Ordinal: 1})
		f.add("hash", name, intent.TemplateHash(template), intent.StartHash(template), intent.StartHash(intent.TemplateOf(m)),
			intent.StartupCheckHash(c))
	}
}

// launcher adds the exit codes and flags of the launcher, which starts etcd in a member's Pod, and its marker file, which says to which
// member a volume belongs. It also adds the fields of snapshot tasks. Running Pods and stored volumes use these.
func (f formats) launcher(t *testing.T) {
	for _, r := range []launcher.Reason{
		launcher.ForeignData, launcher.DataLost, launcher.DataUnreadable, launcher.RestoreFailed,
		launcher.StartupCheckFailed, launcher.StartupCheckTimedOut, launcher.CorruptLog,
	} {
		f.add("exit", r, r.ExitCode())
	}
	marker, err := json.Marshal(launcher.Marker{ClusterToken: "t", Member: "m", VolumeUID: "v"})
	if err != nil {
		t.Fatal(err)
	}
	f.add("marker", string(marker))
	for _, command := range []string{"start", "rehearse"} {
		usage, _ := exec.Command("go", "run", "../cmd/etcd-launcher", command, "-h").CombinedOutput()
		flags := regexp.MustCompile(`(?m)^  -([a-z-]+)`).FindAllStringSubmatch(string(usage), -1)
		if len(flags) == 0 {
			t.Fatalf("no flags of %s in: %s", command, usage)
		}
		for _, name := range flags {
			f.add("launcher", command, "--"+name[1])
		}
	}
	f.json("task", "", reflect.TypeFor[task.Task]())
}

// json adds the fields of a type that is exchanged as JSON.
func (f formats) json(kind, path string, of reflect.Type) {
	for of.Kind() == reflect.Pointer || of.Kind() == reflect.Slice {
		of = of.Elem()
	}
	if of.Kind() != reflect.Struct || !strings.Contains(of.PkgPath(), "etcd-operator") {
		return
	}
	for field := range of.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if name == "-" {
			continue
		}
		f.add(kind, path+"."+name)
		f.json(kind, path+"."+name, field.Type)
	}
}

// commands adds the operator's flags, environment variables and metrics.
func (f formats) commands() {
	flags, o := pflag.NewFlagSet("", pflag.ContinueOnError), manager.Options{}
	o.AddFlags(flags, func(name string) string { f.add("variable", name); return "" })
	flags.VisitAll(func(one *pflag.Flag) { f.add("flag", "--"+one.Name, one.DefValue) })
	metrics.New(describer(func(d *prometheus.Desc) {
		f.add("metric", regexp.MustCompile(`help: ".*?", `).ReplaceAllString(d.String(), ""))
	}))
}

// describer is a Prometheus registry that calls the function with the description of each metric that is registered.
type describer func(*prometheus.Desc)

func (d describer) Register(c prometheus.Collector) error { d.MustRegister(c); return nil }
func (d describer) Unregister(prometheus.Collector) bool  { return true }

func (d describer) MustRegister(all ...prometheus.Collector) {
	described := make(chan *prometheus.Desc)
	go func() {
		defer close(described)
		for _, c := range all {
			c.Describe(described)
		}
	}()
	for one := range described {
		d(one)
	}
}
