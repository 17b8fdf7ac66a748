// Package memberdata reads and copies the data directory of a stopped member: its write-ahead log (WAL) and its database.
package memberdata
