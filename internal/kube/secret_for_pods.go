package kube

import (
	"context"
	"fmt"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// WithSecretForPods returns a client that copies secret into the namespace of a new Pod or Job whose environment refers to it.
// live must not be a cache.
func WithSecretForPods(c client.Client, live client.Reader, secret *corev1.Secret) client.Client {
	return secretForPods{c, live, secret}
}

type secretForPods struct {
	client.Client
	live   client.Reader
	secret *corev1.Secret
}

func (c secretForPods) Create(ctx context.Context, o client.Object, options ...client.CreateOption) error {
	isDryRun := len((&client.CreateOptions{}).ApplyOptions(options).DryRun) > 0
	if !isDryRun && c.isNeededBy(o) {
		if err := c.provide(ctx, o.GetNamespace()); err != nil {
			return fmt.Errorf("provide Secret %s: %w", c.secret.Name, err)
		}
	}
	return c.Client.Create(ctx, o, options...)
}

// provide reads first, because a full ResourceQuota also refuses the creation of a Secret that exists.
func (c secretForPods) provide(ctx context.Context, namespace string) error {
	secret := c.secret.DeepCopy()
	secret.Namespace = namespace
	if err := c.live.Get(ctx, client.ObjectKeyFromObject(secret), &corev1.Secret{}); !apierrors.IsNotFound(err) {
		return err
	}
	return client.IgnoreAlreadyExists(c.Client.Create(ctx, secret))
}

func (c secretForPods) isNeededBy(o client.Object) bool {
	var pod corev1.PodSpec
	switch o := o.(type) {
	case *corev1.Pod:
		pod = o.Spec
	case *batchv1.Job:
		pod = o.Spec.Template.Spec
	}
	refersToSecret := func(v corev1.EnvVar) bool {
		return v.ValueFrom != nil && v.ValueFrom.SecretKeyRef != nil && v.ValueFrom.SecretKeyRef.Name == c.secret.Name
	}
	return slices.ContainsFunc(slices.Concat(pod.InitContainers, pod.Containers), func(container corev1.Container) bool {
		return slices.ContainsFunc(container.Env, refersToSecret)
	})
}
