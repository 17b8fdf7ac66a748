package provision

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/datadriven"
)

// TestMemberScenarios runs the scenarios in testdata/members.txt. Record changes with -rewrite, then review the diff.
func TestMemberScenarios(t *testing.T) {
	datadriven.RunTest(t, "testdata/members.txt", func(t *testing.T, d *datadriven.TestData) string {
		t.Helper()
		r := Next(parseMemberObjects(t, d))
		step := string(r.Step)
		if r.Step == Nothing {
			step = "Rest"
		}
		again := ""
		if r.RequeueAfter > 0 {
			again = fmt.Sprintf(" (checks again after %s)", r.RequeueAfter)
		}
		if r.IfReplaceable {
			again += " (after a dry run)"
		}
		return strings.TrimSpace(fmt.Sprintf("%s %s\n%s%s", step, r.Failure, r.Message, again)) + "\n"
	})
}

// parseMemberObjects turns the words of a scenario into the input of Next: facts about one EtcdMember, its volume and its Pod.
func parseMemberObjects(t *testing.T, d *datadriven.TestData) Objects {
	t.Helper()
	p, ungranted := Objects{Wanted: true, Admitted: true}, false
	words := map[string]*bool{
		"disabled": &p.Disabled, "memory": &p.Memory, "initial": &p.InitialMember, "recorded": &p.Recorded, "paused": &p.ShouldPause,
		"removed": &p.RemovalConfirmed, "grant-used": &p.GrantUsed, "never-started": &p.NeverStarted, "adopted": &p.Adopted,
		"keep-volume": &p.KeepVolume, "restoring": &p.Restoring, "refetch": &p.ShouldRefetch,
		"needs-another-run": &p.NeedsAnotherRun, "outdated": &p.PodOutdated, "ungranted": &ungranted, "on-delete": &p.AwaitsDeletion,
		"grown": &p.BackOff.VolumeGrown, "debugged": &p.BackOff.Debugged,
	}
	for _, a := range d.CmdArgs {
		switch fact, known := words[a.Key]; {
		case known:
			*fact = true
		case a.Key == "missing-certificate":
			p.MissingMounts = "Secret a-peer-tls"
		case a.Key == "awaits":
			p.BackOff.Awaits = map[string]Repair{"volume": VolumeRepair, "store": StoreRepair}[a.Vals[0]]
			a.Scan(t, 1, &p.BackOff.For)
		case a.Key == "missing-source":
			p.MissingSource = "Secret s3"
		case a.Key == "not-admitted":
			p.Admitted = false
		case a.Key == "not-wanted":
			p.Wanted = false
		case a.Key == "volume":
			p.Volume = Volume{
				Name: "data-a", Exists: true, Ours: !slices.Contains(a.Vals, "foreign"), Deleting: slices.Contains(a.Vals, "deleting"),
				MadeForMember: !slices.Contains(a.Vals, "of-previous"), Known: !slices.Contains(a.Vals, "unknown"),
				Labelled: !slices.Contains(a.Vals, "mislabelled"), Lost: slices.Contains(a.Vals, "lost"),
				SetAside: slices.Contains(a.Vals, "set-aside"), NeedsExpansion: slices.Contains(a.Vals, "too-small"),
			}
		case a.Key == "pod":
			has := func(word string) bool { return slices.Contains(a.Vals, word) }
			p.Pod = Pod{
				Name: "a", Exists: true, Ours: !has("foreign") && !has("of-previous") && !has("orphaned"),
				Orphaned: has("orphaned"), OfPreviousMember: has("of-previous"), Deleting: has("deleting"), Terminated: has("ended"),
				NodeDead: has("node-dead"), NodeDown: has("node-down"), Gated: has("gated"), HasGrant: has("granted"),
				UsedGrant: has("used-grant"), OnVolume: !has("other-volume"), Labelled: !has("mislabelled"),
				StaleNodePreference: has("prefers-in-vain"),
			}
		default:
			d.Fatalf(t, "unknown word %q", a.Key)
		}
	}
	if !p.Volume.Exists {
		p.Volume.Name = "data-a"
	}
	p.GrantOpen = !p.GrantUsed && !ungranted
	return p
}

// TestMemberDecisionsAreSafe checks the step for every possible combination of facts.
func TestMemberDecisionsAreSafe(t *testing.T) {
	volumes, pods := everyVolume(), everyPod()
	members := everyEtcdMember()
	var group sync.WaitGroup
	for _, member := range members {
		group.Go(func() {
			for _, volume := range volumes {
				if volume.Exists && member.Memory {
					continue
				}
				member.Volume = volume
				for _, pod := range pods {
					if pod.UsedGrant && !member.GrantUsed {
						continue // UsedGrant means that the used grant names this Pod
					}
					member.Pod = pod
					checkMemberObjects(t, member)
				}
			}
		})
	}
	group.Wait()
	t.Logf("up to %d combinations", len(members)*len(volumes)*len(pods))
}

func checkMemberObjects(t *testing.T, p Objects) {
	t.Helper()
	r := Next(p)
	for i := range memberDecisionClaims {
		if memberDecisionClaims[i].broken(p, r) {
			t.Errorf("not true that %s: %+v for %+v", memberDecisionClaims[i].claim, r, p)
			runtime.Goexit()
		}
	}
}

// everyEtcdMember returns all combinations of facts about the EtcdMember itself. The caller adds the volume and the Pod.
func everyEtcdMember() []Objects {
	members := []Objects{{RemovalConfirmed: true}, {Wanted: true, Disabled: true}}
	for bits := range 1 << 10 {
		next := bitsOf(bits)
		member := Objects{
			Wanted: true, Memory: next(), InitialMember: next(), Recorded: next(), Adopted: next(), Admitted: next(), ShouldPause: next(),
			RemovalConfirmed: next(), KeepVolume: next(), GrantUsed: next(), NeverStarted: next(),
		}
		if member.Adopted && (member.InitialMember || member.Memory) || member.KeepVolume && !member.RemovalConfirmed {
			continue
		}
		members = append(members, member)
		if member.RemovalConfirmed && !member.KeepVolume && !member.ShouldPause {
			withoutQuorum := member
			withoutQuorum.QuorumLost = true
			members = append(members, withoutQuorum)
		}
		if member.GrantOpen = !member.GrantUsed; member.GrantOpen {
			members = append(members, member)
		}
		if member.InitialMember && member.Admitted && !member.Recorded && !member.RemovalConfirmed && !member.ShouldPause {
			member.Restoring, member.ShouldRefetch = true, true
			members = append(members, member)
		}
	}
	return members
}

func everyVolume() []Volume {
	volumes := []Volume{{}}
	for bits := range 1 << 7 {
		next := bitsOf(bits)
		volumes = append(volumes, Volume{
			Exists: true, Ours: next(), Deleting: next(), MadeForMember: next(), Known: next(), Lost: next(), SetAside: next(), Labelled: next(),
		})
	}
	return volumes
}

func everyPod() []Pod {
	pods := []Pod{{}, {Exists: true, Orphaned: true}}
	for bits := range 1 << 11 {
		next := bitsOf(bits)
		p := Pod{
			Exists: true, Ours: next(), OfPreviousMember: next(), Deleting: next(), Terminated: next(), Gated: next(), HasGrant: next(),
			UsedGrant: next(), OnVolume: next(), Labelled: next(), NodeDead: next(), NodeDown: next(),
		}
		onNode := p.NodeDead || p.NodeDown
		if p.Ours && p.OfPreviousMember || p.NodeDead && p.NodeDown || p.Gated && onNode {
			continue
		}
		pods = append(pods, p)
	}
	return pods
}

// memberDecisionClaims have to be true for every decision of Next. broken reports a decision that violates the PVC.
// A grant is the permission to start on an empty volume. A member is recorded once its status has its member ID and volume, admitted once
// it has the list of members to join, and adopted if its EtcdMember was created again for an existing volume.
var memberDecisionClaims = []struct {
	claim  string
	broken func(Objects, Decision) bool
}{
	{"nothing is done for a member that is not wanted", func(p Objects, r Decision) bool {
		return (!p.Wanted || p.Disabled) && r != Decision{}
	}},
	{"a failure comes without a step", func(_ Objects, r Decision) bool { return r.Failure != "" && r.Step != Nothing }},
	{"a grant is given once", func(p Objects, r Decision) bool {
		return r.Step == CreateGrantedPod && (p.GrantUsed || p.Recorded)
	}},
	{"no member starts empty without a recorded grant", func(p Objects, r Decision) bool {
		return (r.Step == CreateGrantedPod || r.Step == UseGrant && p.Pod.Gated) && !p.GrantOpen
	}},
	{"a grant is used once", func(p Objects, r Decision) bool { return r.Step == UseGrant && p.GrantUsed }},
	{"a recorded member does not use a grant", func(p Objects, r Decision) bool {
		return r.Step == UseGrant && p.Recorded && p.Pod.Gated
	}},
	{"a grant is for a volume made for this member", func(p Objects, r Decision) bool {
		return r.Step == CreateGrantedPod && !p.Memory && !p.Volume.MadeForMember
	}},
	{"a recorded member's grant is not reopened", func(p Objects, r Decision) bool { return r.Step == ReopenGrant && p.Recorded }},
	{"the grant of an initial member is reopened only if it never started", func(p Objects, r Decision) bool {
		return r.Step == ReopenGrant && p.InitialMember && !p.NeverStarted
	}},
	{"a scheduling gate is removed only after the use of the grant is recorded", func(p Objects, r Decision) bool {
		return r.Step == ReleasePod && p.Pod.HasGrant && !p.Pod.UsedGrant
	}},
	{"a volume is created only before the first start", func(p Objects, r Decision) bool {
		return r.Step == CreateVolume && (p.GrantUsed || p.Recorded || p.Memory)
	}},
	{"a Pod is created only if there is none", func(p Objects, r Decision) bool { return creates(r) && p.Pod.Exists }},
	{"a paused member gets no Pod", func(p Objects, r Decision) bool { return creates(r) && p.ShouldPause }},
	{"a member gets no Pod before it is admitted", func(p Objects, r Decision) bool { return creates(r) && !p.Admitted }},
	{"a removed member gets no objects", func(p Objects, r Decision) bool {
		return p.RemovalConfirmed && !p.Pod.Orphaned &&
			!slices.Contains([]Step{Nothing, DeletePod, AbandonPod, ForceDeletePod, DeleteVolume, SetVolumeAside}, r.Step)
	}},
	{"the Pod of a member in memory is not created again", func(p Objects, r Decision) bool {
		return creates(r) && p.Memory && (p.GrantUsed || p.Recorded)
	}},
	{"no foreign Pod is changed", func(p Objects, r Decision) bool {
		touching := []Step{DeletePod, RestartPod, AbandonPod, ForceDeletePod, LabelPod, ReleasePod, UseGrant}
		return slices.Contains(touching, r.Step) && !p.Pod.Ours
	}},
	{"only an orphaned Pod is adopted", func(p Objects, r Decision) bool { return r.Step == AdoptPod && !p.Pod.Orphaned }},
	{"no foreign volume is changed", func(p Objects, r Decision) bool {
		return slices.Contains([]Step{DeleteVolume, LabelVolume, SetVolumeAside}, r.Step) && !p.Volume.Ours
	}},
	{"the volume is deleted last, and only after etcd has removed the member", func(p Objects, r Decision) bool {
		ends := r.Step == DeleteVolume || r.Step == SetVolumeAside
		return ends && (!p.RemovalConfirmed || p.Pod.Exists && (p.Pod.Ours || p.Pod.OfPreviousMember || p.Pod.Orphaned))
	}},
	{"a volume that is to be kept is not deleted", func(p Objects, r Decision) bool {
		return r.Step == DeleteVolume && (p.KeepVolume || p.QuorumLost && p.Recorded || p.Volume.SetAside)
	}},
	{"a volume is set aside once, and only if it is to be kept", func(p Objects, r Decision) bool {
		return r.Step == SetVolumeAside && (!p.KeepVolume && !p.QuorumLost || p.Volume.SetAside)
	}},
	{"a volume that was set aside is not changed", func(p Objects, r Decision) bool {
		return p.Volume.SetAside && slices.Contains([]Step{LabelVolume, DeleteVolume, CreateVolume}, r.Step)
	}},
	{"no member starts on a volume that was set aside or is lost", func(p Objects, r Decision) bool {
		starts := creates(r) || r.Step == ReleasePod || r.Step == UseGrant || r.Step == ReopenGrant && !p.NeverStarted
		return starts && (p.Volume.SetAside || p.Volume.Lost)
	}},
	{"a member whose volume was set aside or lost is reported as failed", func(p Objects, r Decision) bool {
		rests := p.Wanted && !p.Disabled && !p.RemovalConfirmed && !p.ShouldPause && p.Volume.Ours && !p.Pod.Exists && r.Step == Nothing
		return rests && (p.Volume.SetAside || p.Volume.Lost) && r.Failure != "VolumeMissing" && r.Failure != "VolumeLost"
	}},
	{"an adopted member never starts empty", func(p Objects, r Decision) bool {
		return p.Adopted && (r.Step == CreateGrantedPod || r.Step == CreateVolume || r.Step == UseGrant && p.Pod.Gated)
	}},
	{"a Pod is deleted by force only on a dead node, or after the removal of its member", func(p Objects, r Decision) bool {
		return r.Step == ForceDeletePod && (!p.Pod.NodeDown || !p.RemovalConfirmed) || r.Step == AbandonPod && !p.Pod.NodeDead
	}},
	{"a Pod on a dead node is deleted", func(p Objects, r Decision) bool {
		return p.Wanted && !p.Disabled && p.Pod.Ours && p.Pod.NodeDead && r.Step != AbandonPod
	}},
	{"a running Pod is stopped only for a reason", func(p Objects, r Decision) bool {
		idle := p.Pod.Terminated || p.Pod.Gated
		second := p.Pod.HasGrant && !p.Pod.UsedGrant && p.GrantUsed // another Pod has used the grant
		return r.Step == DeletePod && !p.RemovalConfirmed && !idle && !second && !p.ShouldRefetch && (!p.ShouldPause || p.Memory)
	}},
	{"a running Pod is not stopped if its volume would then be deleted with the data", func(p Objects, r Decision) bool {
		second := p.Pod.HasGrant && !p.Pod.UsedGrant
		return r.Step == DeletePod && p.Volume.Deleting && p.Recorded && !p.RemovalConfirmed && !p.Pod.Terminated && !p.Pod.Gated && !second
	}},
	{"a member that restores a snapshot is checked again, because its Secrets are not watched", func(p Objects, r Decision) bool {
		return p.Wanted && !p.Disabled && p.Restoring && r.Step == Nothing && r.RequeueAfter == 0
	}},
}

func creates(r Decision) bool { return r.Step == CreateGrantedPod || r.Step == CreatePod }

// bitsOf returns a function that yields the bits of a number one by one, the lowest first.
func bitsOf(bits int) func() bool {
	return func() bool {
		bit := bits & 1
		bits >>= 1
		return bit == 1
	}
}
