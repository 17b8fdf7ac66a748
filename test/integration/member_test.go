package integration_test

import "testing"

const member = `{clusterName: demo, version: 3.6.16, clusterToken: t, peerURL: "http://demo-a.demo.ns.svc:2380"}`

func TestImmutableFieldsOfAMemberCannotChange(t *testing.T) {
	ns, operator := newNamespace(t), clientAs(t, operatorUser) // for other users, the admission policy would reject changes first
	for _, tc := range []struct {
		name   string
		before string // change made first, if any
		change string
		want   string
	}{
		{"scale", "", `replicas: 2`, "a member cannot be scaled: change replicas of its EtcdCluster"},
		{"scale-to-zero", "", `replicas: 0`, "a member cannot be scaled"},
		{"removal-taken-back", `removal: {reason: ScaledDown}`, `removal: null`, "removal cannot be undone"},
		{"confirmation-taken-back", `removal: {reason: ScaledDown, confirmed: true}`, `removal: {confirmed: false}`,
			"removal.confirmed cannot be undone"},
		{"initial-cluster-changed", `{bootstrap: true, initialCluster: "a=http://a"}`, `initialCluster: b=http://b`,
			"initialCluster is immutable once it is set"},
		{"initial-cluster-of-a-joiner", `initialCluster: a=http://a`, `initialCluster: b=http://b`, ""},
		{"initial-cluster-emptied", `initialCluster: a=http://a`, `initialCluster: ""`, "initialCluster is immutable once it is set"},
		{"initial-cluster-dropped", `initialCluster: a=http://a`, `initialCluster: null`, "initialCluster is immutable once it is set"},
		{"other-cluster", "", `clusterName: other`, "clusterName is immutable"},
		{"other-token", "", `clusterToken: other`, "clusterToken is immutable"},
		{"other-peer-url", "", `peerURL: http://other`, "only the scheme of peerURL can be changed"},
		{"secured-peer-url", "", `peerURL: https://demo-a.demo.ns.svc:2380`, ""},

		{"restore-later", "", `restore: {source: {pvc: {claimName: c, subPath: p}}}`, "restore is immutable"},

		{"initial-cluster-set", "", `initialCluster: a=http://a`, ""},
		{"initial-cluster-set-after-empty", `initialCluster: ""`, `initialCluster: a=http://a`, ""},
		{"remove", "", `removal: {reason: ScaledDown}`, ""},
		{"confirm", `removal: {reason: ScaledDown}`, `removal: {confirmed: true}`, ""},
		{"dormant-on", "", `dormant: true`, ""},
		{"dormant-off", `dormant: true`, `dormant: false`, ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			o := object(t, "EtcdMember", ns, tc.name, member)
			create(t, o)
			if tc.before != "" {
				if err := changeAs(t, operator, o, tc.before); err != nil {
					t.Fatal(err)
				}
			}
			err := changeAs(t, operator, o, tc.change)
			if tc.want != "" {
				expectRefusal(t, err, tc.want)
			} else if err != nil {
				t.Errorf("refused: %v", err)
			}
		})
	}
}
