// Package backuplife plays random histories of a continuous backup, in virtual time.
//
// The controllers of schedules, the archiver, the pruner and the reader are the real ones, with their default intervals. Kubernetes,
// etcd, the store and the Jobs of snapshots are models. After each event, checks_test.go restores what the status promises.
//
//	LIFE_SEED=100 LIVES=50 go test ./test/backuplife -run RandomLives
package backuplife
