package migrate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// annotationWebhooks is set on a webhook configuration. It lists the webhooks that the migration has changed from Fail to Ignore,
// separated by spaces.
const annotationWebhooks = "etcd-operator.cozystack.io/webhooks-required"

// suspendWebhooks sets the failure policy of the source operator's webhooks to Ignore. That operator is stopped, so
// its webhooks do not respond, and would block the deletion of its EtcdClusters.
func (m *migration) suspendWebhooks(ctx context.Context) error {
	_, err := m.setFailurePolicy(ctx, admissionv1.Ignore)
	return err
}

// resumeWebhooks reverses suspendWebhooks.
func (m *migration) resumeWebhooks(ctx context.Context) error {
	_, err := m.setFailurePolicy(ctx, admissionv1.Fail)
	return err
}

// dryRun returns a copy of the migration whose writes are dry runs.
func (m *migration) dryRun() *migration {
	dry := *m
	dry.Client = client.NewDryRunClient(m.Client)
	return &dry
}

// tryDeletion finds out whether the source EtcdCluster can be deleted. Deleting it with the policy Orphan also updates it, so
// tryDeletion tries an empty update as a dry run. It skips that if the source operator's webhooks still have the failure policy Fail:
// they would refuse the update now, but the migration suspends them before the real deletion.
func (m *migration) tryDeletion(ctx context.Context) error {
	dry := m.dryRun()
	if required, err := dry.setFailurePolicy(ctx, admissionv1.Ignore); err != nil || required {
		return err
	}
	earlier := m.source.Cluster.DeepCopy()
	if err := dry.Patch(ctx, earlier, client.RawPatch(types.MergePatchType, []byte("{}"))); err != nil {
		return fmt.Errorf("update the earlier EtcdCluster: %w; if a webhook of the earlier operator blocks this, delete its configuration", err)
	}
	return nil
}

// setFailurePolicy sets the failure policy of the source operator's webhooks, and reports whether it has changed one.
func (m *migration) setFailurePolicy(ctx context.Context, to admissionv1.FailurePolicyType) (changed bool, err error) {
	var validating admissionv1.ValidatingWebhookConfigurationList
	var mutating admissionv1.MutatingWebhookConfigurationList
	err = errors.Join(m.List(ctx, &validating), m.List(ctx, &mutating))
	if apierrors.IsForbidden(err) {
		return false, nil // tryDeletion finds out whether a webhook is in the way
	}
	if err != nil {
		return false, fmt.Errorf("list webhooks: %w", err)
	}
	var all []client.Object
	for i := range validating.Items {
		all = append(all, &validating.Items[i])
	}
	for i := range mutating.Items {
		all = append(all, &mutating.Items[i])
	}
	for _, o := range all {
		if err := patchObject(ctx, m, o, func(o client.Object) { changed = m.changePolicies(o, to) || changed }); err != nil {
			return changed, err
		}
	}
	return changed, nil
}

// changePolicies changes the source operator's webhooks in one configuration, and reports whether it has changed one.
// Only the webhooks in annotationWebhooks go back to Fail.
func (m *migration) changePolicies(o client.Object, to admissionv1.FailurePolicyType) (changed bool) {
	suspended := sets.New(strings.Fields(o.GetAnnotations()[annotationWebhooks])...)
	for name, policy := range m.failurePolicies(o) {
		if *policy != to && (to == admissionv1.Ignore || suspended.Has(name)) {
			*policy = to
			changed = true
			suspended.Insert(name)
		}
	}
	if !changed {
		return false
	}
	annotations := labels.Merge(o.GetAnnotations(), labels.Set{annotationWebhooks: strings.Join(sets.List(suspended), " ")})
	if to == admissionv1.Fail {
		delete(annotations, annotationWebhooks)
	}
	o.SetAnnotations(annotations)
	return true
}

// failurePolicies returns pointers to the failure policies of the webhooks in o that cover the source operator's API group.
// The keys are the names of the webhooks.
func (m *migration) failurePolicies(o client.Object) map[string]*admissionv1.FailurePolicyType {
	policies := map[string]*admissionv1.FailurePolicyType{}
	add := func(name string, policy *admissionv1.FailurePolicyType, rules []admissionv1.RuleWithOperations) {
		isTheirs := slices.ContainsFunc(rules, func(r admissionv1.RuleWithOperations) bool {
			return slices.Contains(r.APIGroups, m.source.operator().kind.Group)
		})
		if isTheirs && policy != nil {
			policies[name] = policy
		}
	}
	switch o := o.(type) {
	case *admissionv1.ValidatingWebhookConfiguration:
		for _, w := range o.Webhooks {
			add(w.Name, w.FailurePolicy, w.Rules)
		}
	case *admissionv1.MutatingWebhookConfiguration:
		for _, w := range o.Webhooks {
			add(w.Name, w.FailurePolicy, w.Rules)
		}
	}
	return policies
}
