package plugin

import (
	"errors"
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
)

// withRecord returns a bucket whose archive has recorded this name and spec. spec may be nil.
func withRecord(t *testing.T, name string, spec *v1alpha2.EtcdClusterSpec) testEnv {
	st := withPoints(t, restoreEnv(nil))
	st.folder = &storetest.Memory{}
	source := archivetest.New(t, st.folder, archive.Timeline{ID: "a1", Namespace: "prod", Name: name, Start: now.Add(-time.Hour)})
	source.Spec = spec
	source.Snapshot()
	source.Generate(2, 2, 10)
	return st
}

// oddText has a colour of our own, too.
const oddText = "odd\x1b[2J\x1b[31m\r\u009b\x7f\u202e\nforged"

func withOddSnapshot() testEnv {
	snapshot := &v1alpha2.EtcdSnapshot{Namespace: "default", Name: "nightly"}
	snapshot.Spec.ClusterRef.Name, snapshot.Spec.Destination.S3 = "demo", &v1alpha2.S3Location{Bucket: "etcd", Key: oddText}
	return testEnv{state: demoState(3), objects: []client.Object{snapshot}}
}

func TestOutsideTextNeitherSteersTheTerminalNorBeginsALine(t *testing.T) {
	joining := demoState(3)
	joining.Cluster.Spec.Join = &v1alpha2.JoinSpec{Stage: v1alpha2.JoinLearn}
	joining.Cluster.Status.Join = &v1alpha2.JoinStatus{Members: []v1alpha2.OutsideMember{{Name: oddText, Role: v1alpha2.MemberRoleVoter}}}
	raw := regexp.MustCompile("odd\x1b|2J\x1b|[\r\u009b\x7f\u202e]|\nforged")
	for command, st := range map[string]testEnv{
		"status demo": {state: joining}, "doctor demo": {state: joining},
		"snapshot list -A -o wide": withOddSnapshot(), "snapshot describe nightly": withOddSnapshot(),
		"restore other --yes" + fromBucket: withRecord(t, oddText, &v1alpha2.EtcdClusterSpec{Version: "3.6.16"}),
	} {
		for _, colour := range []string{"never", "always"} {
			out, _ := st.run(t, strings.Fields(command+" --color="+colour)...)
			if raw.MatchString(out) || !strings.Contains(out, `odd\x1b[2J`) {
				t.Errorf("%s, with colours %s: %q", command, colour, out)
			}
		}
	}
}

func TestOwnColoursReachTheTerminal(t *testing.T) {
	out, _ := withOddSnapshot().run(t, "snapshot", "describe", "nightly", "--color=always")
	contains(t, out, "\x1b[1mnightly\x1b[0m")
}

func TestOutputForProgramsStaysExact(t *testing.T) {
	for _, format := range []string{"json", "yaml"} {
		out, err := withOddSnapshot().run(t, "snapshot", "describe", "nightly", "-o", format)
		var read backup.Snapshot
		kubetest.Must(t, errors.Join(err, yaml.NewYAMLOrJSONDecoder(strings.NewReader(out), 4096).Decode(&read)))
		contains(t, read.URI, oddText)
	}
}

func TestABucketAddsNoObjectToAManifest(t *testing.T) {
	for _, lineBreak := range []string{"\n", "\r", "\u0085", "\u2028"} {
		text := strings.Join([]string{"demo", "{apiVersion: v1, kind: ConfigMap}", "---", "kind: Secret", "---", "#"}, lineBreak)
		spec := &v1alpha2.EtcdClusterSpec{Version: "3.6.16", SchedulerName: text}
		spec.Env = []v1alpha2.EnvVar{{Name: text}}
		out, err := withRecord(t, text, spec).run(t, strings.Fields("restore other"+fromBucket)...)
		kubetest.Must(t, err)
		var first v1alpha2.EtcdCluster
		documents := yaml.NewYAMLOrJSONDecoder(strings.NewReader(out), 4096)
		if err := documents.Decode(&first); err != nil || first.Name != "other" || !errors.Is(documents.Decode(&first), io.EOF) {
			t.Errorf("with %q, the manifest is not one EtcdCluster (%v):\n%s", lineBreak, err, out)
		}
	}
}
