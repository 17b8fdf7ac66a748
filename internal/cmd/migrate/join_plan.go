package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/cmd/upload"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/storage"
	"github.com/cozystack/etcd-operator/internal/textfile"
)

// oldEtcd is what the command has found out about the etcd to join.
type oldEtcd struct {
	workload
	settings       []*settings // of the Pods, in their order
	endpoints      []string    // one for each member
	target         etcd.Target // the first endpoint
	list           etcd.MemberList
	statuses       []etcd.Status // in the order of the endpoints
	authentication bool
	planes         map[identity.Plane]*oldPlane
	isInOtherJoin  bool         // another EtcdCluster is already joining it
	release        *helmRelease // nil unless Helm has installed the source
}

// first returns the settings of one member. They are empty for members outside Kubernetes.
func (o *oldEtcd) first() *settings {
	if len(o.settings) == 0 {
		return &settings{pod: &corev1.Pod{}, container: &corev1.Container{}}
	}
	return o.settings[0]
}

// dialOld connects to an old member. It also reaches Pods that have no DNS name.
func (j *joiner) dialOld(ctx context.Context, address string) (net.Conn, error) {
	_, port, _ := net.SplitHostPort(address)
	for _, s := range j.old.settings {
		if strings.HasSuffix(s.endpoint(), "//"+address) {
			return j.dialPod(ctx, client.ObjectKeyFromObject(s.pod), port)
		}
	}
	return j.dial(ctx, address)
}

// inspect reads the old etcd, and fills in the new EtcdCluster (draft) and the record of the old one. It changes nothing. Each part uses
// what the earlier ones have found.
func (j *joiner) inspect(ctx context.Context) error {
	for _, part := range []func(context.Context) error{
		j.readPods, j.readCertificates, j.readAccess, j.probeMembers, j.draftCluster, j.checkNetwork, j.findServices, j.checkGuards,
	} {
		if err := part(ctx); err != nil {
			return err
		}
	}
	j.checkMembers()
	j.checkSpec()
	j.checkTLS(ctx)
	j.checkStopHook()
	if j.old.authentication {
		j.checkRoot(ctx, j.api, j.old.target)
		j.noteReauthentication()
	}
	j.record.OldSecrets = j.old.first().secrets
	j.record.NewSecrets = slices.Sorted(maps.Keys(j.secrets))
	return nil
}

func (j *joiner) readPods(ctx context.Context) (err error) {
	if j.record.Source.Kind == kindMachines {
		j.old.endpoints = strings.Split(j.record.Source.Name, ",")
		j.note("the machines have to resolve %s and reach these Pods, without NAT", identity.HostOfNewMember(j.cluster, "*"))
		j.note("clients need the address of the new cluster before you stop the machines")
		return nil
	}
	if j.old.workload, err = j.readWorkload(ctx); err != nil {
		return err
	}
	if len(j.old.pods) == 0 {
		return fmt.Errorf("%s has no running Pod", j.record.Source)
	}
	for i := range j.old.pods {
		pod := &j.old.pods[i]
		if !kube.IsReady(pod) {
			return fmt.Errorf("the Pod %s is not ready: repair it first", pod.Name)
		}
		s, err := j.api.readSettings(ctx, pod)
		if err != nil {
			return err
		}
		j.old.settings = append(j.old.settings, s)
		j.old.endpoints = append(j.old.endpoints, s.endpoint())
	}
	return nil
}

// readAccess builds the target for the old etcd. Credentials that the flags do not give come from the old members' Secrets.
func (j *joiner) readAccess(ctx context.Context) (err error) {
	target := &j.old.target
	if *target, err = j.access.target(); err != nil {
		return err
	}
	// Read the password even with --user: reading records its Secret in OldSecrets, so that "helm uninstall" later keeps it.
	password, err := j.findPassword(ctx)
	if err != nil {
		return fmt.Errorf("read the password of root: %w", err)
	}
	target.Endpoint = j.old.endpoints[0]
	if target.Username == "" && password != "" {
		target.Username = etcd.Root
		target.Password = etcd.NewSecret(password)
	}
	if !identity.IsSecure(target.Endpoint) {
		target.TLS = nil
		return nil
	}
	return j.secureAccess(target)
}

func (j *joiner) findPassword(ctx context.Context) (string, error) {
	s := j.old.first()
	if c := j.old.cluster; c != nil && c.Spec.Auth != nil && c.Spec.Auth.RootCredentialsSecretRef != nil {
		data, err := s.readData(ctx, c.Spec.Auth.RootCredentialsSecretRef.Name, "")
		return data[intent.PasswordKey(c.Spec.Auth.RootPasswordKey)], err
	}
	text, err := s.readFile(ctx, s.flags["root-password-file"])
	return cmp.Or(strings.TrimRight(string(text), "\n"), s.flags["root-password"]), err
}

// probeMembers reads the member list, and the status of every member.
func (j *joiner) probeMembers(ctx context.Context) error {
	old := &j.old
	if j.access.passwordFile != "" {
		old.target.Password = j.api.choosePassword(ctx, old.target)
	}
	err := j.api.call(ctx, old.target, func(ctx context.Context, member etcd.Client) (err error) {
		if old.authentication, err = checkAccess(ctx, member); err == nil {
			old.list, err = member.Members(ctx)
		}
		return err
	})
	if errors.Is(err, etcd.ErrAuthFailed) {
		err = fmt.Errorf("%w%s", err, textfile.Hint("the password", old.target.Password.Reveal()))
	}
	if err != nil {
		return fmt.Errorf("query %s: %w", old.target.Endpoint, j.access.explainFailure(err))
	}
	for _, endpoint := range old.endpoints {
		if err := j.probeMember(ctx, endpoint); err != nil {
			return err
		}
	}
	for _, m := range old.list.Members { // users may name only some machines
		if len(old.pods) > 0 || old.hasStatusOf(m.ID) || len(m.ClientURLs) == 0 {
			continue
		}
		old.endpoints = append(old.endpoints, m.ClientURLs[0])
		if err := j.probeMember(ctx, m.ClientURLs[0]); err != nil {
			return err
		}
	}
	return nil
}

func (j *joiner) probeMember(ctx context.Context, endpoint string) error {
	target := j.old.target
	target.Endpoint = endpoint
	return j.api.call(ctx, target, func(ctx context.Context, member etcd.Client) error {
		status, err := member.Status(ctx)
		if err != nil {
			return fmt.Errorf("query %s: %w", endpoint, j.access.explainFailure(err))
		}
		if j.old.hasStatusOf(status.MemberID) {
			j.refuse("%s reaches the same member as another endpoint: list each member once, by its own address", endpoint)
		}
		status.DBSizeQuota = j.api.quotaOf(ctx, target, status)
		j.old.statuses = append(j.old.statuses, status)
		return nil
	})
}

func (o *oldEtcd) hasStatusOf(id uint64) bool {
	return slices.ContainsFunc(o.statuses, func(s etcd.Status) bool { return s.MemberID == id })
}

// checkMembers checks that all members are healthy voters of one cluster, and records them.
func (j *joiner) checkMembers() {
	old := &j.old
	for _, m := range old.list.Members {
		switch {
		case old.isInOtherJoin: // the unknown members are the other join's new members
		case m.Learner:
			j.refuse(`%s is a learner, and etcd allows only one: disable the spare, or wait for its promotion. If it is abandoned, run `+
				`"etcdctl member remove %x"`, cmp.Or(m.Name, m.PeerURLs[0]), m.ID)
		case !old.hasStatusOf(m.ID):
			j.refuse(`etcd lists the member %s, which is not in the source: start it, or run "etcdctl member remove %x"`, m.PeerURLs[0], m.ID)
		}
		j.checkPeerURL(m)
	}
	for i, status := range old.statuses {
		at := slices.IndexFunc(old.list.Members, func(m etcd.Member) bool { return m.ID == status.MemberID })
		if at < 0 || status.ClusterID != old.list.ClusterID {
			j.refuse("%s belongs to a different etcd cluster than %s: find out which one has your data", old.endpoints[i], old.endpoints[0])
			continue
		}
		if len(status.Alarms) > 0 {
			j.refuse(`etcd has the alarm %s: remove its cause, and run "etcdctl alarm disarm"`, status.Alarms[0].Type)
		}
		m := oldMember{Name: old.list.Members[at].Name, PeerURL: old.list.Members[at].PeerURLs[0]}
		if len(old.pods) > 0 {
			m.Pod = old.pods[i].Name
			m.Hostname = old.pods[i].Spec.Hostname
		}
		j.record.Members = append(j.record.Members, m)
	}
	if len(old.statuses) == 1 {
		j.note("during --finish, etcd temporarily has two voters, so the failure of either loses the quorum")
	}
}

// checkPeerURL refuses a member that new members could not connect to.
func (j *joiner) checkPeerURL(m etcd.Member) {
	host, _ := splitURL(m.PeerURLs[0])
	isShort := strings.Count(host, ".") < 2 && net.ParseIP(host) == nil && j.changesNamespace()
	if isLocal(host) || isShort {
		j.refuse(`new members cannot reach %s at %s: run "etcdctl member update %x --peer-urls=URL" with its fully qualified name`,
			m.Name, m.PeerURLs[0], m.ID)
	}
	if identity.IsSecure(m.PeerURLs[0]) != j.old.hasPeerTLS() {
		j.refuse("only some old members use peer TLS: complete that change first")
	}
}

func isLocal(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip.IsLoopback() || ip.IsUnspecified()
}

func (j *joiner) changesNamespace() bool {
	return j.record.Source.Kind != kindMachines && j.record.Source.Namespace != j.cluster.Namespace
}

// quota returns the highest quota of the old members. A new member with a lower one could raise NOSPACE for the whole cluster.
func (o *oldEtcd) quota() (highest int64) {
	options, _ := o.first().options()
	for _, status := range o.statuses {
		highest = max(highest, cmp.Or(status.DBSizeQuota, intent.Quota(options, apiresource.Quantity{})))
	}
	return highest
}

func (j *joiner) draftCluster(ctx context.Context) error {
	old, spec := &j.old, &j.cluster.Spec
	if err := j.inheritSpec(ctx); err != nil {
		return err
	}
	spec.Replicas = new(int32(max(len(old.list.Members), 3) | 1)) // odd, and at least 3
	spec.Version = old.statuses[0].Version
	if versionWithoutProbes.MatchString(spec.Version) {
		spec.Version = remote.ListedImages(ctx, j.api).NewestOr(upload.VersionFor(spec.Version))
	}
	if _, port := splitURL(old.target.Endpoint); port != identity.ClientPort && len(old.pods) > 0 {
		spec.ClientService = &v1alpha2.ClientServiceSpec{Port: port} // the old Pod DNS names will resolve to this Service
	}
	oldSize := spec.Storage.Size
	j.setQuota(old.quota())
	j.draftTLS()
	if old.authentication && (spec.Auth == nil || !spec.Auth.Enabled) {
		j.enableAuth(old.target)
	}
	j.keepSignedTokens(spec)
	if err := j.mergeManifest(j.manifest); err != nil {
		return err
	}
	if !oldSize.IsZero() && spec.Storage.Size.Cmp(oldSize) > 0 && j.specFromFile.Storage.Size.IsZero() {
		j.note("the volumes grow from %s to %s, because a full database has to fit twice", &oldSize, &spec.Storage.Size)
	}
	spec.Join = &v1alpha2.JoinSpec{
		Endpoints: slices.Sorted(slices.Values(old.endpoints)), ClusterID: observe.FormatID(old.list.ClusterID),
		PeerAutoTLS: j.hasSelfSignedPeers(), Stage: v1alpha2.JoinLearn,
	}
	return nil
}

// inheritSpec copies the old members' configuration. It copies no labels, because the old Services would then select the new Pods.
func (j *joiner) inheritSpec(ctx context.Context) error {
	switch j.record.Source.Kind {
	case kindMachines:
		j.inheritOptions(nil)
		return nil
	case kindCluster:
		return j.inheritClusterSpec(ctx)
	}
	s, spec := j.old.first(), &j.cluster.Spec
	pod := s.pod.Spec.DeepCopy()
	var lost []string
	spec.Options, lost = s.options()
	j.noteDroppedFlags(withoutTokenFlag(lost))
	spec.Resources = s.container.Resources
	spec.NodeSelector = pod.NodeSelector
	spec.PriorityClassName = pod.PriorityClassName
	spec.Tolerations = slices.DeleteFunc(pod.Tolerations, isDefaultToleration)
	if pod.Affinity != nil && pod.Affinity.NodeAffinity != nil {
		spec.Affinity = &corev1.Affinity{NodeAffinity: pod.Affinity.NodeAffinity}
	}
	j.note("the new Pods have the operator's image and labels, and none of the old annotations, sidecars, ServiceAccount and " +
		"spread constraints; set up monitoring and backups for them")
	volume, _ := s.volumeOf(s.flags["data-dir"])
	if volume.PersistentVolumeClaim == nil {
		return nil
	}
	pvc := &corev1.PersistentVolumeClaim{}
	err := j.api.get(ctx, s.pod.Namespace, volume.PersistentVolumeClaim.ClaimName, pvc)
	spec.Storage = v1alpha2.StorageSpec{
		Size: pvc.Spec.Resources.Requests[corev1.ResourceStorage], StorageClassName: pvc.Spec.StorageClassName,
		VolumeAttributesClassName:            storage.AttributesClassOf(pvc),
		PersistentVolumeClaimRetentionPolicy: &v1alpha2.PersistentVolumeClaimRetentionPolicy{WhenDeleted: v1alpha2.VolumeRetain},
	}
	return err
}

// isDefaultToleration reports whether Kubernetes adds t to every Pod.
func isDefaultToleration(t corev1.Toleration) bool {
	const defaultSeconds = 300
	isForNodeLoss := t.Key == corev1.TaintNodeNotReady || t.Key == corev1.TaintNodeUnreachable
	return isForNodeLoss && t.TolerationSeconds != nil && *t.TolerationSeconds == defaultSeconds
}

func (j *joiner) inheritClusterSpec(ctx context.Context) error {
	old, spec := j.old.cluster, &j.cluster.Spec
	old.Spec.DeepCopyInto(spec)
	// These belong to the old cluster alone: its data, its certificates and its Services.
	spec.Bootstrap = nil
	spec.Recovery = nil
	spec.TLS = nil
	spec.HeadlessService = ""
	spec.ClientService = nil
	if old.Status.VolumeSize != nil && old.Status.VolumeSize.Cmp(spec.Storage.Size) > 0 {
		spec.Storage.Size = *old.Status.VolumeSize
	}
	j.note("the operator does not heal the old members during the migration")
	j.note("schedules, snapshots and application Secrets stay with the old EtcdCluster: recreate them for the new one")
	if !j.changesNamespace() {
		return nil
	}
	if spec.NetworkPolicy != nil {
		spec.NetworkPolicy.Clients = clientsIn(old.Namespace, spec.NetworkPolicy.Clients)
	}
	for name, keys := range secretKeys(spec) {
		secret := &corev1.Secret{}
		if err := j.api.get(ctx, old.Namespace, name, secret); err != nil {
			return err
		}
		maps.DeleteFunc(secret.Data, func(key string, _ []byte) bool {
			return key != corev1.BasicAuthUsernameKey && !slices.Contains(keys, key)
		})
		j.addSecret(name, secret.Data)
	}
	return nil
}

// checkSpec checks what has to match between old and new members. --file may have changed it.
func (j *joiner) checkSpec() {
	spec := &j.cluster.Spec
	desired, _ := etcdversion.Parse(spec.Version)
	for _, status := range j.old.statuses {
		switch running, _ := etcdversion.Parse(status.Version); {
		case running.LessMinor(etcdversion.Minors[0].Of):
			j.refuse(`the operator cannot join etcd %s: upgrade it to 3.5, or use "etcd-migrate from"`, status.Version)
		case running.MinorString() != desired.MinorString():
			j.refuse("an old member runs etcd %s, and the new ones would run %s: use one minor version, and upgrade later", running, desired)
		}
		if !model.FitsQuota(status.DBSize, j.quota()) {
			j.refuse(`the database nearly fills its quota: run "etcdctl defrag", or raise options.quotaBackendBytes in --file`)
		}
	}
	if j.quota() < j.old.quota() {
		j.refuse("a new member with a lower quota can stop all writes: set options.quotaBackendBytes to at least %d", j.old.quota())
	}
	j.obstacles = append(j.obstacles, spaceWarnings(j.quota(), spec)...)
	if !j.old.authentication && spec.Auth != nil && spec.Auth.Enabled {
		j.refuse("the old etcd has authentication off: set auth.enabled after the migration")
	}
}
