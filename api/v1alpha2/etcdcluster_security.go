package v1alpha2

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EtcdClusterTLS configures TLS separately for clients and for the connections between members.
//
// +kubebuilder:validation:XValidation:rule="!has(self.peer) || !has(self.plaintextPeers) || !self.plaintextPeers",message="tls.plaintextPeers excludes tls.peer: remove one of them"
type EtcdClusterTLS struct {
	// Client is TLS between clients and members. Unset means no TLS.
	// +optional
	Client *ClientTLS `json:"client,omitempty"`
	// Peer is TLS between members. Both sides always present certificates. Unset means auto for a new cluster that does not
	// join another one, and for members that have certificates already. Other members stay as they are.
	// +optional
	Peer *PeerTLS `json:"peer,omitempty"`
	// PlaintextPeers turns TLS between members off. Anyone who reaches port 2380 can then read and change the data.
	// +optional
	PlaintextPeers bool `json:"plaintextPeers,omitempty"`
}

// ClientTLS defines where the certificates for client connections come from. Set exactly one of serverSecretRef,
// certManager and auto.
//
// +kubebuilder:validation:XValidation:rule="[has(self.serverSecretRef), has(self.certManager), has(self.auto)].filter(x, x).size() == 1",message="tls.client needs exactly one source: serverSecretRef, certManager or auto"
// +kubebuilder:validation:XValidation:rule="!has(self.operatorClientSecretRef) || has(self.serverSecretRef)",message="tls.client.operatorClientSecretRef belongs to serverSecretRef: with certManager use operatorClientIssuerRef; with auto the operator issues its own certificate"
// +kubebuilder:validation:XValidation:rule="!has(self.additionalCASecretRef) || (has(self.operatorClientSecretRef) || self.?certManager.?operatorClientIssuerRef.hasValue() || has(self.auto) && self.auto.?clientAuthentication.orValue('Required') != 'None')",message="tls.client.additionalCASecretRef has no effect unless clients need certificates: set auto.clientAuthentication to Required, or name the operator's client certificate"
type ClientTLS struct {
	// ServerSecretRef names a Secret with tls.crt, tls.key and ca.crt, which all members use as their server certificate.
	// The certificate must cover <cluster>.<namespace>.svc and *.<cluster>.<namespace>.svc. A changed certificate is
	// checked, and applied without a restart.
	// +optional
	ServerSecretRef *corev1.LocalObjectReference `json:"serverSecretRef,omitempty"`
	// OperatorClientSecretRef names a Secret with tls.crt and tls.key: the client certificate of the operator. With it,
	// all clients need certificates (mTLS). With auth, its common name must be root.
	// +optional
	OperatorClientSecretRef *corev1.LocalObjectReference `json:"operatorClientSecretRef,omitempty"`
	// AdditionalCASecretRef names a Secret with further CAs whose client certificates members accept. Such a CA can issue a
	// certificate for any user, also for root. A change restarts the members, one at a time.
	// +optional
	AdditionalCASecretRef *CASecretReference `json:"additionalCASecretRef,omitempty"`
	// AcceptPlaintext also lets clients connect without TLS and without a certificate, on the same port. Use it while
	// clients move to or from TLS: set it together with tls.client, and again before you remove tls.client.
	// +optional
	AcceptPlaintext bool `json:"acceptPlaintext,omitempty"`
	// CertManager gets the certificates from cert-manager.
	// +optional
	CertManager *ClientCertManagerTLS `json:"certManager,omitempty"`
	// Auto lets the operator issue the certificates, from a CA for this cluster in the Secret <cluster>-ca.
	// +optional
	Auto *ClientAutoTLS `json:"auto,omitempty"`
}

// ClientAuthentication defines whether clients need a certificate.
//
// +kubebuilder:validation:Enum=Required;None
type ClientAuthentication string

const (
	// ClientAuthenticationRequired: clients without a certificate of a trusted CA are rejected.
	ClientAuthenticationRequired ClientAuthentication = "Required"
	// ClientAuthenticationNone: connections are encrypted, and clients need no certificate.
	ClientAuthenticationNone ClientAuthentication = "None"
)

// ClientAutoTLS lets the operator issue the certificates for client connections.
type ClientAutoTLS struct {
	// ClientAuthentication defines whether clients need a certificate: Required or None.
	//
	// +kubebuilder:default=Required
	// +optional
	ClientAuthentication ClientAuthentication `json:"clientAuthentication,omitempty"`

	// Applications in other namespaces that may request a client certificate with a Secret. Their certificates last seven days at most.
	// The NetworkPolicy of the cluster admits these namespaces. Removing an entry empties its Secrets.
	// +kubebuilder:validation:MaxItems=256
	// +listType=map
	// +listMapKey=namespace
	// +listMapKey=commonName
	// +optional
	Applications []Application `json:"applications,omitempty"`

	AutoCertificates `json:",inline"`
}

// Application is a client in another namespace.
type Application struct {
	// Namespace of its Secret. Everybody who can create and read Secrets there can get the certificate.
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`
	Namespace string `json:"namespace"`
	// CommonName of its certificate. With authentication, it must be the name of a user in auth.users.
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9]([A-Za-z0-9._:@/-]*[A-Za-z0-9])?$`
	// +kubebuilder:validation:XValidation:rule="self != 'root'",message="other namespaces get no certificate for root: declare a user with the role root"
	CommonName string `json:"commonName"`
}

// PeerAutoTLS lets the operator issue the certificates for connections between members.
type PeerAutoTLS struct {
	AutoCertificates `json:",inline"`
}

// AutoCertificates defines how long the certificates that the operator issues are valid.
//
// +kubebuilder:validation:XValidation:rule="!has(self.certificateDuration) || duration(self.certificateDuration) >= duration('1m')",message="certificateDuration must be at least 1m"
// +kubebuilder:validation:XValidation:rule="duration(has(self.caDuration) ? self.caDuration : '87600h') >= duration(has(self.certificateDuration) ? self.certificateDuration : '8760h') + duration(has(self.certificateDuration) ? self.certificateDuration : '8760h')",message="caDuration must be at least twice certificateDuration"
type AutoCertificates struct {
	// CertificateDuration is how long a certificate is valid. It is renewed after two thirds of that time. Default 8760h
	// (a year). A change applies from the next certificate on.
	//
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+(s|m|h))+$`
	// +optional
	CertificateDuration *metav1.Duration `json:"certificateDuration,omitempty"`
	// CADuration is how long a CA is valid. It is replaced after two thirds of that time. Default 87600h (ten years).
	//
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+(s|m|h))+$`
	// +optional
	CADuration *metav1.Duration `json:"caDuration,omitempty"`
}

// PeerTLS defines where the certificates for connections between members come from. Set exactly one of secretRef,
// certManager and auto.
//
// +kubebuilder:validation:XValidation:rule="[has(self.secretRef), has(self.certManager), has(self.auto)].filter(x, x).size() == 1",message="tls.peer needs exactly one source: secretRef, certManager or auto"
type PeerTLS struct {
	// SecretRef names a Secret with tls.crt, tls.key and ca.crt, which all members use. The certificate must cover
	// *.<cluster>.<namespace>.svc, and allow both server and client authentication.
	// +optional
	SecretRef *corev1.LocalObjectReference `json:"secretRef,omitempty"`
	// CertManager gets the certificates from cert-manager.
	// +optional
	CertManager *PeerCertManagerTLS `json:"certManager,omitempty"`
	// Auto lets the operator issue the certificates, from a CA for this cluster in the Secret <cluster>-peer-ca.
	// +optional
	Auto *PeerAutoTLS `json:"auto,omitempty"`
}

// TLSStatus is the state of the certificates, and the progress of their changes.
type TLSStatus struct {
	// Client is the state of TLS between clients and members.
	// +optional
	Client *PlaneTLSStatus `json:"client,omitempty"`
	// Peer is the state of TLS between members.
	// +optional
	Peer *PlaneTLSStatus `json:"peer,omitempty"`
}

// TLSStage defines how members accept connections of one kind, from clients or from each other.
type TLSStage string

// Stages of TLS, as PlaneTLSStatus.Stage describes them. Package internal/plan/trust decides when the stage changes.
const (
	TLSPlain    TLSStage = "Plain"
	TLSPrepared TLSStage = "Prepared"
	TLSSecured  TLSStage = "Secured"
	TLSMutual   TLSStage = "Mutual"

	// TLSSelfSigned and TLSLeavingSelfSigned only occur among members that were inherited from operator 0.5 or through etcd-migrate.
	TLSSelfSigned        TLSStage = "SelfSigned"
	TLSLeavingSelfSigned TLSStage = "LeavingSelfSigned"
)

// TLSPhase is the phase of a change of certificates.
type TLSPhase string

// PlaneTLSStatus is the state of TLS for client traffic or peer traffic.
type PlaneTLSStatus struct {
	// Stage defines how members accept connections. While it changes, members are restarted one at a time.
	//
	//   - Plain: without TLS.
	//   - Prepared (between members only): members have certificates for each other, and still accept connections without
	//     TLS.
	//   - Secured: with TLS.
	//   - Mutual (clients only): with TLS, and clients need certificates.
	//   - SelfSigned (between members only): with TLS, and with certificates that etcd creates by itself. Members encrypt
	//     their connections, but do not verify each other. Members inherited from another operator do so until spec.tls.peer is set.
	//   - LeavingSelfSigned (between members only): without TLS, while others may still have such certificates.
	// +optional
	Stage TLSStage `json:"stage,omitempty"`
	// Phase is the phase of a change of certificates.
	//
	//   - Settled: no change.
	//   - Renewing: certificates change, their CA does not.
	//   - Bundle, Leaves, Dropping: the CA is replaced. Members first trust both CAs, then get certificates of the new one,
	//     then stop trusting the old one.
	//   - Expired: all certificates of the members have expired.
	// +optional
	Phase TLSPhase `json:"phase,omitempty"`
	// Bundle is the hash of the trusted CAs that members are started with. The name of the ConfigMap with these CAs ends
	// with this hash.
	// +optional
	Bundle string `json:"bundle,omitempty"`
	// CAs are the trusted CAs in the bundle.
	//
	// +listType=map
	// +listMapKey=fingerprint
	// +optional
	CAs []TrustedCA `json:"cas,omitempty"`
	// AtOnce is true if the members have to be restarted although not all of them are healthy, because they do not accept
	// each other's certificates any more.
	// Internal: the operator's record, not an API.
	// +optional
	AtOnce bool `json:"atOnce,omitempty"`
	// NotAfter is when the first certificate of a member expires.
	// +optional
	NotAfter *metav1.Time `json:"notAfter,omitempty"`
	// RootsNotAfter is when the first CA expires that a certificate in use may need.
	// +optional
	RootsNotAfter *metav1.Time `json:"rootsNotAfter,omitempty"`
	// ExpiringCA describes the CA that expires at rootsNotAfter.
	// +optional
	ExpiringCA string `json:"expiringCA,omitempty"`
	// LeftoverCAs describes up to five expired or renewed CAs that no certificate needs. They can be removed.
	//
	// +listType=atomic
	// +optional
	LeftoverCAs []string `json:"leftoverCAs,omitempty"`
	// UnfitForNewMembers is true if a certificate names only the current members, so that a new member could not use it.
	// Internal: the operator's record, not an API.
	// +optional
	UnfitForNewMembers bool `json:"unfitForNewMembers,omitempty"`
	// Message describes the state.
	// +optional
	Message string `json:"message,omitempty"`
}

// TrustedCA is a CA that members and clients should trust.
type TrustedCA struct {
	// Fingerprint is the beginning of the SHA-256 digest of the CA's certificate.
	Fingerprint string `json:"fingerprint"`
	// Since is the time since which the CA has been published to clients without interruption. Members use certificates
	// of a new CA only after clients have had time to trust it.
	Since metav1.Time `json:"since"`
	// ClientsOnly is true if the CA is trusted only for client certificates. Clients do not trust servers of this CA.
	// +optional
	ClientsOnly bool `json:"clientsOnly,omitempty"`
}

// AuthSpec configures etcd's authentication, users and roles.
//
// +kubebuilder:validation:XValidation:rule="!(has(self.enabled) && self.enabled) || !has(self.rootCredentialsSecretRef) || has(self.rootCredentialsSecretRef.name) && self.rootCredentialsSecretRef.name.size() > 0",message="auth.enabled needs auth.rootCredentialsSecretRef to name a Secret with root's password"
type AuthSpec struct {
	// Enabled turns on etcd's authentication: in a new cluster from its first start, later once all members are healthy.
	// It needs tls.client.
	// +optional
	Enabled bool `json:"enabled,omitempty"`
	// RootCredentialsSecretRef names a Secret with root's password, by default under the key password. When it
	// changes, the operator changes it in etcd too, and never loses access meanwhile. The password must have 1 to 72
	// bytes. Unset means that root authenticates only with a certificate: tls.client must then require client certificates.
	// +optional
	RootCredentialsSecretRef *corev1.LocalObjectReference `json:"rootCredentialsSecretRef,omitempty"`
	// RootPasswordKey is rootCredentialsSecretRef.key in a manifest.
	RootPasswordKey string `json:"-"`
	// Users that the operator creates in etcd and keeps equal to this list, even while authentication is off. Users that
	// were created elsewhere are not changed. Users need tls.client.
	//
	// +kubebuilder:validation:MaxItems=64
	// +listType=map
	// +listMapKey=name
	// +optional
	Users []AuthUser `json:"users,omitempty"`
	// Roles that the operator creates and keeps as declared. Roles that were created elsewhere are not changed.
	//
	// +kubebuilder:validation:MaxItems=64
	// +listType=map
	// +listMapKey=name
	// +optional
	Roles []AuthRole `json:"roles,omitempty"`
	// SignedTokens uses JWTs, which stay valid when members restart or are replaced. Any change of a user or role then revokes all
	// tokens. Changing this field restarts the members.
	// +optional
	SignedTokens *SignedTokens `json:"signedTokens,omitempty"`
}

// AuthUser is a user of etcd.
type AuthUser struct {
	// Name of the user. If client certificates are required, a client whose certificate has this common name is this user,
	// and needs no password.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9]([A-Za-z0-9._:@/-]*[A-Za-z0-9])?$`
	// +kubebuilder:validation:XValidation:rule="self != 'root'",message="user root is the operator's: set its password in the Secret of auth.rootCredentialsSecretRef"
	Name string `json:"name"`
	// PasswordSecretRef names a Secret with the password of 1 to 72 bytes, by default under the key password. When it
	// changes, the operator changes it in etcd too. Unset means that the user authenticates only with a certificate.
	//
	// +kubebuilder:validation:XValidation:rule="has(self.name) && self.name.size() > 0",message="passwordSecretRef needs the name of a Secret with the key password"
	// +optional
	PasswordSecretRef corev1.LocalObjectReference `json:"passwordSecretRef"`
	// PasswordKey is passwordSecretRef.key in a manifest.
	PasswordKey string `json:"-"`
	// Roles of the user: roles that are declared here, or that were created elsewhere. The role root has all permissions.
	//
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=64
	// +listType=set
	// +optional
	Roles []string `json:"roles,omitempty"`
}

// AnnotationGeneratePassword with the value "true" on the Secret of a password makes the operator write a random one, if it has none.
const AnnotationGeneratePassword = "etcd-operator.cozystack.io/generate-password" //nolint:gosec // a name, not a password

// AuthRole is a role of etcd.
type AuthRole struct {
	// Name of the role.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9]([A-Za-z0-9._:@/-]*[A-Za-z0-9])?$`
	// +kubebuilder:validation:XValidation:rule="self != 'root'",message="role root is etcd's own, with all permissions: declare another role"
	Name string `json:"name"`
	// Permissions of the role. If two permissions cover the same keys, both apply.
	//
	// +kubebuilder:validation:MaxItems=32
	// +listType=atomic
	// +optional
	Permissions []AuthPermission `json:"permissions,omitempty"`
}

// AuthAccess is the kind of access that a permission allows.
//
// +kubebuilder:validation:Enum=Read;Write;ReadWrite
type AuthAccess string

const (
	// AuthRead allows reading and watching.
	AuthRead AuthAccess = "Read"
	// AuthWrite allows writing and deleting.
	AuthWrite AuthAccess = "Write"
	// AuthReadWrite allows both.
	AuthReadWrite AuthAccess = "ReadWrite"
)

// AuthPermission allows access to one key, or to all keys with a prefix.
//
// +kubebuilder:validation:XValidation:rule="has(self.key) != has(self.prefix)",message="a permission needs exactly one of key and prefix; the empty prefix means all keys"
type AuthPermission struct {
	// Key is the single key that the permission is for.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	// +optional
	Key *string `json:"key,omitempty"`
	// Prefix allows access to all keys that begin with it. The empty prefix means all keys.
	//
	// +kubebuilder:validation:MaxLength=512
	// +optional
	Prefix *string `json:"prefix,omitempty"`
	// Access is Read, Write or ReadWrite.
	Access AuthAccess `json:"access"`
}

// AuthStatus is what the operator has recorded about authentication. Passwords are in the Secret
// <cluster>-operator-root.
type AuthStatus struct {
	// KeptOn is true if the operator has enabled authentication and keeps it on. It is false if authentication is off, or
	// was enabled elsewhere.
	// +optional
	KeptOn bool `json:"keptOn,omitempty"`
	// Users that the operator created, other than root. It never changes other users.
	// Internal: the operator's record, not an API.
	//
	// +listType=map
	// +listMapKey=name
	// +optional
	Users []AuthUserRecord `json:"users,omitempty"`
	// Roles that the operator created. It never changes other roles.
	// Internal: the operator's record, not an API.
	//
	// +listType=set
	// +optional
	Roles []string `json:"roles,omitempty"`
	// Adopted matters for a cluster that was restored from a snapshot, whose data may already have users and roles of
	// spec.auth. It is true once the operator has recorded those as its own. After that, it changes only recorded ones.
	// Internal: the operator's record, not an API.
	// +optional
	Adopted bool `json:"adopted,omitempty"`
	// Held lists the users, roles and passwords for which a promoted standby keeps the primary's state although spec.auth differs. Each
	// value identifies what spec.auth declared for the entry at the promotion. Once that changes, spec.auth applies to the entry.
	// Internal: the operator's record, not an API.
	// +optional
	Held map[string]string `json:"held,omitempty"`
}

// AuthHistory names the users and roles that the operator manages or has removed.
type AuthHistory struct {
	// ClusterID is the etcd cluster that was last checked for removed users and roles.
	// +optional
	ClusterID string `json:"clusterID,omitempty"`
	// Users that the operator manages or has removed.
	// +listType=atomic
	// +optional
	Users []string `json:"users,omitempty"`
	// Roles that the operator manages or has removed.
	// +listType=atomic
	// +optional
	Roles []string `json:"roles,omitempty"`
}

// AuthUserRecord is a user that the operator created.
type AuthUserRecord struct {
	// Name of the user.
	Name string `json:"name"`
	// PasswordDigest shows whether the password still matches the user's Secret. It is a keyed digest: without the Secret
	// <cluster>-operator-root, it reveals nothing else. It is empty while the password is being set.
	// +optional
	PasswordDigest string `json:"passwordDigest,omitempty"`
}
