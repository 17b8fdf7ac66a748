package manager

import (
	"fmt"
	"net"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/consent"
)

func checkJoinRules(texts []string) error {
	if _, err := consent.Parse(texts); err != nil {
		return fmt.Errorf("--join-allow: %w", err)
	}
	return nil
}

func newGate(pods client.Reader, o Options) *consent.Gate {
	rules, _ := consent.Parse(o.JoinAllow) // Validate reports invalid rules; here they would allow nothing
	return &consent.Gate{Rules: rules, Pods: pods, Resolver: net.DefaultResolver}
}
