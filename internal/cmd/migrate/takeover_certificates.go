package migrate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/pki"
)

// checkTrustedCAs finds trusted CAs that are missing from ca.crt in the Secret of the members' certificate. The source operator has
// separate Secrets for CAs, but this operator reads that ca.crt.
func (api apiClient) checkTrustedCAs(ctx context.Context, s *Source) error {
	const clientCAField = "clientTrustedCASecret"
	for _, pair := range [][2]string{
		{"serverSecret", clientCAField}, {"serverSecret", "serverTrustedCASecret"}, {"peerSecret", "peerTrustedCASecret"},
	} {
		certificate, caField := pair[0], pair[1]
		if s.secretName(certificate) == "" || s.secretName(caField) == "" {
			continue
		}
		var used, trusted corev1.Secret
		if err := errors.Join(api.get(ctx, s.namespace(), s.secretName(certificate), &used),
			api.get(ctx, s.namespace(), s.secretName(caField), &trusted)); err != nil {
			return err
		}
		switch {
		case bytes.Contains(used.Data[pki.BundleEntry], bytes.TrimSpace(trusted.Data[pki.BundleEntry])):
		case caField == clientCAField:
			s.ClientCA = trusted.Name
		default:
			s.conflicts = append(s.conflicts, fmt.Sprintf("members trust the CA in Secret %s, but the operator uses only ca.crt in Secret %s: "+
				"append the CA to that ca.crt, or let the issuer of that Secret publish it", trusted.Name, used.Name))
		}
	}
	return nil
}

// checkCoverage warns of certificates whose SANs list each Pod instead of a wildcard, because new members get new names.
func (api apiClient) checkCoverage(ctx context.Context, s *Source) error {
	service := s.StatefulSet.Spec.ServiceName + "." + s.namespace() + ".svc"
	for _, name := range slices.Compact([]string{s.secretName("serverSecret"), s.secretName("peerSecret")}) {
		if name == "" {
			continue
		}
		var secret corev1.Secret
		if err := api.get(ctx, s.namespace(), name, &secret); err != nil {
			return err
		}
		if m, _ := pki.Parse(secret.Data); len(m.Chain) > 0 && m.Leaf().VerifyHostname("new-member."+service) != nil {
			s.warnings = append(s.warnings, fmt.Sprintf("the operator CANNOT REPLACE A LOST MEMBER until the certificate in Secret %s "+
				"covers %s and *.%[2]s: issue it again with these names", name, service))
		}
	}
	return nil
}
