package integration_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/etcdflags"
)

// The file lists every flag of etcd; test/guard compares it with the real programs.
func TestTheAPIAndTheOperatorRefuseTheSameFlagsAndVariables(t *testing.T) {
	list, err := os.ReadFile("../guard/testdata/flags.txt")
	if err != nil {
		t.Fatal(err)
	}
	ns := newNamespace(t)
	expect := func(refused bool, spec, byOperator string) {
		byAPI := kube.Create(t.Context(), object(t, "EtcdCluster", ns, "own", spec), client.DryRunAll)
		if (byAPI != nil) != refused || (byOperator != "") != refused {
			t.Errorf("%s should be refused: %t; the API says %v, the operator %q", spec, refused, byAPI, byOperator)
		}
	}
	flag := func(refused bool, name, value string) {
		expect(refused, fmt.Sprintf("{extraArgs: {%q: %q}}", name, value), etcdflags.FlagRefusal(name, value))
	}
	variable := func(refused bool, name string) {
		expect(refused, fmt.Sprintf("{env: [{name: %q}]}", name), etcdflags.VariableRefusal(name))
	}
	for line := range strings.Lines(string(list)) {
		class, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		flag(class == "refused", name, "")
		variable(class == "refused" || name == "feature-gates", "ETCD_"+strings.ToUpper(strings.ReplaceAll(name, "-", "_")))
	}
	for _, spelling := range []string{"", "-name", "--name", "name=a", "Name", "data_dir", " name", "name\n", "$(POD_IP)", "h", "help"} {
		flag(true, spelling, "")
	}
	for _, gate := range []string{"CompactHashCheck", "InitialCorruptCheck", "AllAlpha", "AllBeta"} {
		flag(true, "feature-gates", "LeaseCheckpoint=true, "+gate+" =true")
	}
	flag(false, "log-level", "warn")
	flag(true, "log-level", "panic")
	flag(false, "experimental-initial-corrupt-check", "true")
	flag(true, "experimental-initial-corrupt-check", "false")
	flag(false, "feature-gates", "LeaseCheckpoint=true,StopGRPCServiceOnDefrag=true")
	for name := range strings.FieldsSeq("PATH GOTRACEBACK POD_IP POD_UID RECORDED_POD_UID MEMBER_ID MEMBER_ROLE ETCDCTL_USER LD_PRELOAD " +
		"GOFAIL_HTTP ETCD_VERIFY BBOLT_VERIFY HTTP_PROXY https_proxy ETCD_NAME=a") {
		variable(true, name)
	}
	for name := range strings.FieldsSeq("GOMAXPROCS GOMEMLIMIT GODEBUG TZ ETCD_UNSUPPORTED_ARCH") {
		variable(false, name)
	}
}

func TestImagesPlacementAndTLSOptionsAreValidated(t *testing.T) {
	const suite = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"
	ns := newNamespace(t)
	for _, tc := range []struct{ spec, refusal string }{
		{`{imageRepository: "registry.example:5000/my-team/etcd", imageTagSuffix: -fips.1}`, ""},
		{`{imageRepository: "registry.example/etcd:v3"}`, "without tag or digest"},
		{`{imageRepository: "etcd@sha256:01"}`, "without tag or digest"},
		{`{imageTagSuffix: "1"}`, "must begin with a hyphen"},
		{`{env: [{name: A}, {name: A}]}`, "Duplicate value"},
		{`{nodeSelector: {kubernetes.io/os: linux}, schedulerName: own, clientService: {trafficDistribution: PreferClose}}`, ""},
		{`{clientService: {trafficDistribution: PreferSameZone}}`, ""},
		{`{clientService: {trafficDistribution: Near}}`, `supported values: "PreferSameZone"`},
		{`{nodeSelector: {"a b": c}}`, "names of labels"},
		{`{serviceAccountName: etcd, storage: {volumeAttributesClassName: fast}}`, ""},
		{`{serviceAccountName: other/etcd}`, "name of a ServiceAccount"},
		{`{storage: {volumeAttributesClassName: "a b"}}`, "name of a VolumeAttributesClass"},
		{`{schedulerName: "a b"}`, "name of a scheduler"},
		{`{clientService: {trafficDistribution: Near}}`, "supported values"},
		{`{options: {tlsMinVersion: TLS1.2, bcryptCost: 12, cipherSuites: [` + suite + `]}}`, ""},
		{`{options: {tlsMinVersion: TLS1.1}}`, "supported values"},
		{`{options: {tlsMinVersion: TLS1.3, cipherSuites: [` + suite + `]}}`, "apply only to TLS 1.2"},
		{`{options: {cipherSuites: [TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384]}}`, "HTTP/2 requires"},
		{`{options: {cipherSuites: [RC4, ` + suite + `]}}`, "supported values"},
		{`{options: {bcryptCost: 13}}`, "less than or equal to 12"},
	} {
		err := kube.Create(t.Context(), object(t, "EtcdCluster", ns, "own", tc.spec), client.DryRunAll)
		if tc.refusal != "" {
			expectRefusal(t, err, tc.refusal)
		} else if err != nil {
			t.Errorf("%s: %v", tc.spec, err)
		}
	}
}

func TestTheChartAllowsCustomizationOnlyOnRequest(t *testing.T) {
	for want, values := range map[bool][]string{false: nil, true: {"allowCustomization=true"}} {
		if args := renderDeployment(t, values...).Spec.Template.Spec.Containers[0].Args; slices.Contains(args, "--allow-customization") != want {
			t.Errorf("%v gives %q", values, args)
		}
	}
}
