// Package network reconciles the NetworkPolicies of a cluster: those of spec.networkPolicy, or the default one. It reports them in the
// condition NetworkPolicyReady.
package network
