package intent

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestTheChoiceOfFirstDataTakesThePlaceOfBootstrap(t *testing.T) {
	const choice = `{"uid":"u2","restore":{"snapshotRef":{"name":"chosen"}}}`
	from := func(name string) *v1alpha2.RestoreSpec {
		return &v1alpha2.RestoreSpec{SnapshotRef: &corev1.LocalObjectReference{Name: name}}
	}
	begun := v1alpha2.EtcdClusterStatus{InitialMembers: []string{"a"}}
	recorded := v1alpha2.EtcdClusterStatus{InitialMembers: []string{"a"}, FirstData: &v1alpha2.FirstData{Restore: from("chosen")}}
	for name, tc := range map[string]struct {
		annotation, want string
		status           v1alpha2.EtcdClusterStatus
		isInvalid        bool
	}{
		"a snapshot":         {annotation: choice, want: "chosen"},
		"nothing":            {annotation: "nothing-u2"},
		"the manifest's":     {annotation: "snapshot-u2", want: "git"},
		"for the original":   {annotation: "nothing-u1", want: "git"},
		"too late":           {annotation: choice, status: begun, want: "git"},
		"removed afterwards": {status: recorded, want: "chosen"},
		"no data named":      {annotation: `{"uid":"u2"}`, want: "git", isInvalid: true},
		"no store named":     {annotation: `{"uid":"u2","restore":{"source":{}}}`, want: "git", isInvalid: true},
		"an unknown field":   {annotation: `{"release":"3.7.4",` + choice[1:], want: "git", isInvalid: true},
		"a wrong version":    {annotation: `{"version":"latest",` + choice[1:], want: "git", isInvalid: true},
	} {
		c := &v1alpha2.EtcdCluster{Status: tc.status}
		c.UID, c.Annotations = "u2", map[string]string{v1alpha2.AnnotationStartWith: tc.annotation}
		c.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: from("git")}
		got := ""
		if restore := RestoreOf(c); restore != nil {
			got = restore.SnapshotRef.Name
		}
		if _, err := ParseInitialData(c); got != tc.want || (err != nil) != tc.isInvalid {
			t.Errorf("%s: starts from %q, error %v", name, got, err)
		}
	}
}
