package v1alpha2

// ConditionAuthReady is True when authentication, users and roles match the spec. It is absent if the spec declares
// none of them. Further reasons come from the plan (Decision in internal/plan/auth), and ReasonAuthRequired applies when
// etcd requires credentials that are not configured.
const ConditionAuthReady = "AuthReady"

// Reasons of the condition AuthReady, in addition to the reasons of steps in progress.
const (
	// ReasonRootRefused: authentication is on, and etcd accepts none of the known passwords for root.
	ReasonRootRefused = "RootRefused"
	// ReasonRootWithoutPassword: the spec names a password for root, but root was created without one, and etcd never adds one.
	ReasonRootWithoutPassword = "RootWithoutPassword"
	// ReasonSecretRefused: Kubernetes refuses to create or update the Secret <cluster>-operator-root, for example because of a quota.
	ReasonSecretRefused = "SecretRefused"
	// ReasonAuthConflict: a user or role of spec.auth already exists in etcd, and was not created by the operator.
	ReasonAuthConflict = "AuthConflict"
	// ReasonCredentialsMissing: a Secret in the spec does not exist, or has no password that etcd accepts.
	ReasonCredentialsMissing = "CredentialsMissing"
	// ReasonAwaitingTLS: a member accepts client connections without TLS. The operator sends no passwords until this ends.
	ReasonAwaitingTLS = "AwaitingTLS"
	// ReasonAwaitingWholeCluster: members are missing or not healthy.
	ReasonAwaitingWholeCluster = "AwaitingWholeCluster"
)
