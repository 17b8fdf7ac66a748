package observe

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// RecoverySource is a copy of the data from which the cluster can form again.
type RecoverySource struct {
	plan.DataSource
	Restore *v1alpha2.MemberRestore // how a member gets the data; nil if it cannot be used
	Read    *task.MemberData        // the end of the log, once it was read
	Voter   bool                    // it is the volume of a present voter
}

// clockSkew is how far in the future the Unix time in spec.recovery.token may be. Each token must have a later time than the last one, so a
// time in the far future would make all later tokens invalid.
const clockSkew = 24 * time.Hour

// readRecoverySources finds the copies of the data, if a recovery may need them.
func (o *Observer) readRecoverySources(ctx context.Context, from client.Reader, s *State) error {
	request := s.recoveryRequest(o.Now())
	lost := s.Cluster.Status.QuorumLoss != nil
	if request == nil && !lost || resource.IsFormingAgain(s.Cluster) {
		return nil
	}
	if request == nil {
		request = &v1alpha2.RecoverySpec{}
	}
	switch {
	case request.SnapshotRef != nil:
		return s.addSnapshot(ctx, from, request.SnapshotRef.Name)
	case request.Source != nil:
		s.addSource(task.URI(*request.Source), &v1alpha2.MemberRestore{Source: task.Source(*request.Source)})
		return nil
	case request.Volumes != nil:
		s.addVolumes(request.Volumes)
		return nil
	}
	return s.addPresentData(ctx, from)
}

// addPresentData adds the volumes of the members, those without an EtcdMember, and the last snapshot. If no voter has a volume, it also
// adds the volume that the last recovery used, if that still exists.
func (s *State) addPresentData(ctx context.Context, from client.Reader) error {
	for _, m := range s.Members {
		if hasPresentData(m) {
			s.addVolume(m.Claim, m)
		}
	}
	hasVoter := slices.ContainsFunc(s.RecoverySources, func(r *RecoverySource) bool { return r.Voter })
	for _, claim := range s.Orphans {
		s.addVolume(claim, nil)
	}
	if r := s.Cluster.Status.Recovery; r != nil && r.Data != nil && !hasVoter {
		if i := slices.IndexFunc(s.SetAside, func(c *corev1.PersistentVolumeClaim) bool { return c.Name == r.Data.Name }); i >= 0 {
			s.addVolume(s.SetAside[i], nil)
		}
	}
	return s.addLastSnapshot(ctx, from)
}

func hasPresentData(m *Member) bool {
	hasData := m.Claim != nil && (m.Object.Status.Incarnation != nil || m.Object.Spec.Bootstrap)
	f := m.Object.Status.Failure
	return hasData && (f == nil || !f.NodeOff) && !isRemoved(m.Object)
}

func (s *State) addLastSnapshot(ctx context.Context, from client.Reader) error {
	last := s.Cluster.Status.LastSnapshot
	if last == nil {
		return nil
	}
	if err := s.addSnapshot(ctx, from, last.Name); err != nil {
		return err
	}
	if snapshot := s.RecoverySources[len(s.RecoverySources)-1]; snapshot.State != plan.Unreadable {
		snapshot.State = plan.Read // no Pod has to read it: it was checked when it was saved, and is needed only if no volume is newer
	}
	return nil
}

// recoveryRequest returns the recovery that is carried out, or that the spec permits now. It returns nil if there is none.
func (s *State) recoveryRequest(now time.Time) *v1alpha2.RecoverySpec {
	if s.isRecoveryRequested(now) {
		return s.Cluster.Spec.Recovery
	}
	if r := resource.ActiveRecovery(s.Cluster); r != nil {
		return &r.Request
	}
	return nil
}

// isRecoveryRequested reports whether the spec has a valid token that was not used yet.
func (s *State) isRecoveryRequested(now time.Time) bool {
	request := s.Cluster.Spec.Recovery
	if request == nil {
		return false
	}
	kind, number, ok := resource.ParseRecoveryToken(request.Token, s.Cluster.UID)
	switch {
	case !ok:
		return false
	case kind == resource.QuorumToken:
		return s.Cluster.Status.QuorumLoss != nil && s.Cluster.Status.QuorumLoss.Token == request.Token
	case s.Cluster.Status.ObservedGeneration == 0: // the status may be lost, so it is unknown whether the token was used
		return false
	}
	return number > resource.LastRecoveryNumber(s.Cluster) && number <= now.Add(clockSkew).Unix()
}

func (s *State) addSnapshot(ctx context.Context, from client.Reader, name string) error {
	found := &v1alpha2.MemberRestore{}
	usable, err := s.findUsableSnapshot(ctx, from, name, found)
	if err != nil {
		return err
	}
	source := s.addSource(name, found)
	if found.Artifact != nil {
		source.Revision = found.Artifact.Revision
	}
	if usable.Obstacle != "" {
		source.State, source.Why, source.Restore = plan.Unreadable, usable.Obstacle, nil
	}
	return nil
}

// addVolumes adds the named volumes, of present or earlier members, as sources. A volume that is unknown or being deleted is added as
// unreadable.
func (s *State) addVolumes(names []string) {
	claims := slices.Concat(s.SetAside, s.Orphans)
	for _, m := range s.Members {
		if m.Claim != nil {
			claims = append(claims, m.Claim)
		}
	}
	for _, name := range names {
		i := slices.IndexFunc(claims, func(c *corev1.PersistentVolumeClaim) bool { return c.Name == name })
		if i < 0 {
			missing := s.addSource(name, nil)
			missing.State, missing.Why = plan.Unreadable, "this cluster has no PersistentVolumeClaim of this name"
			continue
		}
		source := s.addVolume(claims[i], s.Find(claims[i].Labels[v1alpha2.LabelMember]))
		if claims[i].DeletionTimestamp != nil {
			source.State, source.Why = plan.Unreadable, "it is being deleted"
		}
	}
}

func (s *State) addVolume(claim *corev1.PersistentVolumeClaim, m *Member) *RecoverySource {
	source := s.addSource(claim.Name, resource.RestoreMemberData(claim))
	if m != nil && m.Claim == claim {
		source.InUse = m.Pod != nil
		source.Voter = wasVoter(m)
		if st := m.Answer.Status; st != nil {
			source.Revision = max(source.Revision, st.Revision)
		}
	}
	if claim.DeletionTimestamp != nil && !source.InUse {
		source.State, source.Why = plan.Unreadable, "it is being deleted"
	}
	return source
}

// addSource adds a copy of the data to RecoverySources. If there is a Pod that inspects this copy (a "reader"), it sets the Pod's result.
// A result is outdated unless the Pod was created with the token of the active recovery, or without a token if none is active.
func (s *State) addSource(name string, restore *v1alpha2.MemberRestore) *RecoverySource {
	source := &RecoverySource{DataSource: plan.DataSource{Name: name}, Restore: restore}
	s.RecoverySources = append(s.RecoverySources, source)
	reader := resource.ReaderName(s.Cluster.Name, name)
	i := slices.IndexFunc(s.readers, func(p *corev1.Pod) bool { return p.Name == reader })
	if i < 0 {
		return source
	}
	source.setResult(s.readers[i])
	token := ""
	if r := resource.ActiveRecovery(s.Cluster); r != nil {
		token = r.Request.Token
	}
	if s.readers[i].DeletionTimestamp != nil {
		source.State, source.Why = plan.Reading, ": waiting for the Pod of an earlier attempt to stop"
	} else if s.readers[i].Annotations[v1alpha2.AnnotationRecovery] != token {
		source.State = plan.Outdated
	}
	return source
}

// setResult sets the result of the Pod that reads the data. A Pod that ended without a result is created again.
func (s *RecoverySource) setResult(pod *corev1.Pod) {
	s.Reader, s.State = pod.Name, plan.Reading
	for _, c := range pod.Status.ContainerStatuses {
		if c.Name != resource.AgentContainer || c.State.Terminated == nil {
			continue
		}
		switch report := task.ParseReport(c.State.Terminated.Message); {
		case report.Succeeded:
			s.State = plan.Read
			if s.Read = report.Member; s.Read != nil {
				s.ClusterID, s.Term, s.Index, s.Revision = s.Read.ClusterID, s.Read.Term, s.Read.Index, s.Read.Revision
			}
		case report.Reason == task.Interrupted:
			s.State = plan.Outdated
		default:
			s.State, s.Why = plan.Unreadable, OneLine(fmt.Sprintf("%s: %s", report.Reason, report.Message))
		}
		return
	}
	if pod.Status.Phase == corev1.PodFailed {
		s.State = plan.Outdated
	} else if why := cmp.Or(unscheduledReason(pod), waitingReason(pod)); why != "" {
		s.Why = ": " + why
	}
}

// buildRecovery returns the input for the decisions about a recovery.
func (s *State) buildRecovery(now time.Time) plan.Recovery {
	r := plan.Recovery{Requested: s.isRecoveryRequested(now)}
	r.NodesOff, r.Force = resource.RecoveryConsent(s.Cluster)
	if last := s.Cluster.Status.Recovery; last != nil {
		r.Phase = plan.RecoveryPhase(last.Phase)
		if last.Data != nil {
			r.Agreed = last.Data.Name
		}
	}
	if asked := s.Cluster.Spec.Recovery; r.Requested {
		kind, _, _ := resource.ParseRecoveryToken(asked.Token, s.Cluster.UID)
		r.AfterLoss, r.Force, r.NodesOff = kind == resource.QuorumToken, asked.Force, asked.NodesOff
		r.NamesData = asked.SnapshotRef != nil || asked.Source != nil || asked.Volumes != nil
	}
	for _, source := range s.RecoverySources {
		r.Sources = append(r.Sources, source.DataSource)
	}
	for _, pod := range s.readers {
		if pod.DeletionTimestamp == nil {
			r.Readers = append(r.Readers, pod.Name)
		}
	}
	return r
}

// FindRecoverySource returns the copy of the data with this name. It panics if there is none.
func (s *State) FindRecoverySource(name string) *RecoverySource {
	return s.RecoverySources[slices.IndexFunc(s.RecoverySources, func(r *RecoverySource) bool { return r.Name == name })]
}

// earlierReadings returns the copies of the data that status.quorumLoss and the active recovery describe.
func (s *State) earlierReadings() (all []*v1alpha2.RecoveryData) {
	if loss := s.Cluster.Status.QuorumLoss; loss != nil && loss.Data != nil {
		all = append(all, loss.Data)
	}
	if r := resource.ActiveRecovery(s.Cluster); r != nil && r.Data != nil {
		all = append(all, r.Data)
	}
	return all
}

// DescribeData returns what is known about a copy of the data, for the status.
func (s *State) DescribeData(source *RecoverySource) *v1alpha2.RecoveryData {
	data := &v1alpha2.RecoveryData{Name: source.Name, Revision: source.Revision}
	if source.Read == nil {
		if last := s.Cluster.Status.LastSnapshot; last != nil && last.Name == source.Name {
			data.WrittenAt = &last.CompletedAt
		}
		return data
	}
	data.WrittenAt = &metav1.Time{Time: source.Read.WrittenAt}
	// etcd also writes when it stops, so the earliest recorded time is closest to the last write of a client.
	for _, before := range s.earlierReadings() {
		if before.Name == data.Name && before.WrittenAt != nil && before.WrittenAt.Before(data.WrittenAt) {
			data.WrittenAt = before.WrittenAt
		}
	}
	data.Complete = s.isRecoveryComplete()
	return data
}

// isRecoveryComplete reports whether the logs of enough voters were read to be sure that the newest one has every acknowledged write.
func (s *State) isRecoveryComplete() bool {
	logs, voters := 0, 0
	for _, m := range s.Members {
		if wasVoter(m) {
			voters++
		}
	}
	for _, source := range s.RecoverySources {
		if source.Voter && source.State == plan.Read && source.Read != nil {
			logs++
		}
	}
	return plan.IsDataComplete(voters, logs)
}

func wasVoter(m *Member) bool { return m.Object.Status.IsVoter || m.Object.Spec.Bootstrap }
