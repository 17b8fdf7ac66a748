package v1alpha2

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// AnnotationTokenKeyLost on a member Pod means that it started with a JWT signing key that no longer exists.
const AnnotationTokenKeyLost = "etcd-operator.cozystack.io/token-key-lost" //nolint:gosec // a name

// SignedTokens configures JWT auth tokens. The operator creates the signing key, which all members share.
type SignedTokens struct {
	// Lifetime is how long a token is valid after it was issued. Using the token does not extend it. Default 24h.
	//
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+(s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('10s') && duration(self) <= duration('87600h')",message="auth.signedTokens.lifetime must be between 10s and 87600h"
	// +optional
	Lifetime *metav1.Duration `json:"lifetime,omitempty"`
	// KeyVersion numbers the key. Raise it to replace the key, which revokes all tokens. Default 0.
	//
	// +kubebuilder:validation:Minimum=0
	// +optional
	KeyVersion int32 `json:"keyVersion,omitempty"`
}

// MemberSignedTokens defines how a member signs tokens.
type MemberSignedTokens struct {
	SignedTokens `json:",inline"`
	// KeySecretName is the name of the Secret with the key.
	KeySecretName string `json:"keySecretName"`
}
