package manager

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestLargeObjectsAreNotKeptInMemory(t *testing.T) {
	for size, kept := range map[int]bool{1000: true, maxCachedData + 1: false} {
		secret := &corev1.Secret{Data: map[string][]byte{"a": make([]byte, size)}}
		configMap := &corev1.ConfigMap{
			Data: map[string]string{"a": string(make([]byte, size/2))}, BinaryData: map[string][]byte{"b": make([]byte, size/2+1)},
		}
		dropLargeData(secret)
		dropLargeData(configMap)
		if (secret.Data != nil) != kept || (configMap.Data != nil || configMap.BinaryData != nil) != kept {
			t.Errorf("%d bytes: the Secret has %d values, the ConfigMap %d", size, len(secret.Data), len(configMap.Data)+len(configMap.BinaryData))
		}
	}
}

func TestCachedNodesKeepTheirOperatingSystem(t *testing.T) {
	cached, err := trimNode(&corev1.Node{Status: corev1.NodeStatus{NodeInfo: corev1.NodeSystemInfo{OSImage: "Ubuntu"}}})
	if err != nil || cached.(*corev1.Node).Status.NodeInfo.OSImage != "Ubuntu" {
		t.Errorf("got %v, %v", cached, err)
	}
}
