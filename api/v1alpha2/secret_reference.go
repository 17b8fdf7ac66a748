package v1alpha2

import (
	"encoding/json"

	corev1 "k8s.io/api/core/v1"
)

// CASecretReference names CA certificates (PEM) in a Secret of the same namespace.
type CASecretReference struct {
	// Name of the Secret.
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$`
	Name string `json:"name"`
	// Key in the Secret. Default ca.crt.
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[-._a-zA-Z0-9]+$`
	// +optional
	Key string `json:"key,omitempty"`
}

// keyedReference is a reference to one value of a Secret, as a manifest has it. Go programs use LocalObjectReference for it, which has
// no key, so the methods below keep the key in a field beside the reference. The command crd-compat adds it to the CRDs.
//
// +kubebuilder:object:generate=false
type keyedReference struct {
	Name string `json:"name,omitempty"`
	Key  string `json:"key,omitempty"`
}

func withKey(ref *corev1.LocalObjectReference, key string) *keyedReference {
	if ref == nil {
		return nil
	}
	return &keyedReference{Name: ref.Name, Key: key}
}

func (r *keyedReference) split() (ref *corev1.LocalObjectReference, key string) {
	if r == nil {
		return nil, ""
	}
	return &corev1.LocalObjectReference{Name: r.Name}, r.Key
}

// MarshalJSON implements json.Marshaler. It writes RootPasswordKey as rootCredentialsSecretRef.key.
func (s AuthSpec) MarshalJSON() ([]byte, error) {
	type fields AuthSpec // has no methods
	return json.Marshal(struct {
		fields `json:",inline"`
		Ref    *keyedReference `json:"rootCredentialsSecretRef,omitempty"`
	}{fields(s), withKey(s.RootCredentialsSecretRef, s.RootPasswordKey)})
}

// UnmarshalJSON implements json.Unmarshaler. It reads rootCredentialsSecretRef.key into RootPasswordKey.
func (s *AuthSpec) UnmarshalJSON(data []byte) error {
	type fields AuthSpec // has no methods
	var read struct {
		fields `json:",inline"`
		Ref    *keyedReference `json:"rootCredentialsSecretRef"`
	}
	err := json.Unmarshal(data, &read)
	*s = AuthSpec(read.fields)
	s.RootCredentialsSecretRef, s.RootPasswordKey = read.Ref.split()
	return err
}

// MarshalJSON implements json.Marshaler. It writes CAKey as caSecretRef.key.
func (l S3Location) MarshalJSON() ([]byte, error) {
	type fields S3Location // has no methods
	return json.Marshal(struct {
		fields `json:",inline"`
		Ref    *keyedReference `json:"caSecretRef,omitempty"`
	}{fields(l), withKey(l.CASecretRef, l.CAKey)})
}

// UnmarshalJSON implements json.Unmarshaler. It reads caSecretRef.key into CAKey.
func (l *S3Location) UnmarshalJSON(data []byte) error {
	type fields S3Location // has no methods
	var read struct {
		fields `json:",inline"`
		Ref    *keyedReference `json:"caSecretRef"`
	}
	err := json.Unmarshal(data, &read)
	*l = S3Location(read.fields)
	l.CASecretRef, l.CAKey = read.Ref.split()
	return err
}

// MarshalJSON implements json.Marshaler. It writes PasswordKey as passwordSecretRef.key.
func (u AuthUser) MarshalJSON() ([]byte, error) {
	type fields AuthUser // has no methods
	return json.Marshal(struct {
		fields `json:",inline"`
		Ref    keyedReference `json:"passwordSecretRef,omitzero"`
	}{fields(u), keyedReference{Name: u.PasswordSecretRef.Name, Key: u.PasswordKey}})
}

// UnmarshalJSON implements json.Unmarshaler. It reads passwordSecretRef.key into PasswordKey.
func (u *AuthUser) UnmarshalJSON(data []byte) error {
	type fields AuthUser // has no methods
	var read struct {
		fields `json:",inline"`
		Ref    keyedReference `json:"passwordSecretRef"`
	}
	err := json.Unmarshal(data, &read)
	*u = AuthUser(read.fields)
	u.PasswordSecretRef.Name = read.Ref.Name
	u.PasswordKey = read.Ref.Key
	return err
}
