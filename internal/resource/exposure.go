package resource

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// AsksForNoClientCertificate reports whether the etcd of a Pod listens for clients without a CA to check their certificates.
func AsksForNoClientCertificate(pod *corev1.Pod) bool {
	return flagOf(pod, listenForClientsFlag) != "" && flagOf(pod, "--trusted-ca-file=") == ""
}

// AcceptsAnyPeer reports whether the etcd of a Pod takes connections of members without checking who they are.
func AcceptsAnyPeer(pod *corev1.Pod) bool {
	return strings.HasPrefix(flagOf(pod, listenPeersFlag), "http:") || IsSelfSigned(pod)
}
