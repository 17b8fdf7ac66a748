package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
)

// Namespace returns the namespace in --namespace, or else that of the kubeconfig.
func (s *Session) Namespace() (string, error) {
	namespace, _, err := s.flags.ToRawKubeConfigLoader().Namespace()
	if err != nil {
		return "", fmt.Errorf("read kubeconfig: %w", err)
	}
	return namespace, nil
}

// ClusterKey returns the namespace and name of the cluster that an argument refers to.
func (s *Session) ClusterKey(arg string) (types.NamespacedName, error) {
	name, err := ClusterName(arg)
	if err != nil {
		return types.NamespacedName{}, err
	}
	namespace, err := s.Namespace()
	return types.NamespacedName{Namespace: namespace, Name: name}, err
}

// TrimKind turns kubectl's KIND/NAME into NAME if KIND is one of kinds, or its plural. It returns other text unchanged.
func TrimKind(text string, kinds ...string) string {
	kind, name, typed := strings.Cut(text, "/")
	kind = strings.TrimSuffix(strings.ToLower(kind), "."+v1alpha2.GroupVersion.Group)
	matches := func(k string) bool {
		isPlural := kind == k+"s" && k != "etcd" // "etcds" is the short name of EtcdSnapshots
		return kind == k || isPlural
	}
	if typed && slices.ContainsFunc(kinds, matches) {
		return name
	}
	return text
}

// ClusterName parses NAME, etcd/NAME and etcdcluster/NAME.
func ClusterName(arg string) (string, error) {
	name := TrimKind(arg, "etcd", "etcdcluster")
	if strings.Contains(name, "/") {
		return "", fmt.Errorf("%q is not an EtcdCluster: use the name of a cluster, as NAME or etcdcluster/NAME", arg)
	}
	return name, nil
}

// CompleteCluster completes the first argument with the names of the clusters in the namespace.
func (s *Session) CompleteCluster(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	reader, err := s.Kubernetes()
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	namespace, err := s.Namespace()
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	all, err := remote.ListClusters(cmd.Context(), reader, namespace)
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	names := make([]string, len(all))
	for i := range all {
		names[i] = all[i].Name
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}

// CompleteFlag sets the values that the shell completes for a flag.
func CompleteFlag(cmd *cobra.Command, flag string, values ...string) {
	// Registering fails only for a flag that does not exist, which every test would notice.
	_ = cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
}

// ExclusiveFlags makes two flags mutually exclusive, with a clearer error than Cobra's.
func ExclusiveFlags(cmd *cobra.Command, one, other string) {
	cmd.MarkFlagsMutuallyExclusive(one, other) // the shell completes only one of them
	check := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed(one) && cmd.Flags().Changed(other) {
			return fmt.Errorf("use either --%s or --%s", one, other)
		}
		return check(cmd, args)
	}
}
