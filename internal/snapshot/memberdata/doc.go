// Package memberdata reads and copies the data directory of a member: its write-ahead log (WAL) and its database.
package memberdata
