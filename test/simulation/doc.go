// Package simulation runs the operator's controllers against an API server and an etcd in memory, together called a world. Each scenario
// runs without a fault first. Then it runs again and again, each time with a crash, a conflict or a lost answer at another write. A seed
// decides in which order controllers, kubelets and clients run, and how far the cache lags behind.
//
// The part before the fault runs only once: the world is forked a few writes before the fault. SIMULATION_SEED chooses another order, and
// SIMULATION_FULL=1 runs every kind of fault at each write.
//
// TestRandomHistories draws clusters from test/features, and lets random events happen to them. test/README.md says how to run more.
package simulation
