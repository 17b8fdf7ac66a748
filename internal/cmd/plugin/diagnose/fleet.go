package diagnose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/doctor"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/unreadable"
)

// maxLive is the largest number of clusters whose members are queried without --live. Each member takes two forwarded ports.
const maxLive = 10

// liveAtOnce is how many clusters are checked at the same time, so that their round trips overlap.
const liveAtOnce = 10

// examineAll checks the cluster that an argument names, or all of the namespace or of all namespaces.
func examineAll(ctx context.Context, s *cli.Session, args []string, selector *cli.Selector, all, live bool) (ReportList, error) {
	list := ReportList{APIVersion: cli.Schema, Kind: "DiagnosisList", Items: []Report{}, allNamespaces: all, selector: selector}
	if err := selector.CheckWith(args); err != nil {
		return list, err
	}
	obs, err := s.NewObserver()
	switch {
	case err != nil:
		return list, err
	case len(args) == 0:
		err = list.addClusters(ctx, s, obs, live)
		return list, err
	case all:
		return list, errors.New("--all-namespaces checks all clusters: remove the name, or use -n")
	}
	key, err := s.ClusterKey(args[0])
	if err != nil {
		return list, err
	}
	d, err := examine(ctx, s, obs, key)
	list.Items = append(list.Items, d)
	list.addRetained(ctx, obs.Reader, nil, client.InNamespace(key.Namespace))
	list.Retained = slices.DeleteFunc(list.Retained, func(r RetainedData) bool { return r.Cluster != key.Name })
	return list, err
}

func (l *ReportList) addRetained(ctx context.Context, from client.Reader, known []v1alpha2.EtcdCluster, options ...client.ListOption) {
	var err error
	if l.Retained, err = findRetainedData(ctx, from, known, options...); err != nil {
		l.Note = strings.TrimPrefix(l.Note+"; cannot look for the PVCs of deleted clusters: "+remote.ShortError(err), "; ")
	}
}

// addClusters adds a report for each cluster, the worst first.
func (l *ReportList) addClusters(ctx context.Context, s *cli.Session, obs *remote.Observer, live bool) error {
	namespace, err := s.Namespace()
	if err != nil {
		return err
	}
	if l.allNamespaces {
		namespace = ""
	}
	clusters, err := remote.ListClusters(ctx, obs.Reader, namespace, l.selector)
	if err != nil {
		return err
	}
	lists := remote.ShareLists(obs.Reader, namespace)
	if live || len(clusters) <= maxLive {
		l.addLive(ctx, s, obs, clusters)
	} else {
		l.addRecorded(ctx, lists, clusters, s.Clock.Now())
	}
	if !l.selector.IsSet() { // a cluster that does not exist has no labels
		l.addMissing(ctx, lists, clusters, namespace)
		l.addRetained(ctx, obs.Reader, clusters, client.InNamespace(namespace))
	}
	slices.SortStableFunc(l.Items, func(a, b Report) int { return cmp.Compare(a.rank(), b.rank()) })
	return ctx.Err()
}

func (d *Report) rank() int {
	if d.unreachable {
		return 0 // an unknown state sorts as the worst
	}
	return doctor.Rank(d.Findings)
}

func (l *ReportList) addLive(ctx context.Context, s *cli.Session, obs *remote.Observer, clusters []v1alpha2.EtcdCluster) {
	reports := make([]*Report, len(clusters))
	var checks errgroup.Group
	checks.SetLimit(liveAtOnce)
	for i := 0; i < len(clusters) && ctx.Err() == nil; i++ {
		checks.Go(func() error {
			reports[i] = examineIfPresent(ctx, s, obs.Fork(), client.ObjectKeyFromObject(&clusters[i]))
			return nil
		})
	}
	_ = checks.Wait()
	for _, d := range reports {
		if d != nil {
			l.Items = append(l.Items, *d)
		}
	}
}

// examineIfPresent returns nil if the cluster was deleted meanwhile. It closes obs.
func examineIfPresent(ctx context.Context, s *cli.Session, obs *remote.Observer, key client.ObjectKey) *Report {
	defer obs.Close()
	d, err := examine(ctx, s, obs, key)
	if apierrors.IsNotFound(obs.Reader.Get(ctx, key, &v1alpha2.EtcdCluster{})) {
		return nil
	}
	if err != nil {
		d.fail(err)
	}
	return &d
}

// fail turns an error into a note, because one cluster must not hide the others.
func (d *Report) fail(err error) {
	d.noteError("check this cluster", err)
	d.Findings = []doctor.Finding{}
	d.unreachable = true
}

// addRecorded checks the clusters from their recorded status. It queries no member, and makes no per-cluster API request.
func (l *ReportList) addRecorded(ctx context.Context, lists client.Reader, clusters []v1alpha2.EtcdCluster, now time.Time) {
	l.Note = fmt.Sprintf("these %d clusters were checked from their recorded status. To query the members, and to check "+
		"their clocks, history and zones, name a cluster or add --live", len(clusters))
	for i := range clusters {
		c := &clusters[i]
		d := Report{Name: c.Name, Namespace: c.Namespace}
		if err := unreadable.Error(c); err != nil {
			d.fail(err)
		} else {
			c.Spec.Version = intent.WantedVersion(c)
			subject := &doctor.Subject{Now: now, Cluster: c, OperatorAbsentFor: remote.OperatorAbsence(ctx, lists, c, now)}
			subject.PlannerInput.Want = remote.DesiredMembers(c)
			d.readRelatedObjects(ctx, lists, subject)
			d.Findings = doctor.ExamineRecorded(subject)
		}
		l.Items = append(l.Items, d)
	}
}
