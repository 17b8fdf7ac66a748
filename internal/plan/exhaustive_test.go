//go:build exhaustive

package plan

// disturbOneIn is 1 with the build tag exhaustive: the simulations disturb every state that they visit, for example by stopping a member.
// sampled_test.go has the default.
const disturbOneIn = 1
