package diagnose

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/status"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// maxLogLines limits the log of one container. A limit in bytes would drop the newest lines, and cut the last one.
const maxLogLines = 20_000

// bundle collects the files of a support bundle.
type bundle struct {
	*cli.Session
	key     types.NamespacedName
	files   []bundledFile
	secrets secretValues
	missing []string // parts that could not be read, with the reason
}

type bundledFile struct {
	name, about string
	content     []byte
}

func (b *bundle) add(name, about string, content []byte) {
	if len(content) > 0 {
		b.files = append(b.files, bundledFile{name, about, content})
	}
}

func (b *bundle) noteMissing(what string, err error) {
	if err != nil {
		b.missing = append(b.missing, what+": "+remote.ShortError(err))
	}
}

// collect reads everything. Only a cluster that cannot be read at all is an error.
func (b *bundle) collect(ctx context.Context) error {
	obs, err := b.NewObserver()
	if err != nil {
		return err
	}
	o, err := obs.Observe(ctx, b.key)
	if err != nil {
		return err
	}
	state, explanation := status.Of(o), status.Explain(o)
	state.ReadSchedules(ctx, obs.Reader, o.At)
	b.add("status.txt", "the state of the cluster, as kubectl etcd status shows it", []byte(state.Text(ui.Page{Wide: true})))
	b.add("explain.txt", "the decision of the operator with its reason, and the changes that it refuses",
		[]byte(explanation.Text(ui.Page{})))
	if diagnosis, err := examine(ctx, b.Session, obs, b.key); err != nil {
		b.noteMissing("the checks of kubectl etcd doctor", err)
	} else {
		b.add("doctor.txt", "the findings of kubectl etcd doctor", []byte(ReportList{Items: []Report{diagnosis}}.Text(ui.Page{})))
	}
	b.collectObjects(ctx, obs.Reader)
	if o.Unreachable == nil {
		metrics, err := remote.ForEachMember(ctx, o, b.ReadMetrics)
		b.noteMissing("metrics of members", err)
		for _, m := range o.State.Members {
			b.add("metrics/"+m.Object.Name+".txt", "metrics of a member", metrics[m.Object.Name])
		}
	}
	b.collectPodLogs(ctx, obs.Reader, o.Cluster)
	b.collectOperatorLog(ctx, obs.Reader)
	for i, f := range b.files {
		b.files[i].content = []byte(b.secrets.redactText(string(f.content)))
	}
	return nil
}

// collectPodLogs reads the logs of all containers of the cluster's Pods.
func (b *bundle) collectPodLogs(ctx context.Context, reader client.Reader, c *v1alpha2.EtcdCluster) {
	var pods corev1.PodList
	b.noteMissing("Pods of the cluster", reader.List(ctx, &pods, client.InNamespace(b.key.Namespace)))
	for i := range pods.Items {
		pod := &pods.Items[i]
		if !belongsTo(pod, c) {
			continue
		}
		for _, container := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
			b.collectLog(ctx, pod, container.Name, false, redactKeys)
			if hasRestarted(container) {
				b.collectLog(ctx, pod, container.Name, true, redactKeys)
			}
		}
	}
}

// belongsTo reports whether a Pod is a member, helper or backup Pod of c. No single label covers all of these.
func belongsTo(pod *corev1.Pod, c *v1alpha2.EtcdCluster) bool {
	return pod.Labels[v1alpha2.LabelCluster] == c.Name || pod.Labels[v1alpha2.LabelClusterUID] == string(c.UID) ||
		pod.Labels[v1alpha2.LabelSnapshotOf] == resource.SnapshotLabel(c.Name)
}

func hasRestarted(container corev1.ContainerStatus) bool { return container.RestartCount > 0 }

// collectOperatorLog reads the lines of the operator's log about this cluster.
func (b *bundle) collectOperatorLog(ctx context.Context, reader client.Reader) {
	var operators corev1.PodList
	b.noteMissing("Pods of the operator", reader.List(ctx, &operators, client.MatchingLabels{"app.kubernetes.io/name": "etcd-operator"}))
	for i := range operators.Items {
		pod := &operators.Items[i]
		b.collectLog(ctx, pod, "", false, b.keepIfAboutCluster)
		if slices.ContainsFunc(pod.Status.ContainerStatuses, hasRestarted) {
			b.collectLog(ctx, pod, "", true, b.keepIfAboutCluster)
		}
	}
}

// keepIfAboutCluster drops a line of the operator's log unless its fields name this cluster, or an object of another kind in its namespace.
// The line is JSON after a timestamp. With --zap-encoder=console, the JSON follows the last tab.
func (b *bundle) keepIfAboutCluster(line string) string {
	var fields struct {
		Namespace   string
		EtcdCluster *types.NamespacedName
	}
	_, object, _ := strings.Cut(line[strings.LastIndexByte(line, '\t')+1:], "{")
	switch err := json.Unmarshal([]byte("{"+object), &fields); {
	case err != nil:
	case fields.EtcdCluster == nil && fields.Namespace == b.key.Namespace, fields.EtcdCluster != nil && *fields.EtcdCluster == b.key:
		return line
	}
	return ""
}

// collectLog reads the log of a container, and passes each line through filter.
func (b *bundle) collectLog(ctx context.Context, pod *corev1.Pod, container string, previous bool, filter func(line string) string) {
	name := strings.TrimSuffix("logs/"+pod.Name+"-"+container, "-")
	about := "log of " + strings.TrimSpace("the container "+container)
	if container == "" {
		about = "log of the operator, about this cluster"
	}
	if previous {
		name += "-previous"
		about += " before its last restart"
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	log, err := b.ReadLog(ctx, pod, &corev1.PodLogOptions{
		Container: container, Previous: previous, TailLines: new(int64(maxLogLines)), Timestamps: true,
	})
	if err != nil {
		b.noteMissing(name, err)
		return
	}
	var kept strings.Builder
	for line := range strings.Lines(string(log)) {
		kept.WriteString(filter(line))
	}
	b.add(name+".txt", about, []byte(kept.String()))
}

// save writes the archive.
func (b *bundle) save(file string, to *cli.OutputFile) error {
	var archive bytes.Buffer
	zipped := gzip.NewWriter(&archive)
	all := tar.NewWriter(zipped)
	directory := b.key.Name + "-support/"
	for _, f := range append([]bundledFile{{name: "README.txt", content: []byte(b.readme())}}, b.files...) {
		header := &tar.Header{Name: directory + f.name, Mode: 0o600, Size: int64(len(f.content)), ModTime: b.Clock.Now()}
		if err := all.WriteHeader(header); err != nil {
			return fmt.Errorf("write %s: %w", f.name, err)
		}
		if _, err := all.Write(f.content); err != nil {
			return fmt.Errorf("write %s: %w", f.name, err)
		}
	}
	for _, part := range []io.Closer{all, zipped} {
		if err := part.Close(); err != nil {
			return fmt.Errorf("finish the archive: %w", err)
		}
	}
	if _, err := to.Write(archive.Bytes()); err != nil {
		return fmt.Errorf("write the archive: %w", err)
	}
	if err := to.Commit(); err != nil {
		return err
	}
	_, err := fmt.Fprintf(to.Messages, "%s (%s) contains:\n\n%s\nReview it before sharing: it contains names and addresses.\n", file,
		bytesize.Format(int64(archive.Len())), b.list())
	return err
}

func (b *bundle) readme() string {
	text := fmt.Sprintf("Support bundle of the etcd cluster %s in namespace %s, created at %s.\n\nIt contains no Secret values, and no "+
		"etcd keys or values.\n\n%s", b.key.Name, b.key.Namespace, b.Clock.Now().UTC().Format(time.RFC3339), b.list())
	if len(b.missing) > 0 {
		text += "\nNot readable:\n  " + b.secrets.redactText(strings.Join(b.missing, "\n  ")) + "\n"
	}
	return text
}

func (b *bundle) list() string {
	t := &ui.Table{Columns: []ui.Column{{Head: "FILE"}, {Head: "SIZE", Right: true}, {Head: "CONTENT"}}}
	for _, f := range b.files {
		t.Add(ui.Cell{Text: f.name}, ui.Cell{Text: bytesize.Format(int64(len(f.content)))}, ui.Cell{Text: f.about})
	}
	return t.Render(ui.Page{})
}

// collectObjects reads the objects of the namespace that matter for the cluster.
func (b *bundle) collectObjects(ctx context.Context, reader client.Reader) {
	for _, kind := range []struct {
		name, about string
		list        client.ObjectList
	}{
		{"etcdclusters", "clusters of the namespace", &v1alpha2.EtcdClusterList{}},
		{"etcdmembers", "members", &v1alpha2.EtcdMemberList{}},
		{"etcdsnapshots", "snapshots", &v1alpha2.EtcdSnapshotList{}},
		{"etcdsnapshotschedules", "snapshot schedules", &v1alpha2.EtcdSnapshotScheduleList{}},
		{"etcddefrags", "defragmentations", &v1alpha2.EtcdDefragList{}},
		{"etcddefragpolicies", "defragmentation policies", &v1alpha2.EtcdDefragPolicyList{}},
		{"pods", "Pods", &corev1.PodList{}},
		{"persistentvolumeclaims", "PVCs", &corev1.PersistentVolumeClaimList{}},
		{"services", "Services", &corev1.ServiceList{}},
		{"poddisruptionbudgets", "PDBs", &policyv1.PodDisruptionBudgetList{}},
		{"secrets", "names and keys of Secrets, without their values", &corev1.SecretList{}},
		{"configmaps", "names and keys of ConfigMaps, without their values", &corev1.ConfigMapList{}},
		{"resourcequotas", "ResourceQuotas", &corev1.ResourceQuotaList{}},
		{"limitranges", "LimitRanges", &corev1.LimitRangeList{}},
		{"events", "Events", &eventsv1.EventList{}},
	} {
		if err := reader.List(ctx, kind.list, client.InNamespace(b.key.Namespace)); err != nil {
			b.noteMissing(kind.name, err)
			continue
		}
		objects, err := meta.ExtractList(kind.list)
		b.noteMissing(kind.name, err)
		var text strings.Builder
		for _, o := range objects {
			o, is := o.(client.Object)
			if !is {
				continue
			}
			redactObject(o)
			fields, err := b.secrets.redactFields(o)
			b.noteMissing(kind.name, err)
			manifest, err := cli.YAML(fields)
			b.noteMissing(kind.name, err)
			text.WriteString("---\n" + string(manifest))
		}
		b.add("objects/"+kind.name+".yaml", kind.about, []byte(text.String()))
	}
}
