package doctor

import "github.com/cozystack/etcd-operator/internal/observe"

func invisibleInPassword(s *Subject) string { return observe.PasswordRemarks(s.Cluster) }
