package reasons

var joins = []Reason{
	{Joining, "The operator records the running cluster, or prepares the stop of its members.", ""},
	{JoinNotAllowed, "An endpoint or a peer URL does not lead to a Pod in the namespace of the cluster.",
		"Use the names of Pods, or ask an administrator to set the chart value `join.allow`."},
	{JoinRejected, "An endpoint rejects the operator's password or certificate, or another etcd answers there.",
		"Correct what the message names."},
	{JoinUnsafe, "Going on could stop the running cluster, or lock its clients out.", "Do what the message says."},
	{OutsideUnreachable, "No member of the running cluster answers the operator.",
		"Check that it has a quorum, and that its NetworkPolicies admit the operator."},
	{OutsideMemberDown, "A member that the operator does not run is not healthy.", "Repair it, or remove it with `etcdctl member remove`."},
	{Learning, "The stage `Learn` is reached. The quorum is unchanged.", "Go on with `etcd-migrate join --finish`."},
	{Voting, "The stage `Vote` is reached. The loss of one side can now stop etcd.", "Go on soon, with `etcd-migrate join --finish`."},
	{AwaitingStop, "The operator's members lead, and have all data.", "Stop one outside member, unless `etcd-migrate join` does that."},
	{RetiringMember, "The operator removes an outside member that has stopped.", ""},
	{Joined, "No outside member is left.", ""},
	{JoinExpelled, "Others have removed members of the operator from etcd.", "Stop what removes them, then do what the message says."},
	{NoOutsideMember, "All outside voters are gone, so there is no way back.", "Set the stage to `Own`."},
	{Leaving, "The operator removes one of its members from the running cluster.", ""},
	{Left, "The stage `Leave` is reached.", "Delete the EtcdCluster."},
}
