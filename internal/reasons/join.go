package reasons

var joins = []Reason{
	{Joining, "The operator records the external cluster, or prepares for its members to stop.", ""},
	{JoinNotAllowed, "An endpoint or a peer URL does not resolve to a Pod in the namespace of the cluster.",
		"Use Pod DNS names, or ask an administrator to set the chart value `join.allow`."},
	{JoinRejected, "An endpoint rejects the operator's password or certificate, or belongs to another etcd cluster.",
		"Correct what the message names."},
	{JoinUnsafe, "Continuing could cause an outage of the external cluster, or lock its clients out.", "Do what the message says."},
	{OutsideUnreachable, "The operator cannot reach any external member.",
		"Check that the external cluster has a quorum, and that its NetworkPolicies admit the operator."},
	{OutsideMemberDown, "An external member is unhealthy.", "Repair it, or remove it with `etcdctl member remove`."},
	{Learning, "Stage `Learn` is reached: a learner replicates the data. The quorum is unchanged.", "Continue with `etcd-migrate join --finish`."},
	{Voting, "The stage `Vote` is reached. Losing either the old or the new members can now cause quorum loss.",
		"Continue soon, with `etcd-migrate join --finish`."},
	{AwaitingStop, "The operator's members hold leadership, and have all data.",
		"Stop one external member, unless `etcd-migrate join` does that."},
	{RetiringMember, "The operator removes an external member that has stopped.", ""},
	{Joined, "No external member is left.", ""},
	{JoinExpelled, "Something else removed the operator's members from etcd.", "Stop what removes them, then do what the message says."},
	{NoOutsideMember, "All external voters are gone, so the join cannot be undone.", "Set the stage to `Own`."},
	{Leaving, "The operator removes one of its members from the external cluster.", ""},
	{Left, "The stage `Leave` is reached: all managed members have left the external cluster.", "Delete the EtcdCluster."},
}
