package integration_test

import (
	"testing"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// A forced apply deletes an object whose manifest is refused.
func TestAnEarlierManifestStaysValid(t *testing.T) {
	const (
		archive  = `bootstrap: {restore: {until: {}, source: {s3: {endpoint: "https://s3", bucket: etcd}}}}`
		standby  = `standby: true, ` + archive
		promoted = `"promotion": {"time": "2026-12-27T09:00:00Z"}`
		timeline = `bootstrap: {restore: {until: {timeline: b}}}`
		newKeys  = `bootstrap: {restore: {source: {encryptionSecretRef: {name: keys}}}}`
	)
	ns := newNamespace(t)
	for _, tc := range []struct{ name, before, status, change, want string }{
		{"after-a-promotion", ``, promoted + `, "clusterID": "1"`, standby, ""},
		{"during-a-promotion", archive, promoted, standby, ""},
		{"before-a-promotion", archive, `"standby": {}`, standby, ""},
		{"never-a-standby", archive, `"clusterID": "1"`, standby, "standby cannot be turned on"},
		{"new-keys", standby, `"standby": {}`, newKeys, ""},
		{"new-keys-when-promoted", standby, promoted, newKeys, ""},
		{"new-keys-in-a-restore", archive, `"initialMembers": ["a"]`, newKeys, "bootstrap cannot be changed"},
		{"a-timeline", standby, `"standby": {}`, timeline, ""},
		{"another-timeline", standby, `"standby": {"reached": {"timeline": "a", "revision": 1, "time": "2026-12-27T09:00:00Z"}}`, timeline,
			"bootstrap cannot be changed"},
		{"after-a-decision", `bootstrap: {restore: {snapshotRef: {name: chosen}}}`, `"clusterID": "1", "firstDataChosen": true`,
			`bootstrap: {restore: {snapshotRef: {name: in-git}}}`, ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			o := object(t, "EtcdCluster", ns, tc.name, "{"+tc.before+"}")
			create(t, o)
			if err := kube.Status().Patch(t.Context(), o, client.RawPatch(types.MergePatchType, []byte(`{"status": {`+tc.status+`}}`))); err != nil {
				t.Fatal(err)
			}
			switch err := change(t, o, "{"+tc.change+"}"); {
			case tc.want != "":
				expectRefusal(t, err, tc.want)
			case err != nil:
				t.Error(err)
			}
		})
	}
}
