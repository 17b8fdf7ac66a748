package resource

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// AsksForNoClientCertificate reports whether etcd in this Pod accepts clients without verifying a certificate.
func AsksForNoClientCertificate(pod *corev1.Pod) bool {
	return flagOf(pod, listenForClientsFlag) != "" && flagOf(pod, "--trusted-ca-file=") == ""
}

// AcceptsAnyPeer reports whether etcd in this Pod accepts unauthenticated peer connections.
func AcceptsAnyPeer(pod *corev1.Pod) bool {
	return strings.HasPrefix(flagOf(pod, listenPeersFlag), "http:") || IsSelfSigned(pod)
}
