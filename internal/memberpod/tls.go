package memberpod

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// SelfSignedFlag lets etcd create its own certificate for other members, and accept any certificate of theirs.
const SelfSignedFlag = "--peer-auto-tls"

// IsSelfSigned reports whether etcd in this Pod was started with SelfSignedFlag.
func IsSelfSigned(pod *corev1.Pod) bool {
	return pod != nil && slices.Contains(etcdCommand(pod), SelfSignedFlag)
}

// RequiresTLSFromPeers reports whether etcd in this Pod accepts only TLS connections from other members.
func RequiresTLSFromPeers(pod *corev1.Pod) bool {
	return pod != nil && strings.HasPrefix(flagOf(pod, ListenPeersFlag), "https:")
}

// AcceptsPlainClients reports whether etcd in this Pod accepts connections without TLS from clients.
func AcceptsPlainClients(pod *corev1.Pod) bool {
	return pod != nil && strings.Contains(flagOf(pod, ListenForClientsFlag), "http:")
}

// AsksForNoClientCertificate reports whether etcd in this Pod accepts clients without verifying a certificate.
func AsksForNoClientCertificate(pod *corev1.Pod) bool {
	return flagOf(pod, ListenForClientsFlag) != "" && flagOf(pod, "--trusted-ca-file=") == ""
}

// AdmitsWithoutCertificate reports whether a client without a certificate can connect to etcd in this Pod, with or without TLS.
func AdmitsWithoutCertificate(pod *corev1.Pod) bool {
	return pod != nil && (AcceptsPlainClients(pod) || AsksForNoClientCertificate(pod))
}

// AcceptsAnyPeer reports whether etcd in this Pod accepts unauthenticated peer connections.
func AcceptsAnyPeer(pod *corev1.Pod) bool {
	return strings.HasPrefix(flagOf(pod, ListenPeersFlag), "http:") || IsSelfSigned(pod)
}

// PodTrust returns how a member's Pod was started on a plane, with the same results as MemberTrust.
func PodTrust(pod *corev1.Pod, cluster string, p identity.Plane) (hash string, secured bool) {
	if pod == nil {
		return "", false
	}
	if IsInheritedPod(pod) {
		return inheritedTrust(pod, p)
	}
	volume := VolumeClients
	if p == identity.PeerPlane {
		volume = VolumePeers
	}
	for _, v := range pod.Spec.Volumes {
		if v.Name != volume || v.Projected == nil {
			continue
		}
		secured = true
		for _, source := range v.Projected.Sources {
			if source.ConfigMap != nil {
				hash = strings.TrimPrefix(source.ConfigMap.Name, identity.TrustName(cluster, p, ""))
			}
		}
	}
	return hash, secured
}

// inheritedTrust returns whether an inherited Pod uses TLS for clients or for peers, and the hash of the CA bundle that it trusts.
func inheritedTrust(pod *corev1.Pod, p identity.Plane) (hash string, secured bool) {
	if flagOf(pod, certificateFlags[p]) == "" {
		return "", false
	}
	return pod.Annotations[trustAnnotations[p]], true
}

// certificateFlags are the flags of etcd that name its certificates.
var certificateFlags = map[identity.Plane]string{identity.ClientPlane: "--cert-file=", identity.PeerPlane: "--peer-cert-file="}

// trustAnnotations are the annotations with the hashes of the CA bundles that an inherited Pod was started with.
var trustAnnotations = map[identity.Plane]string{
	identity.ClientPlane: v1alpha2.AnnotationClientTrust, identity.PeerPlane: v1alpha2.AnnotationPeerTrust,
}

// RecordTrust annotates an inherited Pod with the hashes of the CA bundles that it was started with. It takes them from m, so it does
// nothing once a restart of m was requested: m may then name other bundles.
func RecordTrust(m *v1alpha2.EtcdMember, pod metav1.Object) {
	if m.Spec.Start > 0 {
		return
	}
	for plane, annotation := range trustAnnotations {
		if hash, _ := intent.MemberTrust(m, plane); hash != "" {
			pod.SetAnnotations(identity.MergeMaps(pod.GetAnnotations(), map[string]string{annotation: hash}))
		}
	}
}
