package doctor

func autoscalerWithoutEffect(s *Subject) string {
	if a := s.Autoscaler; a.Name != "" && !a.Off && !s.Cluster.Spec.VerticalAutoscaling {
		return "the VerticalPodAutoscaler " + a.Name + " changes no member, because spec.verticalAutoscaling is not set"
	}
	return ""
}

// notAutoscaled reads the status, because the operator may lack a permission that the user has.
func notAutoscaled(s *Subject) string {
	switch a := s.Cluster.Status.Autoscaling; {
	case a == nil, !s.Cluster.Spec.VerticalAutoscaling:
		return ""
	case a.Failure != "":
		return "the last recommendation was withdrawn: " + a.Failure
	case a.Autoscaler == "", len(s.Autoscaler.Ignored) > 0:
		return a.Message
	}
	return ""
}
