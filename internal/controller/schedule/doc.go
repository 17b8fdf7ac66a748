// Package schedule creates EtcdSnapshots when they are due, deletes those that the retention of a schedule does not keep, and
// requests verifications. The snapshot controller does the rest: the two controllers communicate only through EtcdSnapshots.
// This package also runs the archiver Pods of continuous backups. Package plan/backup decides when to do what.
package schedule
