package migrate

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/pki"
)

// Source has the objects of a cluster of the source operator, as they were before the first change. The migration
// stores it in a Secret as JSON, to continue after an interruption and for --undo.
type Source struct {
	Cluster     *unstructured.Unstructured     `json:"cluster"`
	StatefulSet appsv1.StatefulSet             `json:"statefulSet"`
	Services    []corev1.Service               `json:"services"` // for clients, and the headless one
	PDB         *policyv1.PodDisruptionBudget  `json:"budget,omitempty"`
	ConfigMap   *corev1.ConfigMap              `json:"state,omitempty"` // etcd's environment for the first start of a member
	Pods        []corev1.Pod                   `json:"pods"`
	PVCs        []corev1.PersistentVolumeClaim `json:"claims"` // in the order of the Pods
	Etcd        etcd.MemberList                `json:"etcd"`
	Schedules   []unstructured.Unstructured    `json:"schedules,omitempty"` // EtcdBackupSchedules
	// Backups are left out of the Secret: there may be thousands, and the migration does not change them.
	Backups []unstructured.Unstructured `json:"-"`

	Authentication bool   `json:"authentication,omitempty"` // authentication is enabled
	RootSecret     string `json:"rootSecret,omitempty"`     // Secret with the password that root gets
	Version        string `json:"version,omitempty"`        // version of etcd from --version, or empty
	Running        string `json:"running,omitempty"`        // version of etcd in the first Pod, as etcd reports it
	// ClientCA is the Secret with the CA of the clients, if the Secret of the server certificate lacks that CA.
	ClientCA string `json:"clientCA,omitempty"`

	warnings      []string // notes for the plan that were found while reading
	databaseBytes int64    // size of the largest database; 0 if it is unknown
	conflicts     []string // reasons not to migrate that were found while reading, for check to report
	manager       string   // tool that would create the EtcdCluster again, or an empty string
}

// probeResult is a member's status, or the error of querying it.
type probeResult struct {
	status etcd.Status
	err    error
}

// readCluster returns the objects of a cluster, and the status of its members by Pod name.
func (api apiClient) readCluster(ctx context.Context, key types.NamespacedName) (*Source, map[string]probeResult, error) {
	s := &Source{Cluster: &unstructured.Unstructured{}}
	if err := api.findCluster(ctx, key, s.Cluster); err != nil {
		return nil, nil, err
	}
	s.manager = managedBy(s.Cluster)
	s.Cluster.SetManagedFields(nil)
	if err := api.get(ctx, key.Namespace, key.Name, &s.StatefulSet); err != nil {
		return nil, nil, err
	}
	if err := api.readOthers(ctx, s); err != nil {
		return nil, nil, err
	}
	err := errors.Join(
		api.readPods(ctx, s),
		api.listBackups(ctx, s, "EtcdBackup", &s.Backups),
		api.listBackups(ctx, s, "EtcdBackupSchedule", &s.Schedules),
	)
	if err != nil {
		return nil, nil, err
	}
	if err := errors.Join(s.checkHosts(), api.findConflicts(ctx, s)); err != nil {
		return nil, nil, err
	}
	secure, err := api.clientTLS(ctx, s)
	if err != nil {
		return nil, nil, err
	}
	statuses := api.probeMembers(ctx, s, secure)
	for _, a := range statuses {
		s.databaseBytes = max(s.databaseBytes, a.status.DBSize)
	}
	return s, statuses, nil
}

// loadStored returns the objects that a migration has stored in a Secret.
func (api apiClient) loadStored(ctx context.Context, stored *corev1.Secret) (*Source, error) {
	s := &Source{}
	if err := json.Unmarshal(stored.Data[sourceKey], s); err != nil {
		return nil, fmt.Errorf("read Secret %s: %w", stored.Name, err)
	}
	key := types.NamespacedName{Namespace: stored.Namespace, Name: strings.TrimSuffix(stored.Name, secretName(""))}
	if err := s.checkStored(key); err != nil {
		return nil, fmt.Errorf("the Secret %s was not written by etcd-migrate; find out who wrote it: %w", stored.Name, err)
	}
	return s, api.listBackups(ctx, s, "EtcdBackup", &s.Backups)
}

// findCluster reads the EtcdCluster, with its managed fields, from the API group of each source operator until it finds one.
func (api apiClient) findCluster(ctx context.Context, key types.NamespacedName, into *unstructured.Unstructured) (missing error) {
	for _, from := range sourceOperators {
		into.SetGroupVersionKind(from.kind)
		err := api.Get(ctx, key, into)
		isMissing := apierrors.IsNotFound(err) || meta.IsNoMatchError(err)
		if !isMissing {
			return err
		}
		if missing == nil || apierrors.IsNotFound(err) { // one of the operators may never have been installed
			missing = err
		}
	}
	return missing
}

// readOthers reads the Services, the ConfigMap and the PodDisruptionBudget. The last two may be missing.
func (api apiClient) readOthers(ctx context.Context, s *Source) error {
	for _, name := range []string{s.clientService(), s.StatefulSet.Spec.ServiceName} {
		if name == "" {
			continue
		}
		var service corev1.Service
		if err := api.get(ctx, s.namespace(), name, &service); err != nil {
			return err
		}
		s.Services = append(s.Services, service)
	}
	s.ConfigMap = &corev1.ConfigMap{}
	s.PDB = &policyv1.PodDisruptionBudget{}
	if err := api.get(ctx, s.namespace(), s.name()+s.operator().configMapSuffix, s.ConfigMap); client.IgnoreNotFound(err) != nil {
		return err
	} else if err != nil {
		s.ConfigMap = nil
	}
	if err := api.get(ctx, s.namespace(), s.name(), s.PDB); client.IgnoreNotFound(err) != nil {
		return err
	} else if err != nil {
		s.PDB = nil
	}
	return nil
}

func (api apiClient) readPods(ctx context.Context, s *Source) error {
	var pods corev1.PodList
	if err := api.List(ctx, &pods, client.InNamespace(s.namespace())); err != nil {
		return fmt.Errorf("list Pods: %w", err)
	}
	for _, pod := range pods.Items {
		if !metav1.IsControlledBy(&pod, &s.StatefulSet) {
			continue
		}
		pod.ManagedFields = nil
		s.Pods = append(s.Pods, pod)
	}
	slices.SortFunc(s.Pods, func(a, b corev1.Pod) int { return strings.Compare(a.Name, b.Name) })
	s.PVCs = make([]corev1.PersistentVolumeClaim, len(s.Pods))
	for i := range s.Pods {
		data, found := s.dataOf(&s.Pods[i])
		if !found {
			continue // the check reports it
		}
		if err := api.get(ctx, s.namespace(), data.pvc, &s.PVCs[i]); err != nil {
			return err
		}
	}
	return nil
}

// findConflicts looks for an EtcdCluster with the same name, and checks the certificates.
func (api apiClient) findConflicts(ctx context.Context, s *Source) error {
	err := api.Get(ctx, client.ObjectKeyFromObject(s.Cluster), &v1alpha2.EtcdCluster{})
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("get EtcdCluster %s: %w", s.name(), err)
	}
	if err == nil {
		s.conflicts = append(s.conflicts, fmt.Sprintf("an EtcdCluster of %s with this name exists: delete it first, with %s",
			v1alpha2.GroupVersion.Group, deleteCommand(v1alpha2.GroupVersion.Group, client.ObjectKeyFromObject(s.Cluster))))
	}
	return errors.Join(api.checkTrustedCAs(ctx, s), api.checkCoverage(ctx, s))
}

// clientTLS returns how to connect to the members, or nil if they use no TLS.
func (api apiClient) clientTLS(ctx context.Context, s *Source) (*tls.Config, error) {
	if s.secretName("serverSecret") == "" {
		return nil, nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	var roots pki.Bundle
	for _, field := range []string{"serverSecret", "serverTrustedCASecret", "clientSecret"} {
		name := s.secretName(field)
		if name == "" {
			continue
		}
		var secret corev1.Secret
		if err := api.get(ctx, s.namespace(), name, &secret); err != nil {
			return nil, err
		}
		if field != "clientSecret" {
			cas, _, _ := pki.ParseRoots(secret.Data[pki.BundleEntry]) // either Secret may have the CA; checkForms reports the rest
			roots = roots.With(cas)
			config.RootCAs = roots.Pool()
			continue
		}
		pair, _, err := pki.KeyPair("Secret "+name, secret.Data[corev1.TLSCertKey], secret.Data[corev1.TLSPrivateKeyKey])
		if err != nil {
			return nil, fmt.Errorf("read the client certificate in %w", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// target returns how to connect to the first member that responds.
func (api apiClient) target(ctx context.Context, s *Source) (etcd.Target, error) {
	secure, err := api.clientTLS(ctx, s)
	if err != nil {
		return etcd.Target{}, err
	}
	for _, pod := range s.Pods {
		target := etcd.Target{Endpoint: s.endpoint(pod.Name, secure != nil), TLS: secure}
		var member etcd.Client
		if member, err = api.dialer.Dial(target); err != nil {
			continue
		}
		_, err = member.Status(ctx)
		_ = member.Close()
		if err == nil {
			return target, nil
		}
	}
	return etcd.Target{}, fmt.Errorf("connect to a member: %w", err)
}

// probeMembers returns the status of every member, by Pod name. It also fills in s: etcd's member list, the running version, and whether
// authentication is on.
func (api apiClient) probeMembers(ctx context.Context, s *Source, secure *tls.Config) map[string]probeResult {
	statuses := map[string]probeResult{}
	knowsAuth := false // one response is enough, because the setting is the same for all members
	var authErr error
	for _, pod := range s.Pods {
		member, err := api.dialer.Dial(etcd.Target{Endpoint: s.endpoint(pod.Name, secure != nil), TLS: secure})
		if err != nil {
			statuses[pod.Name] = probeResult{err: err}
			continue
		}
		var a probeResult
		a.status, a.err = member.Status(ctx)
		if a.err == nil && len(s.Etcd.Members) == 0 {
			s.Etcd, a.err = member.Members(ctx)
		}
		switch auth, err := member.AuthStatus(ctx); {
		case err == nil:
			s.Authentication = auth.Enabled
			knowsAuth = true
		case errors.Is(err, etcd.ErrAuthRequired) || errors.Is(err, etcd.ErrPermission):
			a.err = fmt.Errorf("authentication is on, but the certificate in spec.security.tls.clientSecret is not for etcd's user root: %w", err)
		case a.err == nil:
			authErr = err
		}
		s.Running = cmp.Or(s.Running, a.status.Version)
		statuses[pod.Name] = a
		_ = member.Close()
	}
	if !knowsAuth && authErr != nil {
		s.conflicts = append(s.conflicts, fmt.Sprintf("no member reports whether authentication is on: try again when etcd is healthy (%v)",
			authErr))
	}
	return statuses
}

func (s *Source) name() string      { return s.Cluster.GetName() }
func (s *Source) namespace() string { return s.Cluster.GetNamespace() }

// endpoint returns the URL at which clients reach a member.
func (s *Source) endpoint(pod string, secure bool) string {
	scheme := "http"
	if secure {
		scheme = "https"
	}
	return fmt.Sprintf("%s://%s.%s.%s.svc:2379", scheme, pod, s.StatefulSet.Spec.ServiceName, s.namespace())
}

// clientService returns the name of the Service for clients, or an empty string if there is none.
func (s *Source) clientService() string {
	if !s.operator().hasClientService {
		return ""
	}
	if name, _, _ := unstructured.NestedString(s.Cluster.Object, "spec", "serviceTemplate", "metadata", "name"); name != "" {
		return name
	}
	return s.name()
}

// secretName returns the name of the Secret in a field of spec.security.tls of the source EtcdCluster, or an empty string.
func (s *Source) secretName(field string) string {
	name, _, _ := unstructured.NestedString(s.Cluster.Object, "spec", "security", "tls", field)
	return name
}

// member returns etcd's entry for a Pod, or nil.
func (s *Source) member(pod string) *etcd.Member {
	i := slices.IndexFunc(s.Etcd.Members, func(m etcd.Member) bool { return m.Name == pod })
	if i < 0 {
		return nil
	}
	return &s.Etcd.Members[i]
}
