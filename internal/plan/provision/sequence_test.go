package provision

import "testing"

// memberHistory models one member and its past, to check that Next never lets it start on an empty volume after others have counted
// on its vote. Pods and volumes may disappear at any time, and the operator may lose its records. Pods and volumes are numbered from 1, and
// 0 means none.
type memberHistory struct {
	initialMember, memory bool // it is one of the members that form the cluster; its data is in the memory of its Pod
	recorded, grantUsed   bool // its status records its member ID and volume, so it may vote; its status records the grant as used
	grantPod, grantVolume int  // the Pod and the volume that used the grant: the permission to start on an empty volume
	volume, volumes       int  // number of the current volume, and how many there were
	data, started         bool // the volume has data; etcd has started in the current Pod
	pod, pods, onVolume   int  // number of the current Pod, how many there were, and the volume that the Pod was created for
	gated, granted        bool // the Pod has a scheduling gate; the Pod may start on an empty volume
	scheduled, ended      bool
	unscheduled           int // number of the Pod that the operator observed to be gone before it was scheduled
	emptyStarts           int
	wrongEmptyStart       bool // a recorded member started empty, or an initial member did so twice
	wasRecorded           bool // it was recorded once, so its vote counts even if its EtcdMember is gone
	adoptions             int  // how often its EtcdMember was created again
	volumeOf, podOf       int  // value of adoptions when the volume and the Pod were created: identifies their EtcdMember
	podOrphaned           bool // its Pod has no owner any more
}

func (l memberHistory) observe() Objects {
	volume := l.volume
	if l.memory {
		volume = l.grantPod
	}
	return Objects{
		Wanted: true, Admitted: true, InitialMember: l.initialMember, Memory: l.memory, Recorded: l.recorded, GrantUsed: l.grantUsed,
		Adopted:      l.adoptions > 0,
		GrantOpen:    l.adoptions == 0 && !l.grantUsed,
		NeverStarted: l.grantPod != 0 && l.unscheduled == l.grantPod,
		Volume: Volume{
			Exists: l.volume != 0, Ours: true, Labelled: true, MadeForMember: l.volumeOf == l.adoptions, Known: volume == l.grantVolume,
		},
		Pod: Pod{
			Exists: l.pod != 0, Ours: l.podOf == l.adoptions, OfPreviousMember: l.podOf != l.adoptions && !l.podOrphaned,
			Orphaned: l.podOrphaned && l.started && !l.ended && l.onVolume == l.volume, Terminated: l.ended, Gated: l.gated,
			HasGrant: l.granted, Labelled: true,
			UsedGrant: l.grantUsed && l.pod == l.grantPod, OnVolume: l.memory || l.onVolume == l.volume,
		},
	}
}

// takeStep takes the step that Next returns.
func (l memberHistory) takeStep() memberHistory {
	switch Next(l.observe()).Step {
	case CreateVolume:
		l.volumes++
		l.volume, l.volumeOf, l.data = l.volumes, l.adoptions, false
	case CreatePod, CreateGrantedPod:
		granted := Next(l.observe()).Step == CreateGrantedPod
		l.pods++
		l.pod, l.podOf, l.onVolume, l.gated, l.granted = l.pods, l.adoptions, l.volume, granted, granted
		if l.memory {
			l.onVolume, l.data = l.pod, false
		}
	case AdoptPod:
		l.podOf, l.podOrphaned = l.adoptions, false
	case UseGrant:
		l.grantUsed, l.grantPod, l.grantVolume = true, l.pod, l.onVolume
	case ReopenGrant:
		l.grantUsed, l.grantPod, l.grantVolume = false, 0, 0
	case ReleasePod:
		l.gated = false
	case DeletePod:
		return l.losePod(true)
	case Nothing, LabelPod, LabelVolume, DeleteVolume, RestartPod, AbandonPod, ForceDeletePod, SetVolumeAside:
	}
	return l
}

// losePod removes the Pod. noticed means that the operator sees whether the Pod was ever scheduled.
func (l memberHistory) losePod(noticed bool) memberHistory {
	if noticed && !l.scheduled {
		l.unscheduled = l.pod
	}
	l.pod, l.onVolume, l.gated, l.granted, l.scheduled, l.started, l.ended, l.podOrphaned = 0, 0, false, false, false, false, false, false
	if l.memory {
		l.data = false
	}
	return l
}

// launch starts etcd in a scheduled Pod, as the launcher does.
func (l memberHistory) launch() memberHistory {
	switch {
	case l.data:
		l.started = true
	case l.granted && !l.started:
		l.emptyStarts++
		adopted := l.adoptions > 0 && l.podOf == l.adoptions
		l.wrongEmptyStart = l.wasRecorded || adopted || l.initialMember && l.emptyStarts > 1
		l.data, l.started = true, true
	}
	return l
}

// loseObject deletes the EtcdMember by accident and creates it again for the volume. Its status is lost.
func (l memberHistory) loseObject() memberHistory {
	l.adoptions++
	l.initialMember = false
	l.recorded, l.grantUsed, l.grantPod, l.grantVolume, l.unscheduled = false, false, 0, 0, 0
	return l
}

// accidents returns all states that may follow without a step of Next: normal progress, such as scheduling, and losses.
func (l memberHistory) accidents() []memberHistory {
	var next []memberHistory
	may := func(possible bool, change func(*memberHistory)) {
		if possible {
			after := l
			change(&after)
			next = append(next, after)
		}
	}
	may(l.pod != 0 && !l.gated && (l.memory || l.volume != 0), func(a *memberHistory) { a.scheduled = true })
	may(l.scheduled && !l.ended && (l.memory || l.volume == l.onVolume), func(a *memberHistory) { *a = a.launch() })
	may(l.pod != 0, func(a *memberHistory) { *a = a.losePod(true) })
	may(l.pod != 0, func(a *memberHistory) { *a = a.losePod(false) })
	may(l.scheduled, func(a *memberHistory) { a.ended = true })
	may(l.data, func(a *memberHistory) { a.data = false })
	may(l.volume != 0 && !l.scheduled, func(a *memberHistory) { a.volume, a.data = 0, false })
	may(l.started && l.data && l.grantUsed, func(a *memberHistory) { a.recorded, a.wasRecorded = true, true })
	may(l.volume != 0 && l.adoptions < 2, func(a *memberHistory) { *a = a.loseObject() })
	may(l.volume != 0 && l.pod != 0 && l.adoptions < 2, func(a *memberHistory) { *a, a.podOrphaned = a.loseObject(), true })
	may(l.adoptions > 0 && l.wasRecorded && !l.recorded && l.volume != 0, func(a *memberHistory) {
		a.recorded, a.grantVolume = true, a.volume
	})
	may(l.unscheduled != 0, func(a *memberHistory) { a.unscheduled = 0 })
	return next
}

// TestNoMemberStartsEmptyOnceItsVoteCounts checks every possible history with up to four Pods and three volumes.
func TestNoMemberStartsEmptyOnceItsVoteCounts(t *testing.T) {
	var queue []memberHistory
	for _, isInitial := range []bool{false, true} {
		queue = append(queue, memberHistory{initialMember: isInitial}, memberHistory{initialMember: isInitial, memory: true})
	}
	visited := map[memberHistory]bool{}
	for len(queue) > 0 {
		l := queue[len(queue)-1]
		queue = queue[:len(queue)-1]
		if visited[l] || l.pods > 4 || l.volumes > 3 || l.emptyStarts > 3 {
			continue
		}
		visited[l] = true
		if l.wrongEmptyStart {
			t.Fatalf("the member started empty although others counted on its vote: %+v", l)
		}
		checkRest(t, l)
		queue = append(append(queue, l.takeStep()), l.accidents()...)
	}
	t.Logf("%d states", len(visited))
}

// checkRest lets the operator take its steps without any accident. It has to come to rest with a Pod or a failure.
func checkRest(t *testing.T, l memberHistory) {
	t.Helper()
	for range 10 {
		r := Next(l.observe())
		if r.Step == Nothing {
			if l.podOf != l.adoptions && !l.podOrphaned {
				l.pod, l.podOf = 0, l.adoptions // the garbage collector deletes the Pod
				continue
			}
			if l.pod == 0 && r.Failure == "" {
				t.Fatalf("the operator rests without a Pod and without a failure: %+v", l)
			}
			return
		}
		l = l.takeStep()
	}
	t.Fatalf("the operator never rests: %+v", l)
}
