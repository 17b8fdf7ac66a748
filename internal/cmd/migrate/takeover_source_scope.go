package migrate

import (
	"errors"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// errOutOfScope is a reason not to migrate one cluster. It does not abort the command, so one tenant cannot block the others.
var errOutOfScope = errors.New("the command would touch objects outside this cluster")

// checkStored fails unless a stored Source describes only the cluster with this key. Each user of the namespace can write such a Secret,
// and the command creates and changes its objects with more RBAC permissions than they have.
func (s *Source) checkStored(key types.NamespacedName) error {
	switch {
	case s.Cluster == nil || client.ObjectKeyFromObject(s.Cluster) != key || s.Cluster.GroupVersionKind() != s.operator().kind:
		return fmt.Errorf("%w: the Secret has no earlier EtcdCluster %s", errOutOfScope, key)
	case !s.hasAllMembers():
		return fmt.Errorf("%w: the stored Pods, PVCs and members do not match", errOutOfScope)
	}
	for _, o := range s.Schedules {
		if o.GroupVersionKind() != s.operator().kind.GroupVersion().WithKind("EtcdBackupSchedule") {
			return fmt.Errorf("%w: the Secret lists the %s %s", errOutOfScope, o.GetKind(), o.GetName())
		}
	}
	for _, o := range s.objects() {
		if o.GetNamespace() != key.Namespace {
			return fmt.Errorf("%w: the Secret lists %s", errOutOfScope, client.ObjectKeyFromObject(o))
		}
	}
	return s.checkHosts()
}

func (s *Source) hasAllMembers() bool {
	for _, pod := range s.Pods {
		if len(pod.Spec.Containers) == 0 || s.member(pod.Name) == nil {
			return false
		}
	}
	for _, m := range s.Etcd.Members {
		if len(m.PeerURLs) == 0 {
			return false
		}
	}
	return len(s.Pods) > 0 && len(s.PVCs) == len(s.Pods)
}

// objects returns what a migration changes besides the source EtcdCluster.
func (s *Source) objects() []client.Object {
	all := slices.Concat(objectsOf(s.Services), objectsOf(s.Pods), objectsOf(s.PVCs), objectsOf(s.Schedules))
	all = append(all, &s.StatefulSet)
	if s.PDB != nil {
		all = append(all, s.PDB)
	}
	if s.ConfigMap != nil {
		all = append(all, s.ConfigMap)
	}
	return all
}

func objectsOf[T any, P interface {
	*T
	client.Object
}](items []T) (all []client.Object) {
	for i := range items {
		all = append(all, P(&items[i]))
	}
	return all
}

// checkHosts rejects a name with dots or other characters that could make a member's endpoint resolve to another namespace.
func (s *Source) checkHosts() error {
	for _, pod := range s.Pods {
		for _, name := range []string{pod.Name, s.StatefulSet.Spec.ServiceName} {
			if name != "" && len(validation.IsDNS1123Label(name)) > 0 {
				return fmt.Errorf("%w: %q cannot be part of a member's host name", errOutOfScope, name)
			}
		}
	}
	return nil
}
