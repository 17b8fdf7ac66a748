package doctor

import "github.com/cozystack/etcd-operator/internal/memberpod"

func noEtcdutl(s *Subject) string {
	if members := s.membersWhosePod(memberpod.LacksEtcdutl); members != "" {
		return "etcdutl is missing in the image of " + members
	}
	return ""
}
