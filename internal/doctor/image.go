package doctor

import "github.com/cozystack/etcd-operator/internal/resource"

func noEtcdutl(s *Subject) string {
	if members := s.membersWhosePod(resource.LacksEtcdutl); members != "" {
		return "etcdutl is missing in the image of " + members
	}
	return ""
}
