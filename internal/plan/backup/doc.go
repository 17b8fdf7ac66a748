// Package backup decides how a snapshot is saved, verified and deleted (NextSnapshot), when a schedule takes one (NextSchedule), and which
// ones it keeps (Retention). NextArchive manages the Pods of a continuous backup. Like package plan, it is pure.
package backup
