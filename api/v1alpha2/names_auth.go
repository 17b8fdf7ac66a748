package v1alpha2

// ConditionAuthReady is True when authentication, users and roles match the spec. It is absent if the spec declares none of them. Its
// reason is AuthRequiredNotConfigured if etcd requires credentials that the operator lacks.
const ConditionAuthReady = "AuthReady"
