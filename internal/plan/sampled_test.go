//go:build !exhaustive

package plan

// disturbOneIn keeps the simulations short: they disturb only one in this many states, for example by stopping a member. With the build tag
// exhaustive, they disturb all.
const disturbOneIn = 8
