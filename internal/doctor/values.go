package doctor

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/timetable"
)

// Beyond these limits, a value was probably meant in another unit.
const (
	minLikelyBytes         = 1_000_000
	maxLikelyCores         = 99
	minLikelyLifetime      = time.Hour
	maxLikelyRetention     = 31 * day
	minLikelySnapshotCount = 100
)

// suspiciousValue finds values that are valid, but probably mean something else than their author thinks.
func suspiciousValue(s *Subject) string {
	var found suspects
	if o := intent.OptionsOf(s.Cluster); o != nil {
		found.checkRetention(o)
		found.checkCounts(o, s.needsShortWAL())
		found.checkKeepAlive(o)
	}
	found.checkResources("resources", s.Cluster.Spec.Resources)
	tls := ptr.Deref(s.Cluster.Spec.TLS, v1alpha2.EtcdClusterTLS{})
	if tls.Client != nil && tls.Client.Auto != nil {
		found.checkLifetime("tls.client.auto.certificateDuration", tls.Client.Auto.CertificateDuration)
	}
	if tls.Peer != nil && tls.Peer.Auto != nil {
		found.checkLifetime("tls.peer.auto.certificateDuration", tls.Peer.Auto.CertificateDuration)
	}
	found.checkPatches(s)
	for i := range s.Schedules {
		found.checkSchedule(&s.Schedules[i])
	}
	for i := range s.DefragPolicies {
		found.checkDefragPolicy(&s.DefragPolicies[i])
	}
	return strings.Join(found, "; ")
}

// suspects has a text for each suspicious value, with its meaning and a correction.
type suspects []string

func (f *suspects) addf(format string, args ...any) { *f = append(*f, fmt.Sprintf(format, args...)) }

func (f *suspects) checkRetention(o *v1alpha2.EtcdOptions) {
	text := o.AutoCompactionRetention
	retention, _ := observe.RetentionOf(o)
	_, err := strconv.ParseInt(text, 10, 64)
	switch hasUnit := err != nil; {
	case !hasUnit && retention.Period > maxLikelyRetention:
		f.addf("options.autoCompactionRetention %q means %s (add a unit, or set autoCompactionMode to revision)", text, retention)
	case hasUnit && retention.Revisions > 0: // only in old or inherited options: the API rejects it
		f.addf("options.autoCompactionRetention %q means %s (set autoCompactionMode to periodic)", text, retention)
	}
}

// needsShortWAL reports whether a volume is too small for a usual snapshotCount. LogNearVolume then advises a lower one.
func (s *Subject) needsShortWAL() bool {
	space := s.PlannerInput.Space
	return space.Volume > 0 && s.membersWhosePod(func(pod *corev1.Pod) bool {
		return minLikelySnapshotCount*memberpod.LogLimitsOf(pod).EntryBytes > intent.WALSpace(space.Volume, space.Quota)
	}) != ""
}

func (f *suspects) checkCounts(o *v1alpha2.EtcdOptions, needsShortWAL bool) {
	if n := ptr.Deref(o.QuotaBackendBytes, 0); n > 0 && n < minLikelyBytes {
		f.addf("options.quotaBackendBytes %d means %s (for 1 GiB, write 1073741824)", n, bytesize.Format(n))
	}
	if n := o.SnapshotCount; n != nil && *n < minLikelySnapshotCount && !needsShortWAL {
		f.addf("options.snapshotCount %d counts the writes between Raft snapshots, not backups (remove it)", *n)
	}
	if n := o.MaxWALs; n != nil && *n == 0 {
		f.addf("options.maxWALs 0 keeps all WAL files, until the volume is full (remove it)")
	}
	if n := o.MaxSnapshots; n != nil && *n == 0 {
		f.addf("options.maxSnapshots 0 keeps all Raft snapshot files, until the volume is full (remove it)")
	}
}

func (f *suspects) checkKeepAlive(o *v1alpha2.EtcdOptions) {
	interval, timeout := o.GRPCKeepAliveInterval, o.GRPCKeepAliveTimeout
	if interval != nil && timeout != nil && interval.Duration > 0 && timeout.Duration == 0 {
		f.addf("options.grpcKeepAliveTimeout 0s makes etcd ignore grpcKeepAliveInterval (remove the timeout)")
	}
}

func (f *suspects) checkSchedule(schedule *v1alpha2.EtcdSnapshotSchedule) {
	in := "EtcdSnapshotSchedule " + schedule.Name + ": "
	f.checkCron(in+"schedule", schedule.Spec.Schedule)
	f.checkResources(in+"resources", schedule.Spec.Resources)
	if retention := schedule.Spec.Retention; retention != nil {
		f.checkLifetime(in+"retention.keepFor", retention.KeepFor)
	}
}

func (f *suspects) checkDefragPolicy(policy *v1alpha2.EtcdDefragPolicy) {
	in := "EtcdDefragPolicy " + policy.Name + ": "
	rule := cmp.Or(policy.Spec.Rule, &v1alpha2.DefragRule{})
	f.checkCron(in+"schedule", policy.Spec.Schedule)
	f.checkSize(in+"rule.freeSpaceAbove", rule.FreeSpaceAbove)
	f.checkSize(in+"rule.minReclaim", rule.MinReclaim)
}

func (f *suspects) checkResources(field string, r corev1.ResourceRequirements) {
	check := func(field string, list corev1.ResourceList) {
		f.checkSize(field+".memory", list.Memory())
		f.checkSize(field+".ephemeral-storage", list.StorageEphemeral())
		if cpu := list.Cpu(); cpu.Value() > maxLikelyCores {
			f.addf("%s.cpu %s means %d cores (for half a core, write 500m)", field, cpu, cpu.Value())
		}
	}
	check(field+".requests", r.Requests)
	check(field+".limits", r.Limits)
}

func (f *suspects) checkSize(field string, size *apiresource.Quantity) {
	if size != nil && size.Sign() > 0 && size.CmpInt64(minLikelyBytes) < 0 {
		f.addf("%s %s means %g bytes (use the unit Mi or Gi)", field, size, float64(size.MilliValue())/1000)
	}
}

func (f *suspects) checkLifetime(field string, d *metav1.Duration) {
	if d != nil && d.Duration < minLikelyLifetime && d.Duration%time.Minute == 0 {
		n := int(d.Minutes())
		f.addf("%s %dm counts minutes (for months, write %dh)", field, n, n*30*24)
	}
}

func (f *suspects) checkCron(field, spec string) {
	if surprise := timetable.Surprise(spec); surprise != "" {
		f.addf("%s %q %s", field, spec, surprise)
	}
}
