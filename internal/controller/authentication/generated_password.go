package authentication

import (
	"context"
	"crypto/rand"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
)

// generatePassword fills the key of a Secret that asks for it and has no value there. The Secret gets the password before etcd does, and
// only if nobody has changed it meanwhile. If Kubernetes refuses that, the key stays empty, and the condition AuthReady reports it.
func (r *Reconciler) generatePassword(ctx context.Context, secret *corev1.Secret, key string) error {
	if secret == nil || secret.Annotations[v1alpha2.AnnotationGeneratePassword] != "true" || len(secret.Data[key]) > 0 {
		return nil
	}
	filled := secret.DeepCopy()
	if filled.Data == nil {
		filled.Data = map[string][]byte{}
	}
	filled.Data[key] = []byte(rand.Text())
	switch err := r.Client.Update(ctx, filled); {
	case kube.IsBlocked(err):
	case err != nil:
		return fmt.Errorf("write a password into Secret %s: %w", secret.Name, err)
	default:
		*secret = *filled
	}
	return nil
}
