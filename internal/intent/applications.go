package intent

import (
	"cmp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// RequestedCluster returns the cluster from which a Secret requests a client certificate. The name is empty if it requests none.
func RequestedCluster(secret metav1.Object) types.NamespacedName {
	labels := secret.GetLabels()
	return types.NamespacedName{
		Namespace: cmp.Or(labels[v1alpha2.LabelClusterNamespace], secret.GetNamespace()), Name: labels[v1alpha2.LabelClientCertificateOf],
	}
}

// RequestedName returns the common name that a Secret requests. It may be empty.
func RequestedName(secret metav1.Object) string {
	if name, isAnnotated := secret.GetAnnotations()[v1alpha2.AnnotationCommonName]; isAnnotated {
		return name
	}
	return secret.GetName()
}

// Applications returns spec.tls.client.auto.applications.
func Applications(c *v1alpha2.EtcdCluster) []v1alpha2.Application {
	if tls := c.Spec.TLS; tls != nil && tls.Client != nil && tls.Client.Auto != nil {
		return tls.Client.Auto.Applications
	}
	return nil
}

// ApplicationRefusal returns why c does not consent to the request of a Secret, or "". Its own namespace needs no consent. The text does
// not reveal to strangers whether the cluster exists.
func ApplicationRefusal(c *v1alpha2.EtcdCluster, secret metav1.Object) string {
	wanted := v1alpha2.Application{Namespace: secret.GetNamespace(), CommonName: RequestedName(secret)}
	auth := cmp.Or(c.Spec.Auth, &v1alpha2.AuthSpec{})
	isDeclared := slices.ContainsFunc(auth.Users, func(u v1alpha2.AuthUser) bool { return u.Name == wanted.CommonName })
	switch {
	case wanted.Namespace == c.Namespace:
		return ""
	case !slices.Contains(Applications(c), wanted) || wanted.CommonName == RootUser:
		return "the EtcdCluster does not exist, or does not list this namespace and common name: check its " +
			"spec.tls.client.auto.applications, and this Secret's labels and annotation common-name"
	case (auth.Enabled || c.Status.AuthEnabled) && !isDeclared:
		return "the cluster has authentication, but no user with this common name: add one to spec.auth.users"
	}
	return ""
}
