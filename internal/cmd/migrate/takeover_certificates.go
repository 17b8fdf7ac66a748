package migrate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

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
		case hasAllCAs(used.Data[pki.BundleEntry], trusted.Data[pki.BundleEntry]):
		default:
			s.conflicts = append(s.conflicts, fmt.Sprintf("members trust the CA in Secret %s, but the operator uses only ca.crt in Secret %s: "+
				"append the CA to that ca.crt, or let the issuer of that Secret publish it", trusted.Name, used.Name))
		}
	}
	return nil
}

// hasAllCAs reports whether etcd finds all CAs of another file in a bundle, whatever their order and line breaks.
func hasAllCAs(bundle, other []byte) bool {
	has, _ := pki.ParseBundle(pki.PlainBundle(bundle))
	wanted, err := pki.ParseBundle(other)
	return err == nil && wanted.Without(has.Fingerprints()).Len() == 0
}

// checkForms reports the unreadable parts of a Secret of the members. The operator converts no Secret that a Pod mounts.
func (s *Source) checkForms(secret *corev1.Secret) {
	name := secret.Name
	m, err := pki.Parse(secret.Data)
	if err != nil {
		m.Warnings = append(m.Warnings, strings.Split(err.Error(), "\n")...)
	}
	for _, warning := range m.Warnings {
		s.warnings = append(s.warnings, "Secret "+name+": "+warning)
	}
	if m.Bundle.Len() > 0 && len(pki.PlainBundle(secret.Data[pki.BundleEntry])) == 0 {
		s.conflicts = append(s.conflicts, fmt.Sprintf("etcd cannot read ca.crt in Secret %s: convert it to %s", name, pki.PlainForm))
	}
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
		s.checkForms(&secret)
		if m, _ := pki.Parse(secret.Data); len(m.Chain) > 0 && m.Leaf().VerifyHostname("new-member."+service) != nil {
			s.warnings = append(s.warnings, fmt.Sprintf("the operator CANNOT REPLACE A LOST MEMBER until the certificate in Secret %s "+
				"covers %s and *.%[2]s: issue it again with these names", name, service))
		}
	}
	return nil
}
