package doctor

import "github.com/cozystack/etcd-operator/api/v1alpha2"

// dataUnclear finds a comparison of the members' data that has failed or expired.
func dataUnclear(s *Subject) string {
	if check := s.Cluster.Status.Consistency; check != nil && check.Verdict == v1alpha2.ConsistencyUnclear {
		return check.Message
	}
	return ""
}
