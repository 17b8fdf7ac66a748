package bugs

// These tests catch bugs: the exhaustive tests and the scenarios of the planner, the simulation, and faults of real processes.
var (
	unsafeSteps = []string{"./internal/plan/", "-run=TestNoStepIsUnsafe"}
	admissible  = []string{"./internal/plan/", "-run=TestAllowedMembershipChangesAreSafe"}
	converging  = []string{"./internal/plan/", "-run=TestEveryClusterReachesAStableState"}
	scripted    = []string{"./internal/plan/", "-run=TestScenarios"}
	storms      = []string{"./test/simulation/", "-run=TestRandomHistories/storm", "-failfast"}
	memberSteps = []string{"./internal/plan/provision/", "-run=TestMemberDecisionsAreSafe"}

	clumsyRecoveries = []string{"-exec=env HISTORIES=20 SIMULATION_SEED=1", "./test/simulation/",
		"-run=TestRandomHistories/copies", "-failfast"}
)

// simulation runs one scenario with a fault at every write.
func simulation(scenario string) []string {
	return []string{"./test/simulation/", "-run=TestScenariosSucceedWithAFaultAtEachWrite/^" + scenario + "$", "-timeout=14m"}
}

// trials runs the trials of one random history.
func trials(seed string) []string {
	return []string{"-exec=env HISTORIES=1 SIMULATION_SEED=" + seed, "./test/simulation/", "-run=TestRandomHistories/trials"}
}

// buildTags are those of the Makefile. With others, Go would compile the libraries again.
const buildTags = "-tags=grpcnotrace,kustomize_disable_go_plugin_support,disable_grpc_modules,"

// processes runs faults of one kind on real etcd processes. The cluster has no features, because one could hide the bug.
func processes(kind, seed, count string) []string {
	return []string{
		buildTags + "robustness", "-timeout=14m", "./test/robustness/", "-run=TestRobustness",
		"-args", "-plain", "-worlds=1", "-faults=" + kind, "-seed=" + seed, "-n=" + count,
	}
}

// testbed runs an end-to-end test against the deployed operator.
func testbed(test string) []string {
	return []string{buildTags + "e2e", "-timeout=14m", "./test/e2e/", "-run=" + test + "$"}
}

const (
	planner    = "internal/plan/"
	controller = "internal/controller/cluster/"
)

// bugs are mistakes that cost data, quorum or identity.
var bugs = []bug{
	{
		name:   "promote-unrecorded",
		breaks: "A learner is promoted before its member ID and volume are recorded. Later it could vote from another volume.",
		edits: []edit{
			{planner + "safety/membership.go", `return "its member ID and volume are not recorded yet"`, `return ""`},
			{planner + "safety/membership.go", `return "its volume or its Pod is not annotated with its member ID yet"`, `return ""`},
		},
		suite: admissible, caughtBy: "internal/plan: permitted steps are safe",
		message: `(?m)^\s*--- FAIL: .*`,
	},
	{
		name:   "remove-into-minority",
		breaks: "A voter is removed although the healthy ones among the others have no quorum.",
		edits: []edit{{planner + "safety/membership.go",
			`return fmt.Sprintf("without it %d of %d voters would be healthy; a quorum needs %d", healthy, n, quorum.Size(n))`, `return ""`}},
		suite: unsafeSteps, caughtBy: "internal/plan: no step is unsafe in any cluster",
		message: `(?m)^\s*--- FAIL: .*`,
	},
	{
		name:   "confirm-unseen",
		breaks: "A removal is confirmed although etcd's member list was not read. The Pod and the volume of a voter are deleted.",
		edits: []edit{
			{planner + "lifecycle/member_remove.go", `!m.RemovalConfirmed() && c.HasMemberList && m.Role == model.Unlisted`,
				`!m.RemovalConfirmed() && m.Role == model.Unlisted`},
			{planner + "safety/copies.go", `othersServe := c.HasMemberList && m.Role`, `othersServe := m.Role`},
		},
		suite: unsafeSteps, caughtBy: "internal/plan: no step is unsafe in any cluster",
		message: `(?m)^\s*--- FAIL: .*`,
	},
	{
		name:   "leader-last-word",
		breaks: "A leader is removed without handing over leadership first. Writes have to wait for an election.",
		edits: []edit{{planner + "lifecycle/member_remove.go",
			`if to, ok := NextLeader(c, m); ok && m.Leader() {`, `if to, ok := NextLeader(c, m); ok && m.Leader() && false {`}},
		suite: scripted, caughtBy: "internal/plan: scenarios",
		message: `(?m)^\s*--- FAIL: .*`,
	},
	{
		name:   "add-first-at-three",
		breaks: "If one of three voters is lost, the new member is added first. etcd refuses this every time.",
		edits: []edit{
			{planner + "lifecycle/member_replace.go", `addFirstFrom = 5`, `addFirstFrom = 3`},
			{planner + "safety/membership.go", `if n == 1 || healthy >= need {`, `if n >= 1 || healthy >= need {`},
		},
		suite: converging, caughtBy: "internal/plan: every cluster comes to rest",
		message: `(?m)^\s*--- FAIL: .*`,
	},
	{
		name:   "second-cluster",
		breaks: "After the status was lost, a second cluster is formed next to the volumes of the first one.",
		edits: []edit{
			{planner + "bootstrap/bootstrap.go", `case len(c.Members) > 0:`, `case false:`},
			{planner + "bootstrap/bootstrap.go", `case len(c.Orphans)+len(c.SetAside) > 0:`, `case false && len(c.Orphans) > 0:`},
		},
		suite: unsafeSteps, caughtBy: "internal/plan: no step is unsafe in any cluster",
		message: `(?m)^\s*--- FAIL: .*`,
	},
	{
		name:   "unbudgeted",
		breaks: "Replacements are started without being recorded, so their limit per hour is never reached.",
		edits: []edit{{planner + "lifecycle/member_replace.go", `model.RecordReplacement{Name: m.Name, Reason: reason}`,
			`model.MarkLeaving{Name: m.Name, Reason: reason, Keep: m.RecordedVoter}`}},
		suite: scripted, caughtBy: "internal/plan: scenarios",
		message: `(?m)^\s*--- FAIL: .*`,
	},
	{
		name:   "grant-twice",
		breaks: "A member without its volume gets an empty one, and a second grant to start on it with its old identity.",
		edits: []edit{
			{planner + "provision/next.go",
				`return !p.Memory && (p.Volume.isUnusable() || p.isVolumeReplaced() || isDataGone)`,
				`return !p.Memory && (p.Volume.isUnusable() || (isDataGone && false))`},
			{planner + "provision/next.go",
				`return p.GrantOpen && !p.hadData() && (p.Memory || hasOwnVolume)`,
				`return p.Memory || hasOwnVolume`},
		},
		suite: memberSteps, caughtBy: "internal/plan: steps for a member in every state",
		message: `not true that (a grant is (given|used) once|no member starts empty without a recorded grant)`,
	},
	{
		name:   "volume-not-kept",
		breaks: "The volume of a replaced member is deleted immediately instead of being set aside.",
		edits:  []edit{{planner + "provision/next.go", "case p.KeepVolume,", "case p.KeepVolume && false,"}},
		suite:  memberSteps, caughtBy: "internal/plan: steps for a member in every state",
		message: `not true that a volume that is to be kept is not deleted`,
	},
	{
		name:   "two-at-once",
		breaks: "A second voter is replaced before the replacement of the first one has joined.",
		edits: []edit{{planner + "lifecycle/member_replace.go",
			"awaitsNewMember := m.Role == model.Voter && joining", "awaitsNewMember := m.Role == model.Voter && joining && false"}},
		suite: scripted, caughtBy: "internal/plan: scenarios",
		message: `(?m)^\s*--- FAIL: .*`,
	},
	{
		name:   "names-again",
		breaks: "Ordinals are derived from the number of existing members. Names and peer URLs are used again.",
		edits: []edit{{controller + "steps.go",
			`s.LastOrdinal + 1, Avoid: observe.AvoidedPlaces(observed)}`, `int64(len(s.Members)) + 1, Avoid: observe.AvoidedPlaces(observed)}`}},
		suite: simulation("lose_a_memory_member"), caughtBy: "simulation: a scenario does not end",
		message: `the name .* was used twice|not after \d+ turns`,
	},
	{
		name:   "names-forgotten",
		breaks: "After the status was lost, a new member gets the name and peer URL of one that has left.",
		edits:  []edit{{"internal/observe/observer.go", `s.restoreLastOrdinal(o.Now())`, ``}},
		suite:  processes("status-lost-and-scale", "1", "2"), caughtBy: "processes: observer with the fault status-lost-and-scale",
		message: `OBSERVER: the peer URL .*`,
	},
	{
		name: "open-launcher", breaks: anyVolume, edits: openLauncher,
		suite: processes("empty-disk", "8", "2"), caughtBy: "processes: journal, HashKV and observer with the fault empty-disk",
		message: `LOST WRITE: .*|HASHKV: .*|WATCH: .*|NOT LINEARIZABLE.*`,
	},
	{
		name: "own-eyes-only", breaks: ownEyes, edits: ownEyesOnly,
		suite: processes("cut-operator-from-follower", "8", "1"), caughtBy: "processes: member IDs with the fault cut-operator-from-follower",
		message: `REPLACEMENT: .* was replaced without need`,
	},
	{
		name: "open-launcher, deployed", breaks: anyVolume, edits: openLauncher, deployed: true,
		suite: testbed("TestMemberDoesNotStartOnAForeignVolume"), caughtBy: "testbed: etcd does not start without its data",
		message: `etcd has started on a wrong volume`,
	},
	{
		name: "own-eyes-only, deployed", breaks: ownEyes, edits: ownEyesOnly, deployed: true,
		suite: testbed("TestMemberReachableFromOneSideIsNotReplaced"), caughtBy: "testbed: a member that others can reach is not replaced",
		message: `main-\w+ Unreachable`,
	},
	{
		name: "volume-not-kept, deployed", deployed: true,
		breaks: "The volume of a replaced member is deleted immediately instead of being set aside.",
		edits:  []edit{{planner + "provision/next.go", "case p.KeepVolume,", "case p.KeepVolume && false,"}},
		suite:  testbed("TestVolumeOfAReplacedMemberStaysUntilTheReplacementVotes"), caughtBy: "testbed: the volume is set aside",
		message: `(?m)^\s*--- FAIL: .*`,
	},
	{
		name: "retained-volumes-deleted, deployed", deployed: true,
		breaks: "The volumes of members are deleted with their cluster, although they should be retained.",
		edits:  []edit{{"internal/storage/retained.go", "Recovered:\n\t\treturn RetainsData(c)", "Recovered:\n\t\treturn false"}},
		suite:  append(testbed("TestCarelessUserLosesNothing"), "-args", "-actions=delete -f demo.yaml$"), caughtBy: "testbed: a careless user",
		message: `no printed command ends the outage.*`,
	},
	{
		name:   "memory-awaits-changes",
		breaks: "A member that ran out of memory gets no more while another change is open.",
		edits: []edit{
			{planner + "lifecycle/resize_autoscaling.go", "if c.Count(c.MightLackMemory) > 0 {",
				"if c.Count(c.MightLackMemory) > 0 && c.Count(func(m model.Member) bool { return !m.HasRequested }) == 0 {"},
		},
		suite: trials("46"), caughtBy: "test/simulation: a property of random histories",
		message: `a possible repair ends.*`,
	},
	{
		name:   "recovery-without-spare",
		breaks: "A recovery ignores the data of the spare.",
		edits: []edit{
			{"internal/observe/recovery_source.go", "addMemberData() {\n\tfor _, m := range ro.membersAndSpares",
				"addMemberData() {\n\tfor _, m := range ro.members"},
		},
		suite: trials("4"), caughtBy: "test/simulation: a property of random histories",
		message: `a recovery loses.*`,
	},
	{
		name:   "spare-ignores-zones",
		breaks: "A spare takes the place of a voter that reboots, and two voters share a zone from then on.",
		edits: []edit{
			{planner + "lifecycle/spare_topology.go", "return zones[p.Zone] >= quorum.Tolerance(c.Want)",
				"return zones[p.Zone] > quorum.Size(c.Want)"},
		},
		suite: trials("89"), caughtBy: "test/simulation: a property of random histories",
		message: `a feature makes the cluster worse.*`,
	},
	{
		name:   "repair-with-untried-settings",
		breaks: "A replacement gets a mistyped StorageClass, and is waited for.",
		edits: []edit{
			{planner + "lifecycle/rollout_proven.go", "return !IsTargetTested(c) && c.Count(model.IsStaying)",
				"return false && c.Count(model.IsStaying)"},
			{planner + "lifecycle/rollout_proven.go", "if reason == \"\" || !mayStart",
				"if true || !mayStart"},
		},
		suite: trials("17"), caughtBy: "test/simulation: a property of random histories",
		message: `a possible repair ends.*`,
	},
	{
		name:   "optional-restart-deletes-the-pod",
		breaks: "A restart before a defragmentation gives the member's place to a waiting Pod.",
		edits: []edit{{controller + "restart.go", "kube.Patch(ctx, r.Client, pod, changed); err != nil",
			"r.Client.Delete(ctx, pod); err != nil && kube.Patch(ctx, r.Client, pod, changed) != nil"}},
		suite: storms, caughtBy: "test/simulation: a property of random histories",
		message: `voters served before an optional step.*`,
	},
	{
		name:   "remedy-without-a-record",
		breaks: "A defragmentation that ends with an OOM kill is repeated without end.",
		edits:  []edit{{planner + "lifecycle/remediation.go", `if a.Step == "" || last.HasFailed() {`, "if true {"}},
		suite:  storms, caughtBy: "test/simulation: a property of random histories",
		message: `a remedy repeats without an effect.*`,
	},
	{
		name:   "newest-copy-deleted",
		breaks: "A prepared volume is deleted as a leftover, although its original is lost.",
		edits:  []edit{{planner + "safety/copies.go", "!servesSoundData(c) && !isSuperseded(c, name)", "false"}},
		suite:  clumsyRecoveries, caughtBy: "test/simulation: the watchdog in random histories",
		message: `PVC .* is deleted, and was the newest copy.*`,
	},
	{
		name:   "wrong-data-copied",
		breaks: "A recovery uses the volume of a member that a majority has outvoted.",
		edits:  []edit{{planner + "safety/copies.go", "return s.IsSound() || (isChosen", "return true || (isChosen"}},
		suite:  clumsyRecoveries, caughtBy: "test/simulation: the watchdog in random histories",
		message: `.* votes with data that is known to be wrong`,
	},
}

const (
	anyVolume = "The launcher permits every start. A voter starts on an emptied volume (etcd issue 21178)."
	ownEyes   = "A member that only the operator cannot reach is treated as unreachable, and replaced."
)

var (
	openLauncher = []edit{{"internal/launcher/launcher.go", "err = l.checkAndRecord()", "_ = l.checkAndRecord()"}}
	ownEyesOnly  = []edit{{"internal/observe/probe.go", `slices.Contains(heard, m.Entry.ID)`, `slices.Contains(heard, 0)`}}
)
