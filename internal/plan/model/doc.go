// Package model is the vocabulary of the planner: the observed Cluster and its Members, the Steps with their Effects, and the Decision.
//
// It says what is the case, such as IsHealthyVoter. It has no rule and no invariant. A function that only one higher layer needs belongs
// to that layer.
//
// It is the lowest layer, and imports no other one.
package model
