// Package manager runs the operator's process: it sets up the flags, controllers, leader election, probes and metrics.
package manager
