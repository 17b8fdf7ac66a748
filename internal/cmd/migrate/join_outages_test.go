package migrate

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	networkingv1 "k8s.io/api/networking/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func (w *joinWorld) oldReplicas() int32 {
	return *stored(w, "shop", "etcd", &appsv1.StatefulSet{}).Spec.Replicas
}

// In the stage Learn, the operator records the new URLs as further members. Later, it stalls.
func TestMembersWithNewPeerURLsAreNotStopped(t *testing.T) {
	for want, isLate := range map[string]bool{"and begin again": false, "unknown member": true} {
		inBubble(t, want, func(t *testing.T) {
			w := newJoinWorld(t)
			w.must(w.run("begin"))
			if isLate {
				w.writesLeft = 3 // the stage Vote, the Service, the stage Own
				expectText(t, w.run("finish"), errKilled.Error())
				w.writesLeft, w.obstacle = -1, want
			}
			c := stored(w, "shop", "main", &v1alpha2.EtcdCluster{})
			status := c.Status.Join
			for i, m := range slices.Clone(status.Members) {
				status.Members[i] = v1alpha2.OutsideMember{PeerURL: m.PeerURL, Role: v1alpha2.MemberRoleUnlisted}
				if !isLate {
					status.Members = append(status.Members, v1alpha2.OutsideMember{PeerURL: m.PeerURL + "0", Role: m.Role})
				}
			}
			status.Obstacle = w.obstacle
			w.must(w.api.Update(t.Context(), c))
			expectText(t, w.run("finish"), want)
			expectEqual(t, "old members", w.oldReplicas(), 3)
		})
	}
}

func TestNameOfAStoppedMemberMovesBeforeItsRemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newJoinWorld(t)
		w.must(w.run("begin"))
		w.writesLeft = 3
		expectText(t, w.run("finish"), errKilled.Error())
		w.writesLeft = -1
		w.must((&joiner{command: w.newCommand()}).setReconcileDisabled(t.Context(), stored(w, "shop", "main", &v1alpha2.EtcdCluster{}), true))
		expectText(t, w.run("finish"), "deadline") // no operator removes the member, or takes its permissions back
		expectEqual(t, "old members", w.oldReplicas(), 2)
		expectEqual(t, "name", *stored(w, "shop", "etcd-headless-moved", &discoveryv1.EndpointSlice{}).Endpoints[0].Hostname, "etcd-2")
	})
}

func TestHelmForgetsWhatClientsNeed(t *testing.T) {
	for revision, change := range map[string]func(*scene){
		"release.v10": func(s *scene) { s.flags.access = etcdAccess{user: "root", passwordFile: s.writeFile(s.password)} },
		"release.v8": func(s *scene) { // the later upgrades have failed
			text, _ := encodeRelease(map[string]any{"manifest": storedManifest})
			secret := s.addSecret("release.v8", map[string][]byte{releaseKey: text})
			secret.Labels = map[string]string{"owner": "helm", "name": "old", "version": "8", "status": "deployed"}
		},
	} {
		inBubble(t, revision, func(t *testing.T) {
			w := newJoinWorld(t, change, withoutDNSWait)
			w.must(errors.Join(w.run("begin"), w.run("finish")))
			release := helmRelease{secret: stored(w, "shop", revision, &corev1.Secret{})}
			w.must(release.decode())
			expectEqual(t, "manifest", kindsIn(&release), []string{"StatefulSet"})
		})
	}
}

func TestJoinDoesNotOpenDataThatOnlyPoliciesProtect(t *testing.T) {
	const policy = "{metadata: {name: %s, namespace: shop}, spec: " +
		"{podSelector: {matchLabels: {%s}}, policyTypes: [Ingress], ingress: [{from: [{podSelector: {}}]}]}}"
	protect := func(name, label string) func(*scene) {
		return func(s *scene) {
			s.more = append(s.more, parsed[networkingv1.NetworkPolicy](t, fmt.Sprintf(policy, name, label)))
		}
	}
	protectOld := protect("old", "app: etcd")
	withoutPassword := func(s *scene) { s.password = "" }

	w := newJoinWorld(t, protectOld, withoutPassword)
	expectText(t, fmt.Sprint(w.run("plan"), &w.out), errObstacles.Error(), "every namespace could reach the new members")
	for _, advised := range []func(*scene){
		withSpec("{networkPolicy: {}}"), protect("new", v1alpha2.LabelCluster+": main"), withSpec("{exposeWithoutAuthentication: true}"),
	} {
		w = newJoinWorld(t, protectOld, withoutPassword, advised)
		w.must(w.run("plan"))
	}
}

func TestPoliciesMustNotShutClientsOut(t *testing.T) {
	const old, fresh = "{matchLabels: {app: etcd}}", "{matchLabels: {" + v1alpha2.LabelCluster + ": main}}"
	for _, spec := range []string{
		"{podSelector: MEMBERS, policyTypes: [Ingress], ingress: [{ports: [{port: 2379}]}]}",
		"{podSelector: {matchLabels: {app: cart}}, policyTypes: [Egress], egress: [{to: [{podSelector: MEMBERS}]}]}",
	} {
		w := newJoinWorld(t, func(s *scene) {
			s.more = append(s.more, parsed[corev1.Pod](t, "metadata: {name: cart, namespace: shop, labels: {app: cart}}"))
		})
		create := func(name, spec string) {
			text := fmt.Sprintf("{metadata: {name: %s, namespace: shop}, spec: %s}", name, spec)
			w.must(w.api.Create(t.Context(), parsed[networkingv1.NetworkPolicy](t, text)))
		}
		if strings.Contains(spec, "Ingress") {
			create("only-peers", "{podSelector: {}, policyTypes: [Ingress], ingress: [{ports: [{port: 2380}]}]}")
		}
		create("old", strings.Replace(spec, "MEMBERS", old, 1))
		expectText(t, fmt.Sprint(w.run("plan"), &w.out), errObstacles.Error(), "reach only the old members: cart;")
		create("new", strings.Replace(spec, "MEMBERS", fresh, 1))
		w.must(w.run("plan"))
	}
}
