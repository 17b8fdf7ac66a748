// Package network reconciles the NetworkPolicies of a cluster with spec.networkPolicy, and reports them in the condition
// NetworkPolicyReady.
package network
