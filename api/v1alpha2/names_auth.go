package v1alpha2

// ConditionAuthReady is True when authentication, users and roles match the spec. It is absent if the spec declares
// none of them. ReasonAuthRequired applies when etcd requires credentials that are not configured.
const ConditionAuthReady = "AuthReady"
