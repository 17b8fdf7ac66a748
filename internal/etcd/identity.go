package etcd

import (
	"crypto/sha1" //nolint:gosec // etcd computes its IDs with it; it protects nothing
	"encoding/binary"
	"slices"
	"strings"
)

// InitialMemberID returns the ID that etcd gives to an initial member (api/membership, computeMemberID). token is the value of
// --initial-cluster-token. It is unique for each cluster, so no member of another cluster has this ID.
func InitialMemberID(token string, peerURLs ...string) uint64 {
	sum := sha1.Sum([]byte(strings.Join(slices.Sorted(slices.Values(peerURLs)), "") + token)) //nolint:gosec // see the import
	return binary.BigEndian.Uint64(sum[:8])
}
