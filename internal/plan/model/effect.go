package model

// Effect is what a step does to the members and their data. Each step declares one, or it is no Step. The gate checks it: see safety.Check.
type Effect struct {
	Kind   EffectKind
	Member string
	ID     uint64 // of a member that has no EtcdMember
	Data   string // the name of a copy
	By     Interruption
}

// EffectOf returns the effect that s declares.
func EffectOf(s Step) Effect { return s.effect() }

// EffectKind says which invariants the gate checks for a step.
type EffectKind int

// The kinds of effects.
const (
	Harmless          EffectKind = iota
	AddsMember                   // etcd lists one more learner
	CopiesLeader                 // a learner may start, and receive the leader's database
	EnlistsMember                // a spare is going to vote with the data that it has
	PromotesMember               // a learner votes
	RemovesMember                // etcd stops listing a member
	InterruptsMember             // a member does not serve for a while
	DeletesMemberData            // the Pod of a member may be deleted, and its volume
	DeletesData                  // a copy that no member uses is deleted
	CopiesData                   // a new cluster gets its data from a copy
)

// Interruption is a voluntary disruption: work that makes a member unavailable for a while. The values are bits, so that an invariant can
// apply to several.
type Interruption uint8

// The interruptions.
const (
	Restart         Interruption = 1 << iota
	FullDefrag                   // the operator defragments a full database, so that etcd accepts writes again
	RequestedDefrag              // the operator defragments for an EtcdDefrag
	ManualDefrag                 // kubectl etcd defrag
	Comparison                   // all voters compute a hash of their data, one after the other
	Stop                         // the spec asks for a pause or a recovery, so no invariant applies
	HandOver                     // an orphaned member of a previous cluster stops, and cannot start again

	AnyDefrag = FullDefrag | RequestedDefrag | ManualDefrag
)

func onMember(kind EffectKind, name string) Effect { return Effect{Kind: kind, Member: name} }
func onData(kind EffectKind, name string) Effect   { return Effect{Kind: kind, Data: name} }

func interrupts(name string, by Interruption) Effect {
	return Effect{Kind: InterruptsMember, Member: name, By: by}
}

// A resize counts as a restart: a lower limit can kill etcd.

func (s AddLearner) effect() Effect          { return onMember(AddsMember, s.Name) }
func (s AdmitMember) effect() Effect         { return onMember(CopiesLeader, s.Member.Name) }
func (s EnlistSpare) effect() Effect         { return onMember(EnlistsMember, s.Name) }
func (s Promote) effect() Effect             { return onMember(PromotesMember, s.Member.Name) }
func (s Remove) effect() Effect              { return onMember(RemovesMember, s.Member.Name) }
func (s RemoveUnknownMember) effect() Effect { return Effect{Kind: RemovesMember, ID: s.ID} }
func (s ConfirmRemoval) effect() Effect      { return onMember(DeletesMemberData, s.Name) }
func (s DeleteMember) effect() Effect        { return onMember(DeletesMemberData, s.Name) }
func (s RetireMember) effect() Effect        { return onMember(DeletesMemberData, s.Name) }
func (s DropVolume) effect() Effect          { return onData(DeletesData, s.Volume) }
func (s SweepData) effect() Effect           { return onData(DeletesData, s.Volume+"/"+s.Directory) }
func (s SendData) effect() Effect            { return onData(CopiesData, s.Source) }
func (s CreateSuccessorPod) effect() Effect  { return onData(CopiesData, s.Source) }
func (s ConnectSuccessor) effect() Effect    { return onData(CopiesData, s.Source) }
func (s ChooseData) effect() Effect          { return onData(CopiesData, s.Source) }
func (s BeginResize) effect() Effect         { return interrupts(s.Name, Restart) }
func (s AddMemory) effect() Effect           { return interrupts(s.Name, Restart) }
func (s ResizePod) effect() Effect           { return interrupts(s.Name, Restart) }
func (s FreeClients) effect() Effect         { return interrupts(s.Name, Restart) }
func (s RequestRestart) effect() Effect      { return interrupts(s.Name, Restart) }
func (s Defragment) effect() Effect          { return interrupts(s.Member.Name, FullDefrag) }
func (s DefragmentOnRequest) effect() Effect { return interrupts(s.Member.Name, RequestedDefrag) }
func (s PauseMember) effect() Effect         { return interrupts(s.Name, Stop) }
func (s StopPreviousMember) effect() Effect  { return interrupts(s.Name, HandOver) }

func (s UpdateMember) effect() Effect {
	if s.ByHand {
		return Effect{}
	}
	return interrupts(s.Name, Restart)
}

func (s DeleteLeftover) effect() Effect {
	if s.Kind == LeftoverPod {
		return Effect{}
	}
	return onData(DeletesData, s.Name)
}

// The other steps add, promote, remove and stop no member, and neither delete nor copy data.

func (AdoptVolume) effect() Effect            { return Effect{} }
func (Apply) effect() Effect                  { return Effect{} }
func (BeginJoin) effect() Effect              { return Effect{} }
func (BeginRecovery) effect() Effect          { return Effect{} }
func (BeginRestart) effect() Effect           { return Effect{} }
func (BeginStop) effect() Effect              { return Effect{} }
func (CancelDowngrade) effect() Effect        { return Effect{} }
func (CheckRefusal) effect() Effect           { return Effect{} }
func (Compact) effect() Effect                { return Effect{} }
func (CompactEarly) effect() Effect           { return Effect{} }
func (CompactTwice) effect() Effect           { return Effect{} }
func (ConvertMember) effect() Effect          { return Effect{} }
func (CreateHeir) effect() Effect             { return Effect{} }
func (CreateInitialMember) effect() Effect    { return Effect{} }
func (CreateMember) effect() Effect           { return Effect{} }
func (CreateSpare) effect() Effect            { return Effect{} }
func (CreateSuccessorVolume) effect() Effect  { return Effect{} }
func (DeleteCopy) effect() Effect             { return Effect{} }
func (DisarmAlarm) effect() Effect            { return Effect{} }
func (EnableDowngrade) effect() Effect        { return Effect{} }
func (EndRestart) effect() Effect             { return Effect{} }
func (EndStartupCheck) effect() Effect        { return Effect{} }
func (ExpandVolumeOf) effect() Effect         { return Effect{} }
func (FinishJoin) effect() Effect             { return Effect{} }
func (FinishResize) effect() Effect           { return Effect{} }
func (ForgetData) effect() Effect             { return Effect{} }
func (ForgetFailure) effect() Effect          { return Effect{} }
func (FormAgain) effect() Effect              { return Effect{} }
func (GiveUpMove) effect() Effect             { return Effect{} }
func (GrantEmptyStart) effect() Effect        { return Effect{} }
func (GrowVolumeOf) effect() Effect           { return Effect{} }
func (InheritVolume) effect() Effect          { return Effect{} }
func (KeepPod) effect() Effect                { return Effect{} }
func (LeadForHash) effect() Effect            { return Effect{} }
func (MarkLeaving) effect() Effect            { return Effect{} }
func (MoveLeader) effect() Effect             { return Effect{} }
func (NameInitialMembers) effect() Effect     { return Effect{} }
func (NameSuccessor) effect() Effect          { return Effect{} }
func (Nothing) effect() Effect                { return Effect{} }
func (Nudge) effect() Effect                  { return Effect{} }
func (ReadData) effect() Effect               { return Effect{} }
func (RecordCluster) effect() Effect          { return Effect{} }
func (RecordDefragmentation) effect() Effect  { return Effect{} }
func (RecordDowngrade) effect() Effect        { return Effect{} }
func (RecordFailure) effect() Effect          { return Effect{} }
func (RecordMember) effect() Effect           { return Effect{} }
func (RecordPromotion) effect() Effect        { return Effect{} }
func (RecordRecovery) effect() Effect         { return Effect{} }
func (RecordReplacement) effect() Effect      { return Effect{} }
func (RecordReuse) effect() Effect            { return Effect{} }
func (RecordStandbyMember) effect() Effect    { return Effect{} }
func (RecordStartupCheck) effect() Effect     { return Effect{} }
func (RecordSuccessor) effect() Effect        { return Effect{} }
func (RecordTakeOver) effect() Effect         { return Effect{} }
func (RecordTemplate) effect() Effect         { return Effect{} }
func (ReleaseMember) effect() Effect          { return Effect{} }
func (RelieveLeader) effect() Effect          { return Effect{} }
func (RenewStandby) effect() Effect           { return Effect{} }
func (RestoreRecord) effect() Effect          { return Effect{} }
func (ResumeMember) effect() Effect           { return Effect{} }
func (ReturnClients) effect() Effect          { return Effect{} }
func (SavePresentData) effect() Effect        { return Effect{} }
func (ScheduleCompaction) effect() Effect     { return Effect{} }
func (SetAside) effect() Effect               { return Effect{} }
func (SetVolumeRetention) effect() Effect     { return Effect{} }
func (ShareVolume) effect() Effect            { return Effect{} }
func (StartStartupCheck) effect() Effect      { return Effect{} }
func (SwitchSettings) effect() Effect         { return Effect{} }
func (TakeRecommendation) effect() Effect     { return Effect{} }
func (TakeSnapshotNow) effect() Effect        { return Effect{} }
func (UnmarkMemory) effect() Effect           { return Effect{} }
func (UpdateLiveFields) effect() Effect       { return Effect{} }
func (UpdatePeerURL) effect() Effect          { return Effect{} }
func (WithdrawRecommendation) effect() Effect { return Effect{} }
func (WithdrawRestart) effect() Effect        { return Effect{} }
func (WithholdClients) effect() Effect        { return Effect{} }
