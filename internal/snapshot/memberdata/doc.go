// Package memberdata reads and copies the data directory of a member that does not run: its write-ahead log and its database.
package memberdata
