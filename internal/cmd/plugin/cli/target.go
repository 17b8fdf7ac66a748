package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// Target is the cluster or the member for a command that sends requests to etcd directly, such as defrag.
type Target struct {
	*Session
	AnyUser bool   // the command works without the role root
	Pod     string // --pod: the member to work on; the name of the cluster may then be left out

	// Observer is created by the first call of Find, and then reused to keep its connections.
	Observer *remote.Observer
}

// Command returns a command whose argument is a cluster, or a member in --pod.
func (m *Target) Command(
	use, short, long, example string, run func(ctx context.Context, o *remote.Observation) error,
) *cobra.Command {
	cmd := &cobra.Command{
		Use: use, Short: short, Long: long, Example: example, Annotations: RequiresPermissions(ReadPermissions),
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: m.CompleteCluster,
		RunE: func(cmd *cobra.Command, args []string) error {
			o, err := m.Find(cmd.Context(), args)
			if err != nil {
				return err
			}
			return run(cmd.Context(), o)
		},
	}
	cmd.Flags().StringVarP(&m.Pod, "pod", "p", "", "Only this member, by the name of its Pod. The name of the cluster can then be left out")
	return cmd
}

// Find observes the cluster that the arguments or --pod name. It fails if the cluster is paused, if no member can be reached, or if --pod
// is not one of its members.
func (m *Target) Find(ctx context.Context, args []string) (*remote.Observation, error) {
	key, err := m.findKey(ctx, args)
	if err != nil {
		return nil, err
	}
	o, err := m.Observer.Observe(ctx, key)
	if err != nil {
		return nil, err
	}
	if remote.DesiredMembers(o.Cluster) == 0 {
		return nil, fmt.Errorf("%s is paused: set spec.replicas above 0 to resume it", key.Name)
	}
	if o.PlannerInput.Standby.Wanted {
		return nil, fmt.Errorf("%s is a standby: etcd does not run until it is promoted", key.Name)
	}
	if o.Unreachable != nil {
		return nil, fmt.Errorf("reach the members: %w", o.Unreachable)
	}
	if slices.Contains(o.State.Spares, o.State.Find(m.Pod)) {
		return nil, fmt.Errorf("%s is the spare, which rejects most requests: choose one of %s", m.Pod, strings.Join(o.MemberNames(), ", "))
	}
	if m.Pod != "" && o.State.Find(m.Pod) == nil {
		return nil, o.NotAMember(m.Pod)
	}
	return o, nil
}

// findKey returns the namespace and name of the cluster that the arguments or --pod name. Its first call connects to Kubernetes.
func (m *Target) findKey(ctx context.Context, args []string) (key types.NamespacedName, err error) {
	if m.Observer == nil {
		if m.Observer, err = m.NewObserver(); err != nil {
			return key, err
		}
		m.Observer.AnyUser = m.AnyUser
	}
	switch {
	case len(args) > 0:
		return m.ClusterKey(args[0])
	case m.Pod == "":
		return key, errors.New("name a cluster, or a member with --pod")
	}
	return m.ClusterOf(ctx, m.Observer.Reader, m.Pod)
}

// ClusterOf returns the cluster of a member.
func (s *Session) ClusterOf(ctx context.Context, reader client.Reader, pod string) (types.NamespacedName, error) {
	namespace, err := s.Namespace()
	if err != nil {
		return types.NamespacedName{}, err
	}
	member := &v1alpha2.EtcdMember{}
	if err := reader.Get(ctx, types.NamespacedName{Namespace: namespace, Name: pod}, member); err != nil {
		return types.NamespacedName{}, fmt.Errorf("find the cluster of %s: %w", pod, err)
	}
	return types.NamespacedName{Namespace: namespace, Name: member.Spec.ClusterName}, nil
}

// SelectedVoters returns the healthy voters, the leader last, or only the one in --pod.
func (m *Target) SelectedVoters(o *remote.Observation) []*observe.Member {
	return slices.DeleteFunc(o.UsableVoters(), func(member *observe.Member) bool { return m.Pod != "" && member.Object.Name != m.Pod })
}

// KeyEditor connects to a voter of the named cluster, to read and change its keys.
func (m *Target) KeyEditor(ctx context.Context, cluster string) (etcd.KeyEditor, *v1alpha2.EtcdCluster, error) {
	o, err := m.Find(ctx, []string{cluster})
	if err != nil {
		return nil, nil, err
	}
	voter, err := o.AnyVoter()
	if err != nil {
		return nil, nil, err
	}
	editor, able := etcd.KeyEditorOf(voter)
	if !able {
		return nil, nil, errors.New("this connection to etcd does not support changing keys")
	}
	return editor, o.Cluster, nil
}
