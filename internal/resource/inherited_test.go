package resource_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

const inheritedName = "db-x7k2p"

// inheritedClusters returns clusters that version 0.5 of the operator created and that this operator is taking over. Their members,
// Pods and PVCs are called inherited.
func inheritedClusters() map[string]*v1alpha2.EtcdCluster {
	plain, memory, secured := plainCluster(), plainCluster(), plainCluster()
	memory.Spec.Storage.Medium = v1alpha2.StorageMediumMemory
	secured.Spec.Options = &v1alpha2.EtcdOptions{
		QuotaBackendBytes: new(int64(1020054732)), AutoCompactionMode: v1alpha2.CompactionPeriodic, AutoCompactionRetention: "5m",
	}
	secured.Spec.TLS = &v1alpha2.EtcdClusterTLS{
		Client: &v1alpha2.ClientTLS{
			ServerSecretRef:         &corev1.LocalObjectReference{Name: "db-server-tls"},
			OperatorClientSecretRef: &corev1.LocalObjectReference{Name: "db-client-tls"},
		},
		Peer: &v1alpha2.PeerTLS{SecretRef: &corev1.LocalObjectReference{Name: "db-peer-tls"}},
	}
	secured.Status.TLS = &v1alpha2.TLSStatus{
		Client: &v1alpha2.PlaneTLSStatus{Stage: v1alpha2.TLSMutual, Bundle: "c1"},
		Peer:   &v1alpha2.PlaneTLSStatus{Stage: v1alpha2.TLSSecured, Bundle: "p1"},
	}
	all := map[string]*v1alpha2.EtcdCluster{"plain": plain, "memory": memory, "secured": secured}
	for _, c := range all {
		c.Status.TakeOver = &v1alpha2.TakeOverStatus{Options: &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(2147483648))}}
	}
	return all
}

// inheritedMember returns a member of such a cluster, after this operator has added its own fields to the EtcdMember.
func inheritedMember(c *v1alpha2.EtcdCluster) *v1alpha2.EtcdMember {
	m := &v1alpha2.EtcdMember{
		Namespace: c.Namespace, Name: inheritedName, UID: "member-uid",
		Spec: v1alpha2.EtcdMemberSpec{
			ClusterName: c.Name, ClusterToken: "prod-db-" + clusterUID, Version: c.Spec.Version, Storage: c.Spec.Storage, Replicas: new(int32(1)),
			InitialCluster: "db-5r2pq=http://db-5r2pq.db.prod.svc:2380," + inheritedName + "=http://" + inheritedName + ".db.prod.svc:2380",
			DataDirectory:  ".", Options: intent.OptionsOf(c),
		},
		Status: v1alpha2.EtcdMemberStatus{
			IsVoter: true, MemberID: "a1", Incarnation: &v1alpha2.MemberIncarnation{MemberID: "a1", VolumeUID: "volume-uid"},
		},
	}
	m.Spec.PeerURL = intent.DesiredPeerURLOf(c, m)
	m.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(c, v1alpha2.GroupVersion.WithKind("EtcdCluster"))}
	if c.Spec.TLS != nil {
		m.Spec.TLS = &v1alpha2.EtcdMemberTLS{
			ClientMTLS:            true,
			ClientServerSecretRef: &corev1.LocalObjectReference{Name: inheritedName + "-server-tls"},
			ClientTrustRef:        &corev1.LocalObjectReference{Name: "db-client-trust-c1"},
			PeerSecretRef:         &corev1.LocalObjectReference{Name: inheritedName + "-peer-tls"},
			PeerTrustRef:          &corev1.LocalObjectReference{Name: "db-peer-trust-p1"},
		}
	}
	return m
}

// inheritedLabels returns the labels that version 0.5 gave to the objects of a member, and one of a user.
func inheritedLabels() map[string]string {
	return map[string]string{
		"app.kubernetes.io/component": inheritedName, "app.kubernetes.io/instance": "db", "app.kubernetes.io/name": "etcd",
		"app.kubernetes.io/managed-by": "etcd-operator", v1alpha2.LabelCluster: "db", "team": "storage",
	}
}

// inheritedPod returns the Pod that version 0.5 created for m.
func inheritedPod(m *v1alpha2.EtcdMember) *corev1.Pod {
	scheme, data := "http", corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data-" + m.Name}}
	if m.Spec.Storage.Medium == v1alpha2.StorageMediumMemory {
		data = corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{Medium: corev1.StorageMediumMemory}}
	}
	volumes := []corev1.Volume{{Name: "data", VolumeSource: data}}
	var certificates []string
	if m.Spec.TLS != nil {
		scheme, certificates = "https", []string{"--cert-file=/etc/etcd/tls/client/tls.crt", "--peer-cert-file=/etc/etcd/tls/peer/tls.crt"}
		for _, plane := range []string{"client", "peer"} {
			volumes = append(volumes, corev1.Volume{
				Name:   "tls-" + plane,
				Secret: &corev1.SecretVolumeSource{SecretName: "db-" + plane + "-tls"},
			})
		}
	}
	command := []string{
		"etcd", "--name=" + m.Name, "--data-dir=/var/lib/etcd",
		"--listen-peer-urls=" + scheme + "://0.0.0.0:2380", "--listen-client-urls=" + scheme + "://0.0.0.0:2379",
		"--initial-cluster=" + m.Spec.InitialCluster, "--initial-cluster-state=existing",
	}
	return &corev1.Pod{
		Namespace: m.Namespace, Name: m.Name, UID: "pod-uid", Labels: inheritedLabels(),
		Spec: corev1.PodSpec{
			Hostname: m.Name, Subdomain: "db", Volumes: volumes,
			Containers: []corev1.Container{{Name: "etcd", Image: "registry.example/etcd:v3.6.16", Command: append(command, certificates...)}},
		},
	}
}

func TestInheritedMembersHaveTheSettingsOfTheirCluster(t *testing.T) {
	for name, c := range inheritedClusters() {
		m := inheritedMember(c)
		if diff := cmp.Diff(intent.Changes{}, intent.Differences(c, m, true)); diff != "" {
			t.Errorf("%s: the member would be changed:\n%s", name, diff)
		}
		pod := inheritedPod(m)
		if resource.IsStale(m, pod) || resource.HasOldMemberList(m, pod) {
			t.Errorf("%s: the Pod would be replaced", name)
		}
		intent.UpdateForRestart(c, m, m.Spec.PeerURL, false)
		if !resource.IsStale(m, pod) {
			t.Errorf("%s: the Pod stays although a restart was requested", name)
		}
	}
}

// status.takeOver.options has the options with which the members ran under version 0.5. Here only the quota comes from there.
func TestOptionsOfInheritedMembersApplyWhereTheSpecSetsNone(t *testing.T) {
	c := inheritedClusters()["plain"]
	c.Status.TakeOver.Options.AutoCompactionRetention = "5m"
	c.Spec.Options = &v1alpha2.EtcdOptions{AutoCompactionRetention: "1h", SnapshotCount: new(int64(0))}
	before := c.DeepCopy()
	want := &v1alpha2.EtcdOptions{
		QuotaBackendBytes: new(int64(2147483648)), AutoCompactionRetention: "1h", SnapshotCount: new(int64(0)),
	}
	if diff := cmp.Diff(want, intent.OptionsOf(c)); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(before, c); diff != "" {
		t.Errorf("the cluster has changed:\n%s", diff)
	}
	newMember := member(c)
	if got := memberpod.QuotaOfPod(resource.Pod(newMember, resource.PodIntent{})); got != 2147483648 {
		t.Errorf("a new member has the quota %d", got)
	}
}

func TestSettingsAreReadFromInheritedPods(t *testing.T) {
	clusters := inheritedClusters()
	m := inheritedMember(clusters["plain"])
	pod := inheritedPod(m)
	own := resource.Pod(m, resource.PodIntent{EtcdRepository: "registry.example/etcd"})
	for name, p := range map[string]*corev1.Pod{"inherited": pod, "own": own} {
		if got := memberpod.DataDirOnVolume(p, nil); got != "." {
			t.Errorf("%s: the data directory is %q", name, got)
		}
		if got := memberpod.VersionOf(p); got != "3.6.16" {
			t.Errorf("%s: the version is %q", name, got)
		}
		if memberpod.RequiresTLSFromPeers(p) || !memberpod.AcceptsPlainClients(p) {
			t.Errorf("%s: the Pod counts as one with TLS", name)
		}
		if got := memberpod.HostOfPod(p, "db"); got != identity.HostOf(m) {
			t.Errorf("%s: the DNS name is %s", name, got)
		}
	}
	if !memberpod.IsInheritedPod(pod) || memberpod.IsInheritedPod(own) {
		t.Error("inherited Pods are not recognized")
	}
	if got := memberpod.QuotaOfPod(pod); got != v1alpha2.DefaultQuotaBackendBytes {
		t.Errorf("without the flag, the quota is %d", got)
	}
	etcd := &pod.Spec.Containers[0]
	etcd.Command = append(etcd.Command, "--quota-backend-bytes=5", "--quota-backend-bytes=1020054732")
	if got := memberpod.QuotaOfPod(pod); got != 1020054732 {
		t.Errorf("the quota is %d", got)
	}
	// HidesFailures means that only a new Pod would show why etcd exits. It is false for data in memory, which a new Pod would lose.
	if !memberpod.StartsOn(pod, "volume-uid") || !memberpod.HidesFailures(pod) || memberpod.HidesFailures(own) ||
		memberpod.HidesFailures(inheritedPod(inheritedMember(clusters["memory"]))) {
		t.Error("StartsOn or HidesFailures is wrong about where a Pod keeps its data")
	}
}

// RecordTrust records on an inherited Pod which CAs it was started with: the bundles c1 for clients and p1 for peers. That record must
// not change when the member later gets the bundles c2 and p2, because the running Pod still trusts the old ones.
func TestInheritedPodsShowWhichCAsTheyTrust(t *testing.T) {
	c := inheritedClusters()["secured"]
	m := inheritedMember(c)
	pod := inheritedPod(m)
	if !memberpod.RequiresTLSFromPeers(pod) || memberpod.AcceptsPlainClients(pod) {
		t.Error("the Pod counts as one without TLS")
	}
	for _, step := range []func(){
		func() { memberpod.RecordTrust(m, pod) },
		func() {
			c.Status.TLS.Client.Bundle, c.Status.TLS.Peer.Bundle = "c2", "p2"
			intent.UpdateForRestart(c, m, m.Spec.PeerURL, false)
			memberpod.RecordTrust(m, pod)
		},
	} {
		step()
		for plane, want := range map[identity.Plane]string{identity.ClientPlane: "c1", identity.PeerPlane: "p1"} {
			if hash, secured := memberpod.PodTrust(pod, "db", plane); hash != want || !secured {
				t.Errorf("%s: got %q, %t", plane, hash, secured)
			}
		}
	}
	m.Spec.Start, m.Spec.TLS.ClientMTLS, m.Spec.TLS.ClientTrustRef = 0, false, nil
	pod = inheritedPod(m)
	memberpod.RecordTrust(m, pod)
	if hash, secured := memberpod.PodTrust(pod, "db", identity.ClientPlane); hash != "" || !secured {
		t.Errorf("without client certificates: got %q, %t", hash, secured)
	}
	if hash, secured := memberpod.PodTrust(inheritedPod(inheritedMember(plainCluster())), "db", identity.PeerPlane); hash != "" || secured {
		t.Errorf("without TLS: got %q, %t", hash, secured)
	}
}

func TestLabelsOfInheritedObjectsStayExceptTheComponent(t *testing.T) {
	m := inheritedMember(inheritedClusters()["plain"])
	pvc := inheritedPVC()
	pod := inheritedPod(m)
	resource.RecordMemberOnPVC(m, pvc)
	resource.RefreshPod(resource.Pod(m, resource.PodIntent{}), pod)
	for name, o := range map[string]metav1.Object{"claim": pvc, "Pod": pod} {
		want := inheritedLabels()
		want["app.kubernetes.io/component"] = "member"
		for key, value := range want {
			if got := o.GetLabels()[key]; got != value {
				t.Errorf("%s: the label %s is %q instead of %q", name, key, got, value)
			}
		}
		if o.GetLabels()[v1alpha2.LabelClusterUID] != clusterUID || o.GetAnnotations()[v1alpha2.AnnotationMemberID] != "a1" {
			t.Errorf("%s: the object does not show its cluster and member: %v, %v", name, o.GetLabels(), o.GetAnnotations())
		}
	}
}

// inheritedPVC returns the PVC that version 0.5 created for a member.
func inheritedPVC() *corev1.PersistentVolumeClaim {
	return &corev1.PersistentVolumeClaim{
		Namespace: "prod", Name: "data-" + inheritedName, UID: "volume-uid", Labels: inheritedLabels(),
		OwnerReferences: []metav1.OwnerReference{{
			APIVersion: v1alpha2.GroupVersion.String(), Kind: "EtcdMember", Name: inheritedName, UID: "member-uid",
			Controller: new(true), BlockOwnerDeletion: new(true),
		}}}
}

// Version 0.5 made the EtcdMember the only owner of its PVC. SharePVC adds the cluster, so that the PVC outlives the EtcdMember.
func TestAnInheritedPVCBelongsToTheCluster(t *testing.T) {
	c, pvc := withPolicy(v1alpha2.VolumeDelete), inheritedPVC()
	if storage.IsPVCShared(c, pvc) || storage.IsOwnedPVC(pvc, c.UID) {
		t.Error("the claim belongs to the cluster before it is shared")
	}
	storage.SharePVC(c, pvc)
	shared := pvc.DeepCopy()
	storage.SharePVC(c, pvc)
	storage.ApplyRetention(c, pvc)
	if diff := cmp.Diff(shared.OwnerReferences, pvc.OwnerReferences); diff != "" {
		t.Errorf("a second ShareClaim or ApplyRetention changes the owners:\n%s", diff)
	}
	if !storage.IsPVCShared(c, pvc) || !storage.IsOwnedPVC(pvc, c.UID) || storage.OutlivesCluster(pvc) || identity.IsCopy(pvc) {
		t.Errorf("the claim does not count as one of the cluster: %v", pvc.OwnerReferences)
	}
	if !identity.ControlledBy(pvc, "member-uid") || len(pvc.OwnerReferences) != 2 || pvc.OwnerReferences[1].Controller != nil {
		t.Errorf("the EtcdMember has to stay the only controller: %v", pvc.OwnerReferences)
	}

	pvc.OwnerReferences = pvc.OwnerReferences[1:] // the EtcdMember was deleted
	if !storage.IsOwnedPVC(pvc, c.UID) || storage.OutlivesCluster(pvc) {
		t.Error("the claim does not belong to the cluster without its EtcdMember")
	}
}

// Once the EtcdMember is gone, only the annotations of the PVC name the data directory. With the default one, etcd would find no
// data.
func TestAnInheritedMemberIsCreatedAgainForItsVolume(t *testing.T) {
	c, pvc := plainCluster(), inheritedPVC()
	m := inheritedMember(c)
	m.Spec.HeadlessService = "db-headless"
	if storage.IsInheritedPVC(pvc) {
		t.Error("the claim counts as inherited before MarkClaim has annotated it")
	}
	resource.RecordMemberOnPVC(m, pvc)
	if !resource.IsMemberRecordedOnPVC(m, pvc) || !storage.IsInheritedPVC(pvc) {
		t.Errorf("the claim does not show its member: %v", pvc.Annotations)
	}
	again := resource.Member(c, resource.MemberIntent{Ordinal: 2, Volume: pvc})
	if again.Name != m.Name || again.Spec.DataDirectory != "." || again.Spec.PeerURL != "http://"+inheritedName+".db-headless.prod.svc:2380" {
		t.Errorf("got %s with %+v", again.Name, again.Spec)
	}
	pvc.UID = "copy"
	if storage.IsInheritedPVC(pvc) {
		t.Error("a copy of the claim counts as the claim of the member")
	}
}

func TestAnInheritedPVCCanOutliveTheCluster(t *testing.T) {
	c, pvc := plainCluster(), inheritedPVC()
	storage.SharePVC(c, pvc)
	resource.RecordMemberOnPVC(inheritedMember(c), pvc)
	storage.ApplyRetention(c, pvc)
	if len(pvc.OwnerReferences) > 0 || !storage.OutlivesCluster(pvc) || !storage.IsOwnedPVC(pvc, c.UID) {
		t.Errorf("the claim does not count as retained for the cluster; its owners are %v", pvc.OwnerReferences)
	}
	storage.ApplyRetention(withPolicy(v1alpha2.VolumeDelete), pvc)
	if !identity.ControlledBy(pvc, c.UID) || storage.OutlivesCluster(pvc) {
		t.Errorf("the claim would not be deleted with the cluster: %v", pvc.OwnerReferences)
	}
}

func TestAnInheritedMemberCanHaveAnotherHeadlessService(t *testing.T) {
	c := plainCluster()
	m := inheritedMember(c)
	m.Spec.HeadlessService, m.Spec.DataDirectory, m.Spec.PeerURL = "db-headless", "default.etcd", ""
	pod := resource.Pod(m, resource.PodIntent{})
	const host = inheritedName + ".db-headless.prod.svc"
	if got := intent.DesiredPeerURLOf(c, m); got != "http://"+host+":2380" {
		t.Errorf("the peer URL is %s", got)
	}
	if identity.HostOf(m) != host || memberpod.HostOfPod(pod, "db") != host || identity.ClientURLOf(m, true) != "https://"+host+":2379" ||
		identity.MetricsURL(m) != "http://"+host+":2381" {
		t.Error("the DNS name does not have the headless Service")
	}
	if got := memberpod.DataDirOnVolume(pod, nil); got != "default.etcd" {
		t.Errorf("the data directory is %s", got)
	}
}

// If version 0.5 manages a member for a while, it drops the fields of the EtcdMember that only this operator knows. The Pod or the
// claim then has to show where the data is. Version 0.5 keeps it in the root of the volume ("."), and this operator in "data". A PVC
// without an annotation for the directory counts as one of version 0.5 if an EtcdMember controls it.
func TestTheDataDirectoryIsFoundFromThePodOrThePVC(t *testing.T) {
	c := plainCluster()
	m, marked := inheritedMember(c), inheritedPVC()
	m.Spec.DataDirectory = "default.etcd"
	resource.RecordMemberOnPVC(m, marked)
	own := member(c)
	for name, tt := range map[string]struct {
		pod  *corev1.Pod
		pvc  *corev1.PersistentVolumeClaim
		want string
	}{
		"a Pod of version 0.5":                     {inheritedPod(m), inheritedPVC(), "."},
		"a Pod of this operator":                   {resource.Pod(own, resource.PodIntent{}), resource.PVC(own), "data"},
		"the claim of a member of this operator":   {nil, resource.PVC(own), "data"},
		"a claim without owner or annotation":      {nil, &corev1.PersistentVolumeClaim{}, "data"},
		"a claim that MarkClaim has annotated":     {nil, marked, "default.etcd"},
		"the claim of a member of version 0.5":     {nil, inheritedPVC(), "."},
		"a Pod that names no data directory":       {&corev1.Pod{}, inheritedPVC(), "."},
		"without Pod and claim, as in version 0.5": {nil, nil, "."},
	} {
		if got := memberpod.DataDirOnVolume(tt.pod, tt.pvc); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
	own.Spec.PeerURL = ""
	if !identity.IsInherited(own) {
		t.Error("a member without a peer URL does not count as one that has to be taken over")
	}
}

// After "helm rollback", version 0.5 creates Pods with its own labels, and leaves the selector of the PodDisruptionBudget as it is.
// So the selector must match the voters of that version. It matches no learner, so the one learner here does not raise minAvailable.
func TestBudgetOfAnInheritedClusterSuitsVersion05(t *testing.T) {
	c := &v1alpha2.EtcdCluster{Name: "demo", UID: "u"}
	c.Status.TakeOver = &v1alpha2.TakeOverStatus{Phase: v1alpha2.TakeOverComplete}
	budget := resource.DisruptionBudget(c, 3, 3, 1)
	selector, err := metav1.LabelSelectorAsSelector(budget.Spec.Selector)
	if err != nil {
		t.Fatal(err)
	}
	voter := labels.Set{v1alpha2.LabelCluster: "demo", "app.kubernetes.io/component": "demo-abcde", v1alpha2.LabelRole: v1alpha2.RoleVoter}
	learner := labels.Set{v1alpha2.LabelCluster: "demo", v1alpha2.LabelRole: v1alpha2.RoleLearner}
	if !selector.Matches(voter) || selector.Matches(learner) || budget.Spec.MinAvailable.IntValue() != 2 {
		t.Errorf("the budget is %+v", budget.Spec)
	}
}
