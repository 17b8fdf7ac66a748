package certificate

import (
	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// The names in AnnotationAddedSettings.
const (
	settingDuration    = "duration"
	settingRenewBefore = "renewBefore"
	settingPrivateKey  = "privateKey"
)

func defaultPrivateKey() *cmv1.CertificatePrivateKey {
	return &cmv1.CertificatePrivateKey{Algorithm: cmv1.ECDSAKeyAlgorithm, Size: 256, RotationPolicy: cmv1.RotationPolicyAlways}
}

// resetSettings restores the defaults of the fields that were copied from the cluster's spec. Fields that users set directly stay.
func resetSettings(c *cmv1.Certificate) {
	for _, name := range identity.AddedKeys(c, v1alpha2.AnnotationAddedSettings) {
		switch name {
		case settingDuration:
			c.Spec.Duration = nil
		case settingRenewBefore:
			c.Spec.RenewBefore = nil
		case settingPrivateKey:
			c.Spec.PrivateKey = defaultPrivateKey()
		}
	}
}

// applySettings sets the fields that users have set in the spec of the cluster, and returns their names.
func applySettings(from v1alpha2.CertManagerCertificates, to *cmv1.CertificateSpec) (names []string) {
	if from.Duration != nil {
		to.Duration = from.Duration
		names = append(names, settingDuration)
	}
	if from.RenewBefore != nil {
		to.RenewBefore = from.RenewBefore
		to.RenewBeforePercentage = nil // cert-manager accepts only one of them
		names = append(names, settingRenewBefore)
	}
	if key := from.PrivateKey; key != nil {
		to.PrivateKey = &cmv1.CertificatePrivateKey{
			Algorithm: cmv1.PrivateKeyAlgorithm(key.Algorithm), Size: int(key.Size),
			RotationPolicy: cmv1.RotationPolicyAlways, // with Never, cert-manager would not create a key of another kind
		}
		names = append(names, settingPrivateKey)
	}
	return names
}
