package v1alpha2

// RootLogin says how etcd's user root authenticates.
//
// +kubebuilder:validation:Enum=Password;Certificate
type RootLogin string

const (
	// RootWithPassword: root has the password in the Secret <cluster>-operator-root.
	RootWithPassword RootLogin = "Password"
	// RootWithCertificate: root has no known password, so it needs a certificate with its name.
	RootWithCertificate RootLogin = "Certificate"
)
