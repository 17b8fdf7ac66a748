package migrate

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

var (
	clusterName = regexp.MustCompile(`^[a-z]([-a-z0-9]{0,54}[a-z0-9])?$`)
	etcdVersion = regexp.MustCompile(`^3\.[5-9]\.[0-9]+$`)
)

// check returns the reasons not to migrate a cluster, each with advice for the user. statuses has the status of each Pod's etcd.
// The check runs only before the migration changes anything.
func check(s *Source, statuses map[string]probeResult, force bool) (reasons []string) {
	refuse := func(format string, args ...any) {
		if reason := fmt.Sprintf(format, args...); reason != "" && !slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
		}
	}
	if !clusterName.MatchString(s.name()) {
		refuse("the operator accepts only cluster names of at most 56 lowercase letters, digits and hyphens: move the data with a " +
			"snapshot instead")
	}
	reasons = append(reasons, s.conflicts...)
	if name := identity.ClientServiceName(s.name()); s.clientService() == name || s.StatefulSet.Spec.ServiceName == name {
		refuse("the operator needs the name of Service %s for its own client Service: rename the existing Service first", name)
	}
	if s.manager != "" && !force {
		refuse("the EtcdCluster comes from %[1]s, which may create it again: remove it from %[1]s in a way that keeps the object in "+
			"Kubernetes, and then use --force", s.manager)
	}
	if len(s.Pods) == 0 {
		refuse("no member is running: scale the cluster up first")
	}
	for _, pod := range s.Pods {
		for _, reason := range checkPod(s, &pod, statuses[pod.Name].status.Version) {
			refuse("%s", reason)
		}
	}
	refuse("%s", checkVolumes(s))
	refuse("%s", checkDesiredVersion(s))
	for _, reason := range checkMembers(s, statuses) {
		refuse("%s", reason)
	}
	return reasons
}

// runningVersion returns the version of etcd in the first Pod. The stored Secret of a migration may lack s.Running. The tag of the
// image is then the version.
func (s *Source) runningVersion() string {
	if len(s.Pods) == 0 {
		return ""
	}
	return cmp.Or(s.Running, memberpod.VersionOf(&s.Pods[0]))
}

// checkDesiredVersion returns why the new cluster cannot have the version in --version or, without that flag, the
// running version. It returns an empty string if the version is acceptable.
func checkDesiredVersion(s *Source) string {
	from, known := etcdversion.Parse(s.runningVersion())
	to, requested := etcdversion.Parse(s.Version)
	if known && requested {
		if refusal := etcdversion.CheckChange(from, to, false).Refusal; refusal != "" {
			return refusal
		}
	}
	if version := cmp.Or(s.Version, s.runningVersion()); versionWithoutProbes.MatchString(version) {
		return fmt.Sprintf("the operator does not accept etcd %s, because this version does not support its readiness probe: add --version %s; "+
			"the takeover still restarts no member, but the operator then restarts them one at a time with that version", version,
			etcdversion.Minors[0].Newest())
	}
	return ""
}

// checkVolumes returns an error message if members share a volume, or an empty string.
func checkVolumes(s *Source) string {
	users := map[string]int{}
	for _, pod := range s.Pods {
		if data, found := s.dataOf(&pod); found {
			users[data.pvc]++
		}
	}
	for pvc, n := range users {
		if n > 1 {
			return fmt.Sprintf("the members share the PVC %s, but the operator needs one for each member: move the data with a "+
				"snapshot instead", pvc)
		}
	}
	return ""
}

// checkMembers returns what is wrong with the members in etcd.
func checkMembers(s *Source, statuses map[string]probeResult) (reasons []string) {
	if reason := checkClusterIDs(s, statuses); reason != "" {
		return []string{reason} // the member list describes only one of the clusters, and would blame the members of the others
	}
	for _, pod := range s.Pods {
		reasons = append(reasons, checkMember(s, pod.Name, statuses[pod.Name]))
	}
	for _, m := range s.Etcd.Members {
		reasons = append(reasons, checkListed(s, m))
	}
	return reasons
}

// checkClusterIDs returns an error message if the members belong to different etcd clusters, or an empty string.
func checkClusterIDs(s *Source, statuses map[string]probeResult) string {
	pods := map[uint64][]string{}
	for _, pod := range s.Pods {
		if id := statuses[pod.Name].status.ClusterID; id != 0 { // the member has responded
			pods[id] = append(pods[id], pod.Name)
		}
	}
	if len(pods) < 2 {
		return ""
	}
	var clusters []string
	for _, id := range slices.Sorted(maps.Keys(pods)) {
		clusters = append(clusters, fmt.Sprintf("%s to %x", strings.Join(pods[id], " and "), id))
	}
	return fmt.Sprintf("the Pods belong to different etcd clusters (%s): find out which one has your data, and let the other Pods join it "+
		"first, or copy its data with \"etcd-migrate from\"", strings.Join(clusters, ", "))
}

// checkMember returns what is wrong with a member in etcd, or an empty string.
func checkMember(s *Source, pod string, a probeResult) string {
	switch m := s.member(pod); {
	case a.err != nil:
		return fmt.Sprintf("%s does not respond: repair it first (%v)", pod, a.err)
	case m == nil:
		return fmt.Sprintf("etcd does not list %s as a member: add the member, or scale the StatefulSet down", pod)
	case m.Learner:
		return pod + " is still a learner: wait until it is promoted to a voter"
	case len(a.status.Alarms) > 0:
		return fmt.Sprintf("%s reports the alarm %s: resolve it first", pod, a.status.Alarms[0].Type)
	}
	return ""
}

// checkListed returns what is wrong with an entry of etcd's member list, or an empty string.
func checkListed(s *Source, m etcd.Member) string {
	if slices.ContainsFunc(s.Pods, func(p corev1.Pod) bool { return p.Name == m.Name }) {
		return ""
	}
	if m.Name == "" { // it may have a Pod that is starting
		return fmt.Sprintf("etcd lists the member %x, which has never started: wait until its Pod runs; if it has none, remove the member "+
			"with etcdctl", m.ID)
	}
	return fmt.Sprintf("etcd lists the member %x (%s), which has no Pod: remove it with etcdctl, or bring its Pod back", m.ID, m.Name)
}

// checkPod returns the reasons why the operator could not take a Pod over. running is the version that etcd reports, or
// empty if it does not respond.
func checkPod(s *Source, pod *corev1.Pod, running string) (reasons []string) {
	refuse := func(format string, args ...any) { reasons = append(reasons, pod.Name+" "+fmt.Sprintf(format, args...)) }
	if !kube.IsReady(pod) {
		refuse("is not ready: repair it first")
	}
	startsEtcd := memberpod.IsInheritedPod(pod)
	switch c := pod.Spec.Containers[0]; {
	case len(pod.Spec.Containers) != 1 || c.Name != memberpod.EtcdContainer:
		refuse("has other containers than etcd, which new members would lack: remove them first")
	case !startsEtcd:
		through := append(slices.Clone(c.Command), "the entrypoint of its image")[0]
		refuse("starts etcd through %s, which hides its flags: set the command of the container to etcd first, or move the data with a "+
			"snapshot", through)
	}
	if version := cmp.Or(running, memberpod.VersionOf(pod)); version != "" && !etcdVersion.MatchString(version) {
		refuse("runs etcd %s, which the operator does not support: change to etcd 3.5.11 or a later release first, or move the data with a "+
			"snapshot", version)
	}
	if _, found := s.dataOf(pod); !found && startsEtcd { // a wrapper script may hide the data directory, and is reported above
		refuse("does not keep its data in the root of a volume: move the data with a snapshot instead")
	}
	return reasons
}

// managedBy returns the tool that would create the EtcdCluster again, or an empty string.
func managedBy(o client.Object) string {
	if _, found := o.GetAnnotations()[helmReleaseName]; found {
		return "a Helm release"
	}
	return gitOpsTool(o)
}
