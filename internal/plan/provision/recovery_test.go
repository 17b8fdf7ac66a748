package provision

import "testing"

func TestOnlyAMemberOutsideAQuorumGetsAShortGracePeriod(t *testing.T) {
	for name, p := range map[string]Objects{
		"recovery": {StopsForRecovery: true}, "pause": {ShouldPause: true}, "removal": {RemovalConfirmed: true}, "other": {},
	} {
		p.Wanted, p.Pod.Exists, p.Pod.Ours, p.Pod.Terminated = true, true, true, true
		if d := Next(p); d.Step != DeletePod || (d.StopWithin > 0) != (name != "other") {
			t.Errorf("%s: got %+v", name, d)
		}
	}
}
