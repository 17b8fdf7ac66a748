package manager

import "testing"

func TestOperatorPeerNeedsANamespaceAndLabels(t *testing.T) {
	peer, err := operatorPeer("system:example.org/name=operator,release=blue")
	if err != nil || peer.Namespace != "system" || len(peer.PodLabels) != 2 || peer.PodLabels["example.org/name"] != "operator" {
		t.Errorf("got %+v, %v", peer, err)
	}
	for _, text := range []string{"true", "system:", ":a=b", "a=b", "*:a=b", "system:a", "system:a!=b"} {
		if _, err := operatorPeer(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
