package v1alpha2

// ConditionTLSReady is True when every member uses the right certificate and trusts the right CAs. It is absent if the
// spec requests no TLS.
const ConditionTLSReady = "TLSReady"

// AnnotationFormerClientCAs on an EtcdCluster defines whether members still trust former client CAs: those that the source of certificates
// does not have any more. By default, members accept their clients until the CAs expire. With the value "Drop", they reject them
// immediately.
const (
	AnnotationFormerClientCAs = "etcd-operator.cozystack.io/former-client-cas"
	FormerClientCAsDrop       = "Drop"
)

// Label and annotations of a Secret that requests a client certificate for an application. Anyone who can create
// Secrets in the namespace can request one.
const (
	// LabelClientCertificateOf on a Secret requests a client certificate of the named cluster. The operator writes
	// tls.crt, tls.key and ca.crt into the Secret, and renews them as long as the label exists.
	LabelClientCertificateOf = "etcd-operator.cozystack.io/client-certificate-of"
	// LabelClusterNamespace on such a Secret names the namespace of the cluster, if that is another one. The cluster must list the
	// Secret's namespace and common name in tls.client.auto.applications.
	LabelClusterNamespace = "etcd-operator.cozystack.io/cluster-namespace"
	// AnnotationCommonName is the common name of the requested certificate. With authentication, it is the name of the
	// user. Default: the name of the Secret. An empty value requests a certificate without a common name, for etcd's HTTP API.
	AnnotationCommonName = "etcd-operator.cozystack.io/common-name"
	// AnnotationCertificateRefused is the reason why the operator issues no certificate into such a Secret.
	AnnotationCertificateRefused = "etcd-operator.cozystack.io/certificate-refused"
)

// Annotations of the Secrets with the certificates of members and of the operator itself.
const (
	// AnnotationCertificate is the serial number of the certificate in the Secret, in hexadecimal.
	AnnotationCertificate = "etcd-operator.cozystack.io/certificate"
	// AnnotationCertificateShown identifies the certificate that the member was last seen to use.
	AnnotationCertificateShown = "etcd-operator.cozystack.io/certificate-shown"
	// AnnotationCertificateSince is the time since which the Secret has held certificates of the same CAs, in RFC 3339.
	AnnotationCertificateSince = "etcd-operator.cozystack.io/certificate-since"
)
