package migrate

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// The join record is an annotation that any user of the new cluster's namespace can edit, while the command usually runs with more RBAC
// permissions. To avoid a confused deputy, this file validates the record against the arguments and the source's objects.

// annotationJoinedBy is set on a source in another namespace. It proves that a user with write access there has begun this join.
const annotationJoinedBy = "etcd-operator.cozystack.io/joined-by"

// loadRecord reads the record and the workload of a join that has begun.
func (j *joiner) loadRecord(ctx context.Context, args []string) error {
	text := j.recordText()
	if text == "" {
		return j.noOpenJoin()
	}
	if err := errors.Join(json.Unmarshal([]byte(text), &j.record), j.record.check()); err != nil {
		return fmt.Errorf("read the annotation %s: %w", annotationJoin, err)
	}
	if err := j.checkNamed(args); err != nil {
		return err
	}
	var err error
	if j.old.workload, err = j.readWorkload(ctx); client.IgnoreNotFound(err) != nil {
		return err
	}
	if len(args) == 0 && j.needsNamedSource() {
		return fmt.Errorf("cannot verify that EtcdCluster %s joins %s: only an annotation says so, which users of its namespace can edit. "+
			"If it is correct, specify the source: %s", j.to, j.record.Source.shellArg(), j.commandFor(j.record.Source.shellArg()+" ", j.mode()))
	}
	return j.findForeignServices(ctx)
}

func (j *joiner) recordText() string {
	return cmp.Or(j.cluster.Annotations[annotationJoin], j.cluster.Annotations[annotationJoined])
}

func (r *joinRecord) check() error {
	switch s := r.Source; {
	case s.Kind == kindMachines && s.Namespace+r.Release.Name == "" && len(r.Services) == 0:
	case s.Kind == "" || sourceKinds[s.Kind] != s.Kind || s.Namespace == "" || s.Name == "":
		return errors.New("it has no valid source")
	}
	return nil
}

func (j *joiner) checkNamed(args []string) error {
	if len(args) == 0 {
		return nil
	}
	source, err := j.parseSource(args)
	if err == nil && source != j.record.Source {
		err = fmt.Errorf("EtcdCluster %s already joins %s: choose another name in --to", j.to, j.record.Source.shellArg())
	}
	return err
}

// needsNamedSource reports whether the user must give SOURCE, because only the untrusted record points outside the cluster's namespace.
func (j *joiner) needsNamedSource() bool {
	if j.record.Source.Kind == kindMachines {
		return j.isUnstarted() && j.mode() == "" // only the first run connects to the endpoints, with the user's credentials
	}
	if j.isJoinComplete() {
		return false // only Services with the label of the cluster are changed
	}
	return j.changesNamespace() && !slices.ContainsFunc(j.old.objects(), j.isMarked)
}

func (j *joiner) mode() string {
	switch {
	case j.finish:
		return "--finish"
	case j.undo:
		return "--undo"
	}
	return ""
}

// objects returns the source's top-level objects: the StatefulSet, the EtcdCluster, or the Pods.
func (w workload) objects() (all []client.Object) {
	switch {
	case w.set != nil:
		return []client.Object{w.set}
	case w.cluster != nil:
		return []client.Object{w.cluster}
	}
	for i := range w.pods {
		all = append(all, &w.pods[i])
	}
	return all
}

// joinedByValue is the value of annotationJoinedBy. It includes the source, because a forged wider selector would also match the annotated
// Pods.
func (j *joiner) joinedByValue() string { return fmt.Sprintf("%s %s", j.cluster.UID, j.record.Source) }

func (j *joiner) isMarked(o client.Object) bool {
	return o.GetAnnotations()[annotationJoinedBy] == j.joinedByValue()
}

// markSourceStep returns the step that adds or removes annotationJoinedBy. There is no step for a source in the cluster's own namespace.
func (j *joiner) markSourceStep(description string, marked bool) []step {
	if !j.changesNamespace() {
		return nil
	}
	edit := func(o client.Object) {
		switch {
		case marked:
			o.SetAnnotations(merged(o.GetAnnotations(), map[string]string{annotationJoinedBy: j.joinedByValue()}))
		case j.isMarked(o):
			delete(o.GetAnnotations(), annotationJoinedBy)
		}
	}
	return []step{{description, func(ctx context.Context) error {
		objects := j.old.objects()
		for _, s := range j.services() { // the Pods that tie a Service to the source may be gone later
			objects = append(objects, &corev1.Service{ObjectMeta: named(j.record.Source.Namespace, s.Name)})
		}
		for _, o := range objects {
			// Ignore Forbidden: a user who may not annotate the source can pass SOURCE to the later commands instead.
			if err := patchObject(ctx, j.api, o, edit); client.IgnoreNotFound(err) != nil && !apierrors.IsForbidden(err) {
				return err
			}
		}
		return nil
	}}}
}

// services returns the recorded Services that belong to the source, with their indexes in the record.
func (j *joiner) services() iter.Seq2[int, oldService] {
	return func(yield func(int, oldService) bool) {
		for i, s := range j.record.Services {
			if !slices.Contains(j.foreign, s.Name) && !yield(i, s) {
				return
			}
		}
	}
}

// findForeignServices fills j.foreign with the Services in the record that route to neither the old nor the new members.
// They do not block the join, because their owner may have changed them on purpose.
func (j *joiner) findForeignServices(ctx context.Context) error {
	if j.isJoinComplete() {
		return j.findUnlabeledServices(ctx)
	}
	for _, s := range j.record.Services {
		service := &corev1.Service{}
		err := j.api.get(ctx, j.record.Source.Namespace, s.Name, service)
		if client.IgnoreNotFound(err) != nil {
			return err
		}
		if err != nil {
			continue
		}
		if isOurs, err := j.belongsToJoin(ctx, s, service); err != nil {
			return err
		} else if !isOurs {
			j.foreign = append(j.foreign, s.Name)
			printNotes(j.Out, fmt.Sprintf("Service %s does not route to %s, so it is left unchanged", s.Name, j.record.Source))
		}
	}
	return nil
}

func (j *joiner) belongsToJoin(ctx context.Context, s oldService, service *corev1.Service) (bool, error) {
	label := service.Labels[v1alpha2.LabelJoinedInto]
	hasOtherLabel := label != "" && label != string(j.cluster.UID)
	isMoved := service.Spec.ExternalName != "" || !j.routesToOld(service) // an ExternalName keeps its selector
	switch {
	case j.routesToNew(service):
		return true, nil
	case hasOtherLabel && isMoved: // by another join
		return false, nil
	case !j.changesNamespace(), j.isMarked(service), j.routesToOld(service):
		return true, nil
	}
	return j.hasRedirectedPodDNS(ctx, s)
}

// checkForeignServices blocks --finish if j.foreign lists a Service while no old Pod is left. Without Pods to match its selector against,
// the Service may be listed by mistake, and skipping it could strand its clients.
func (j *joiner) checkForeignServices() {
	if len(j.old.pods) > 0 || j.force {
		return
	}
	for _, name := range j.foreign {
		j.refuse(`%s has no Pods, so it is unknown whether Service %s routes to it. `+
			`If it does, run "kubectl annotate service %s -n %s %s". Otherwise add --force`,
			j.record.Source, name, printable.ShellWord(name), printable.ShellWord(j.record.Source.Namespace),
			printable.ShellWord(annotationJoinedBy+"="+j.joinedByValue()))
	}
}

// routesToOld reports whether a Service selects the old members. It also tries the Pod template's labels, because the Pods may be gone.
func (j *joiner) routesToOld(service *corev1.Service) bool {
	var template labels.Set
	switch w := j.old.workload; {
	case w.set != nil:
		template = w.set.Spec.Template.Labels
	case w.cluster != nil:
		template = identity.Labels(w.cluster.Name, w.cluster.UID, "member")
	default:
		template, _ = labels.ConvertSelectorToLabelsMap(j.record.Source.Name) // set-based selectors yield no labels
	}
	s := oldService{Selector: service.Spec.Selector}
	return s.selects(template) || slices.ContainsFunc(j.old.pods, func(pod corev1.Pod) bool { return s.selects(pod.Labels) })
}

func (j *joiner) routesToNew(service *corev1.Service) bool {
	clients := resource.ClientService(j.cluster)
	return maps.Equal(service.Spec.Selector, clients.Spec.Selector) ||
		strings.HasPrefix(service.Spec.ExternalName, clients.Name+"."+clients.Namespace+".svc.")
}

// hasRedirectedPodDNS reports whether redirectPodDNS has pointed a Pod DNS name of this Service to the new cluster.
func (j *joiner) hasRedirectedPodDNS(ctx context.Context, s oldService) (bool, error) {
	slice, clients := j.podDNSSlice(s), resource.ClientService(j.cluster)
	for _, o := range []client.Object{slice, clients} {
		if err := j.api.Get(ctx, client.ObjectKeyFromObject(o), o); err != nil {
			return false, client.IgnoreNotFound(err)
		}
	}
	isNew := func(e discoveryv1.Endpoint) bool { return slices.Contains(e.Addresses, clients.Spec.ClusterIP) }
	return slices.ContainsFunc(slice.Endpoints, isNew), nil
}

// checkRecordedPods fails if --finish would delete a Pod that the source does not have.
func (j *joiner) checkRecordedPods(ctx context.Context) error {
	source := j.record.Source
	if source.Kind != kindPods && source.Kind != kindCluster {
		return nil
	}
	for _, m := range j.record.Members {
		pod := &corev1.Pod{}
		err := j.api.get(ctx, source.Namespace, m.Pod, pod)
		if client.IgnoreNotFound(err) != nil {
			return err
		}
		if err == nil && !j.old.has(pod) && !isTerminated(pod) {
			return fmt.Errorf("the annotation %s lists Pod %s, which is not part of %s: correct the Pod's labels, or roll back with %s",
				annotationJoin, m.Pod, source, j.commandWith("--undo"))
		}
	}
	return nil
}

// dropForeignRelease forgets the recorded Helm release unless its manifest contains the source. The StatefulSet's annotations cannot be
// used for that, because it may be gone.
func (j *joiner) dropForeignRelease(ctx context.Context) error {
	if j.record.Release.Name == "" {
		return nil
	}
	release, err := j.api.readRelease(ctx, j.record.Release)
	if err != nil && !errors.Is(err, errNoRelease) {
		return err
	}
	if err != nil || !release.has(j.record.Source) {
		j.record.Release = client.ObjectKey{}
		release = nil
	}
	j.old.release = release
	return nil
}
