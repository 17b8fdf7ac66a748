// Package network keeps the NetworkPolicies of a cluster as spec.networkPolicy asks, and reports them in the condition
// NetworkPolicyReady.
package network
