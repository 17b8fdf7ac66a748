package migrate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/dryrun"
	"github.com/cozystack/etcd-operator/internal/cmd/prompt"
	"github.com/cozystack/etcd-operator/internal/kube"
)

func (c *command) addFlags(f *pflag.FlagSet) {
	f.StringVarP(c.flags.Namespace, "namespace", "n", "", "Only clusters in this namespace")
	f.BoolVar(&c.apply, "apply", false, "Make the changes")
	f.BoolVarP(&c.yes, "yes", "y", false, "Skip the confirmation; required without a terminal")
	f.BoolVar(&c.undo, "undo", false, "Return clusters to the earlier operator, as long as no Pod was replaced")
	f.BoolVar(&c.force, "force", false, "Also migrate clusters that come from Helm, Flux or Argo CD; first make that tool stop managing them")
	f.StringVar(&c.version, "version", "", "Version of etcd after the migration, as X.Y.Z (default: the running version)")
	f.StringVar(&c.rootSecret, "auth-secret", "",
		"Secret with the new password for etcd's root user, in the namespace of each cluster (default: a new one, CLUSTER-root-credentials)")
	f.BoolVar(&c.skipCheck, "skip-controller-check", false, "Do not check whether the earlier operator is stopped")
	f.StringVar(&c.sourceDeployment, "legacy-controller", "etcd-operator-system/etcd-operator-controller-manager",
		"Deployment of the earlier operator, as NAMESPACE/NAME")
	f.StringVar(&c.operator, "new-controller", "etcd-operator-system/etcd-operator", "Deployment of this operator, as NAMESPACE/NAME")
	c.backup.add(f)
}

func (c *command) run(ctx context.Context, args []string) error {
	if err := errors.Join(c.backup.check(), checkVersion(c.version)); err != nil {
		return err
	}
	if err := c.connect(); err != nil {
		return err
	}
	keys, err := c.find(ctx, args)
	if err != nil {
		return err
	}
	if len(keys) == 0 {
		_, err := fmt.Fprintln(c.Out, "There are no clusters of an earlier operator.")
		return err
	}
	var planned []*migration
	var refused []string
	for _, key := range keys {
		m, err := c.plan(ctx, key)
		switch {
		case err != nil:
			return fmt.Errorf("read %s: %w", key, err)
		case m == nil:
			refused = append(refused, key.String())
		default:
			planned = append(planned, m)
		}
	}
	if err := c.applyPlans(ctx, planned); err != nil {
		return err
	}
	if len(refused) > 0 {
		return fmt.Errorf("%d of %d clusters cannot be changed: %s", len(refused), len(keys), strings.Join(refused, ", "))
	}
	return nil
}

// find returns the clusters named in args. Without args, it returns all clusters of the source operators and those whose migration is
// unfinished; with --undo, only those whose migration has begun or is complete.
func (c *command) find(ctx context.Context, args []string) (keys []types.NamespacedName, err error) {
	for _, arg := range args {
		namespace, name, found := strings.Cut(arg, "/")
		if !found {
			namespace = *c.flags.Namespace
			name = arg
		}
		if namespace == "" || name == "" {
			return nil, fmt.Errorf("%q has no namespace: use NAMESPACE/CLUSTER, or -n NAMESPACE", arg)
		}
		keys = append(keys, types.NamespacedName{Namespace: namespace, Name: name})
	}
	if len(args) > 0 {
		return keys, nil
	}
	if !c.undo {
		if keys, err = c.findSourceClusters(ctx); err != nil {
			return nil, err
		}
	}
	return c.findBegun(ctx, keys)
}

// findSourceClusters returns the clusters of the source operators.
func (c *command) findSourceClusters(ctx context.Context) (keys []types.NamespacedName, err error) {
	for _, from := range sourceOperators {
		var clusters unstructured.UnstructuredList
		clusters.SetGroupVersionKind(from.kind)
		err := c.api.List(ctx, &clusters, client.InNamespace(*c.flags.Namespace))
		if err != nil && !meta.IsNoMatchError(err) {
			return nil, fmt.Errorf("list clusters of %s: %w", from.kind.Group, err)
		}
		for _, o := range clusters.Items {
			keys = append(keys, client.ObjectKeyFromObject(&o))
		}
	}
	return keys, nil
}

// findBegun adds the clusters whose migration has begun. It includes complete migrations only with --undo.
func (c *command) findBegun(ctx context.Context, keys []types.NamespacedName) ([]types.NamespacedName, error) {
	var begun corev1.SecretList
	if err := c.api.List(ctx, &begun, client.InNamespace(*c.flags.Namespace), client.HasLabels{labelMigration}); err != nil {
		return nil, fmt.Errorf("list migrations that have begun: %w", err)
	}
	for _, o := range begun.Items {
		key := types.NamespacedName{Namespace: o.Namespace, Name: o.Labels[labelMigration]}
		if (c.undo || o.Annotations[annotationState] != stateComplete) && !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

// plan prints what will happen to a cluster. It returns nil if the cluster cannot be migrated. A migration that has
// begun continues with its stored plan, without the checks of inspect.
func (c *command) plan(ctx context.Context, key types.NamespacedName) (*migration, error) {
	s, reasons, err := c.readSource(ctx, key)
	if err != nil {
		return nil, err
	}
	if len(reasons) > 0 {
		return nil, printReasons(c.Out, key, reasons)
	}
	m := &migration{
		Client: c.api.Client, source: s, target: translate(s), out: c.Out, checkSourceOperatorStopped: c.checkSourceOperatorStopped,
		isOperatorStopped: c.isOperatorStopped, api: c.api,
	}
	if c.undo {
		return c.planUndo(ctx, m)
	}
	state, err := m.state(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the state of the migration: %w", err)
	}
	if reason, err := m.checkRecreated(ctx, state); err != nil {
		return nil, err
	} else if reason != "" {
		return nil, printReasons(c.Out, key, []string{reason})
	}
	if c.dryRun == dryrun.Server && state == "" {
		if err := m.tryObjects(ctx); err != nil {
			return nil, printReasons(c.Out, key, []string{err.Error()})
		}
	}
	return m, m.printPlan(state)
}

// readSource returns the objects that an unfinished migration has stored, or else the live objects, or the reasons not to migrate.
func (c *command) readSource(ctx context.Context, key types.NamespacedName) (s *Source, reasons []string, err error) {
	if s, err = c.loadBegun(ctx, key); err == nil && s == nil {
		if s, reasons, err = c.inspect(ctx, key); apierrors.IsNotFound(err) {
			return nil, []string{c.explainMissing(ctx, key, err)}, nil
		}
	}
	if errors.Is(err, errOutOfScope) {
		return nil, []string{err.Error()}, nil
	}
	return s, reasons, err
}

// planUndo prints the plan for --undo.
func (c *command) planUndo(ctx context.Context, m *migration) (*migration, error) {
	key := client.ObjectKeyFromObject(m.source.Cluster)
	reachedLastUndoStep, err := m.isRecorded(ctx, annotationLastUndoStep)
	if err != nil {
		return nil, err
	}
	if err := m.checkSamePods(ctx); err != nil && !reachedLastUndoStep {
		return nil, printReasons(c.Out, key, []string{err.Error()})
	}
	fmt.Fprintf(c.Out, "%s  returns to the earlier operator\n", key)
	printSteps(c.Out, m.undoSteps(reachedLastUndoStep))
	return m, nil
}

// explainMissing returns the reason to print if the source operator's EtcdCluster, or an object that belongs to it, was not found.
func (c *command) explainMissing(ctx context.Context, key types.NamespacedName, missing error) string {
	if err := c.api.Get(ctx, key, &v1alpha2.EtcdCluster{}); err == nil {
		return "the cluster already belongs to the new operator, so there is nothing to migrate"
	}
	return "an object is missing: " + missing.Error() + `; if the cluster has no StatefulSet, use "etcd-migrate join"`
}

// loadBegun returns the objects that a migration stored in its Secret when it began, or nil if no migration has begun.
func (c *command) loadBegun(ctx context.Context, key types.NamespacedName) (*Source, error) {
	var stored corev1.Secret
	err := c.api.Get(ctx, types.NamespacedName{Namespace: key.Namespace, Name: secretName(key.Name)}, &stored)
	switch {
	case apierrors.IsNotFound(err) && c.undo:
		return nil, errors.New("no Secret records a migration of this cluster, so there is nothing to undo")
	case apierrors.IsNotFound(err):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("get Secret %s: %w", secretName(key.Name), err)
	}
	s, err := c.api.loadStored(ctx, &stored)
	if err != nil {
		return s, err
	}
	otherVersion := c.version != "" && c.version != s.Version
	otherSecret := c.rootSecret != "" && c.rootSecret != s.RootSecret
	if otherVersion || otherSecret {
		fmt.Fprintf(c.Out, "The migration of %s has begun, so --version and --auth-secret have no effect any more.\n", key)
	}
	return s, nil
}

// inspect reads a cluster that was not changed yet, and returns the reasons not to migrate it.
func (c *command) inspect(ctx context.Context, key types.NamespacedName) (*Source, []string, error) {
	s, statuses, err := c.api.readCluster(ctx, key)
	if err != nil {
		return nil, nil, err
	}
	s.Version = c.version
	s.RootSecret = c.rootSecret
	if err := c.api.findRootSecret(ctx, s); err != nil {
		return nil, nil, err
	}
	reasons := check(s, statuses, c.force)
	if len(reasons) > 0 {
		return s, reasons, nil
	}
	// Ignore Forbidden: users may view the plan without the RBAC permission to create these objects.
	if err := translate(s).tryCreation(ctx, c.api); kube.IsRefusal(err) && !apierrors.IsForbidden(err) {
		reasons = append(reasons, fmt.Sprintf("the API server refuses the new objects: correct the earlier EtcdCluster first, or move the "+
			"data with a snapshot (%v)", err))
	}
	return s, reasons, nil
}

// applyPlans carries out the plans, but only with --apply, and after the user has confirmed or given --yes.
func (c *command) applyPlans(ctx context.Context, planned []*migration) error {
	if len(planned) == 0 {
		return nil
	}
	if err := c.awaitSourceOperatorStopped(ctx); err != nil {
		return err
	}
	if !c.apply {
		return printUnchanged(c.Out)
	}
	if !c.yes {
		if err := prompt.Confirm(ctx, c.In, c.Out, fmt.Sprintf("Change %d clusters?", len(planned))); err != nil {
			return err
		}
	}
	for _, m := range planned {
		began := c.now()
		fmt.Fprintf(c.Out, "%s/%s\n", m.source.namespace(), m.source.name())
		if err := c.applyPlan(ctx, m); err != nil {
			return fmt.Errorf("%s/%s: %w", m.source.namespace(), m.source.name(), err)
		}
		fmt.Fprintf(c.Out, "  done after %.0f s\n", c.now().Sub(began).Seconds())
	}
	return nil
}

func (c *command) applyPlan(ctx context.Context, m *migration) error {
	if c.undo {
		return m.undo(ctx)
	}
	state, err := m.state(ctx)
	if err != nil {
		return fmt.Errorf("read the state of the migration: %w", err)
	}
	if state != "" {
		return m.run(ctx)
	}
	s, reasons, err := c.inspect(ctx, client.ObjectKeyFromObject(m.source.Cluster)) // it may have changed since the plan was printed
	if err != nil {
		return err
	}
	if len(reasons) > 0 {
		return errors.New(strings.Join(reasons, "; "))
	}
	m.source = s
	m.target = translate(s)
	m.isNew = true
	if err := c.saveSafetySnapshot(ctx, s); err != nil {
		return err
	}
	return m.run(ctx)
}
