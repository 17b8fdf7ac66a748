package settings

import "github.com/cozystack/etcd-operator/internal/intent"

const customization = "After a startup check, and only [if an administrator allows it](../operations/tuning.md#allow-them)."

// All describes every field of the spec.
var All = append(memberSettings(), clusterSettings...)

func memberSettings() (all []Setting) {
	for _, f := range intent.MemberFields {
		if f.Name != intent.RestartedAtField {
			all = append(all, Setting{f.Name, Effect(f.Class), memberNotes[f.Name]})
		}
	}
	return all
}

// memberNotes are optional remarks in the manual about rows of intent.MemberFields.
var memberNotes = map[string]string{ //nolint:gosec // documentation, no credentials
	"version": "Only one minor version up or down at a time, after checks: [upgrading](../operations/upgrading.md).",
	"storage.size": "[Volumes](../operations/storage.md) never shrink. A StorageClass with `allowVolumeExpansion` grows volumes " +
		"in place; with any other class, and in memory, members are replaced.",
	"storage.medium": "From a volume into memory and back, with all data.",
	"tls": "In stages that are compatible with each other, so that no connection fails: [TLS](../operations/tls.md). " +
		"Certificates are renewed without a restart.",
	"auth.signedTokens": "[Logins](../operations/logins.md). Any change except to `lifetime` revokes all auth tokens.",

	"resources": "[CPU and memory](../operations/resources.md) change without a restart where Kubernetes can resize the Pods.",
	"additionalMetadata": "Also applies to existing objects: Services, Pods, volumes, Secrets and ConfigMaps. " +
		"They lose entries that you remove from the spec, and keep those of others.",
	"nodeSelector":  "After a startup check.",
	"schedulerName": "After a startup check.",

	"serviceAccountName": "After a startup check: [ServiceAccounts](../operations/pods.md#use-a-serviceaccount).",

	"storage.volumeAttributesClassName": "[Modifies the volumes](../operations/storage.md#change-iops-and-throughput). " +
		"If you remove it, they keep their class.",

	"options":         "[Tuning](../operations/tuning.md). A startup check finds settings that etcd refuses before any member gets them.",
	"imageRepository": customization,
	"imageTagSuffix":  customization,
	"extraArgs":       customization,
	"env":             customization,
}

// clusterSettings are the fields that are not copied to members.
var clusterSettings = []Setting{
	{"replicas", Resize, "One member at a time. 0 stops all members and keeps their volumes and identities."},

	{"storage.maxSize", Live, "Volumes [grow by themselves](../operations/storage.md#let-volumes-grow-by-themselves) up to this size."},
	{"storage.replacedVolumeTTLSeconds", Live, "Also applies to volumes that were set aside before."},
	{"storage.persistentVolumeClaimRetentionPolicy", Live,
		"`whenDeleted` applies to all existing volumes, `whenScaled` to members that are removed after the change."},

	{"verticalAutoscaling", Live, "Members then get other [resources](../operations/resources.md#follow-a-verticalpodautoscaler)."},

	{"auth", Live, "[Authentication](../operations/authentication.md). The operator changes users and roles in etcd, " +
		"and passwords when their Secrets change."},

	{"deletionProtection", Live, "[Protection](../operations/protection.md#protect-a-cluster). Also retains the volumes."},
	{"memberReplacement", Live, ""},
	{"updateStrategy", Live, "Selects whether the operator restarts members, or you delete their Pods. Also schedules patches."},
	{"progressDeadlineSeconds", Live, ""},

	{"networkPolicy", Live, "Clients that it does not list lose their access: [network policies](../operations/network.md)."},
	{"exposeWithoutAuthentication", Live, "Removes the [default NetworkPolicy](../operations/network.md#the-default-policy)."},
	{"clientService", Live, "Certificates for new hosts are issued without a restart: " +
		"[clients outside Kubernetes](../operations/applications.md#clients-outside-kubernetes)."},
	{"headlessService", Never, "The members know each other by names in this Service."},
	{"recovery", Live, "Without a valid token, a change has no effect. With one, all members are replaced: " +
		"[recovery](../operations/recovery.md)."},
	{"join.stage", Live, "Most other changes wait until the [join](../operations/joining.md) is complete."},
	{"join", Never, "It names the running cluster that the members join. Remove it once `status.join.reached` is `Own`."},
	{"standby", Live, "Removing it promotes a [standby](../operations/standby.md). It cannot make a serving cluster one."},
	{"bootstrap", Never, "It describes the initial data of a new cluster. Create another EtcdCluster instead. A running cluster can get " +
		"[`orEmpty`](../operations/continuous-backup.md#one-manifest-for-the-first-day-and-a-disaster). You can remove bootstrap " +
		"once the cluster has formed, and [should](../operations/backup.md#restore). You can change it while the cluster " +
		"[waits for a decision](../operations/velero.md#restore-a-namespace)."},
}
