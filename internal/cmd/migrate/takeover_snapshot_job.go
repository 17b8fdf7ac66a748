package migrate

import (
	"context"
	"errors"
	"fmt"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// saveToStore saves a snapshot to an S3 store or a volume. This machine may not reach the store, so the work is done in
// Kubernetes, by the same Job as for an EtcdSnapshot. The program in that Job is called the agent.
func (c *command) saveToStore(ctx context.Context, s *Source, at v1alpha2.SnapshotLocation, name string) error {
	image, err := c.agentImage(ctx)
	if err != nil {
		return err
	}
	if err := c.checkStore(ctx, s, at); err != nil {
		return err
	}
	trust, err := c.createTrust(ctx, s, name)
	if err != nil {
		return err
	}
	if trust != nil {
		defer func() { _ = c.api.Delete(context.WithoutCancel(ctx), trust) }()
	}
	job, err := agentJob(s, at, name, image, trust)
	if err != nil {
		return fmt.Errorf("build the Job that saves the snapshot: %w", err)
	}
	job.Spec.ActiveDeadlineSeconds = new(int64(c.backup.timeout / time.Second))
	if err := kube.WithSELinuxFallback(c.api).Create(ctx, job); err != nil {
		return fmt.Errorf("create Job %s: %w", job.Name, err)
	}
	defer func() {
		_ = c.api.Delete(context.WithoutCancel(ctx), job, client.PropagationPolicy(metav1.DeletePropagationBackground))
	}()
	report, err := c.awaitReport(ctx, job)
	if err != nil {
		return fmt.Errorf("wait for Job %s: %w", job.Name, err)
	}
	if !report.Succeeded {
		return fmt.Errorf("save a snapshot: %s: %s", report.Reason, report.Message)
	}
	if report.Artifact == nil {
		return fmt.Errorf("save a snapshot: Job %s succeeded, but reported no snapshot", job.Name)
	}
	_, err = fmt.Fprintf(c.Out, "  saved a snapshot to %s\n", report.Artifact.URI)
	return err
}

// checkStore returns an error if the store's PersistentVolumeClaim or Secret is missing. The Job's Pod would wait for it until the timeout.
func (c *command) checkStore(ctx context.Context, s *Source, at v1alpha2.SnapshotLocation) error {
	if at.PVC != nil {
		return c.api.get(ctx, s.namespace(), at.PVC.ClaimName, &corev1.PersistentVolumeClaim{})
	}
	return c.api.get(ctx, s.namespace(), at.S3.CredentialsSecretRef.Name, &corev1.Secret{})
}

// agentImage returns the image of this operator, which also saves snapshots.
func (c *command) agentImage(ctx context.Context) (string, error) {
	if c.backup.image != "" {
		return c.backup.image, nil
	}
	operator, err := c.deployment(ctx, "new-controller", c.operator)
	if err != nil {
		return "", err
	}
	if operator == nil {
		return "", fmt.Errorf("cannot find the operator's image for the snapshot Job: there is no Deployment %s; "+
			"specify the operator's Deployment with --new-controller, or the image with --agent-image", c.operator)
	}
	return operator.Spec.Template.Spec.Containers[0].Image, nil
}

// createTrust creates the ConfigMap with the CAs of the members. It returns nil if they use no TLS.
func (c *command) createTrust(ctx context.Context, s *Source, name string) (*corev1.ConfigMap, error) {
	if s.secretName("serverSecret") == "" {
		return nil, nil
	}
	var server corev1.Secret
	if err := c.api.get(ctx, s.namespace(), s.secretName("serverSecret"), &server); err != nil {
		return nil, err
	}
	trust := &corev1.ConfigMap{
		Namespace: s.namespace(), Name: name,
		Data: map[string]string{task.TrustKey: string(server.Data[task.TrustKey])},
	}
	if err := c.api.Create(ctx, trust); err != nil {
		return nil, fmt.Errorf("create ConfigMap %s: %w", name, err)
	}
	return trust, nil
}

func agentJob(s *Source, at v1alpha2.SnapshotLocation, name, image string, trust *corev1.ConfigMap) (*batchv1.Job, error) {
	snapshot := &v1alpha2.EtcdSnapshot{Namespace: s.namespace(), Name: name, UID: types.UID(name)}
	snapshot.Spec.ClusterRef.Name = s.name()
	snapshot.Spec.Destination = at
	source := resource.AgentSource{ClusterID: observe.FormatID(s.Etcd.ClusterID), DatabaseBytes: s.databaseBytes}
	for _, pod := range s.Pods {
		source.Endpoints = append(source.Endpoints, task.Endpoint{Member: pod.Name, URL: s.endpoint(pod.Name, trust != nil)})
	}
	if trust != nil {
		source.Trust = trust.Name
		source.Client = s.secretName("clientSecret")
	}
	job, err := resource.AgentJob(snapshot, resource.AgentIntent{
		Kind: task.Save, Number: 1, OperatorImage: image, Source: source, Members: agentSettings(s),
	})
	if err != nil {
		return nil, err
	}
	job.OwnerReferences = nil // there is no such EtcdSnapshot
	return job, nil
}

// agentSettings returns the member configuration that the snapshot Pod inherits. It drops the StatefulSet's selector labels, or else
// the old Services would route clients to the snapshot Pod.
func agentSettings(s *Source) *v1alpha2.EtcdClusterSpec {
	members := &translate(s).Cluster.Spec
	if added, selector := members.AdditionalMetadata, s.StatefulSet.Spec.Selector; added != nil && selector != nil {
		for key := range selector.MatchLabels {
			delete(added.Labels, key)
		}
	}
	return members
}

var errNoPod = errors.New("the snapshot Pod is gone, so its result is unknown")

// awaitReport waits until the agent has exited, and returns its report.
func (c *command) awaitReport(ctx context.Context, job *batchv1.Job) (report task.Report, err error) {
	err = everySecond.Await(ctx, func() (bool, error) {
		if err := c.api.Get(ctx, client.ObjectKeyFromObject(job), job); err != nil {
			return false, err
		}
		var pods corev1.PodList
		ofJob := client.MatchingLabels{batchv1.JobNameLabel: job.Name}
		if err := c.api.List(ctx, &pods, client.InNamespace(job.Namespace), ofJob); err != nil {
			return false, err
		}
		if len(pods.Items) == 0 {
			if job.Status.Succeeded+job.Status.Failed > 0 {
				return false, errNoPod
			}
			return false, nil
		}
		pod := &pods.Items[0]
		switch agent := kube.ResultOf(pod, resource.AgentContainer); agent.State {
		case kube.Ended:
			report = task.ParseReport(agent.Exit.Message)
			return true, nil
		case kube.Prevented:
			return false, fmt.Errorf("the container %s exited with code %d", agent.Container, agent.Exit.ExitCode)
		case kube.Lost:
			return false, fmt.Errorf("the snapshot Pod has failed: %s: %s", pod.Status.Reason, pod.Status.Message)
		default:
			return false, nil
		}
	})
	return report, err
}
