// Package upload sends a snapshot from a user's machine to the first member of a new cluster, through the API
// server. Package agent receives it there.
package upload
