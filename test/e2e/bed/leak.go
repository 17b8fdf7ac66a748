package bed

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// minSecretLength is the length from which a value is searched for. Shorter values would match everywhere.
const minSecretLength = 8

// publicKeys are the keys of Secrets whose values are not confidential.
var publicKeys = []string{corev1.TLSCertKey, "ca.crt", "previous.crt", "signer.crt", corev1.BasicAuthUsernameKey}

// SecretValues collects the passwords and keys in Secrets, so that tests can detect if they leak into logs, metrics or other objects.
type SecretValues struct {
	mu      sync.Mutex
	origins map[string]string // maps each text to search for to the key and Secret that it comes from
}

// Keep remembers the confidential values of a Secret.
func (c *SecretValues) Keep(s *corev1.Secret) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.origins == nil {
		c.origins = map[string]string{}
	}
	for key, value := range s.Data {
		if slices.Contains(publicKeys, key) {
			continue
		}
		for _, mark := range leakPatterns(value) {
			c.origins[mark] = fmt.Sprintf("%s of Secret %s/%s", key, s.Namespace, s.Name)
		}
	}
}

// leakPatterns returns texts that reveal a value: the value itself or a line of a PEM key, and the value in base64 as Secrets
// store it.
func leakPatterns(value []byte) (all []string) {
	if block, _ := pem.Decode(value); block != nil {
		text := base64.StdEncoding.EncodeToString(block.Bytes)
		for len(text) >= 64 { // lines of PEM
			all, text = append(all, text[:64]), text[64:]
		}
	} else if len(value) >= minSecretLength {
		all = append(all, string(value))
	}
	if len(value) >= minSecretLength {
		whole := base64.StdEncoding.EncodeToString(value)
		all = append(all, whole[:len(whole)/4*4-4]) // the last characters depend on the bytes that follow
	}
	return all
}

// FindIn returns the origins of all remembered values that a text contains, but not the values themselves.
func (c *SecretValues) FindIn(text string) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	found := map[string]bool{}
	for mark, from := range c.origins {
		if strings.Contains(text, mark) {
			found[from] = true
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// collectSecrets remembers the values of all Secrets in a namespace until the returned function is called. A watch is needed
// because Secrets may be replaced in between. At the end the Secrets are listed once more, in case the watch missed some.
func (b *Bed) collectSecrets(t testing.TB, namespace string) (end func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	seen, err := b.Client.(client.WithWatch).Watch(ctx, &corev1.SecretList{}, client.InNamespace(namespace))
	if err != nil {
		t.Fatalf("watch Secrets of %s: %v", namespace, err)
	}
	var watching sync.WaitGroup
	watching.Go(func() {
		for event := range seen.ResultChan() {
			if secret, ok := event.Object.(*corev1.Secret); ok && event.Type != watch.Deleted {
				b.Keep(secret)
			}
		}
	})
	return func() {
		var last corev1.SecretList
		if err := b.List(ctx, &last, client.InNamespace(namespace)); err != nil {
			t.Logf("list Secrets of %s: %v", namespace, err)
		}
		for i := range last.Items {
			b.Keep(&last.Items[i])
		}
		cancel()
		watching.Wait()
	}
}

// findLeaks searches a namespace for the remembered values of Secrets: its EtcdClusters, EtcdMembers, Pods, ConfigMaps and Events, and the
// logs and metrics of its Pods. It returns a description of each leak.
func (b *Bed) findLeaks(ctx context.Context, namespace string) (found []string) {
	search := func(where, text string) {
		for _, what := range b.FindIn(text) {
			found = append(found, what+" appears in "+where)
		}
	}
	var pods corev1.PodList
	for kind, list := range map[string]client.ObjectList{
		"EtcdClusters": &v1alpha2.EtcdClusterList{}, "EtcdMembers": &v1alpha2.EtcdMemberList{}, "Pods": &pods,
		"ConfigMaps": &corev1.ConfigMapList{}, "Events": &eventsv1.EventList{},
	} {
		if err := b.List(ctx, list, client.InNamespace(namespace)); err != nil {
			continue // unreadable for this test, so nothing to search
		}
		if text, err := yaml.Marshal(list); err == nil {
			search(kind, string(text))
		}
	}
	for _, p := range pods.Items {
		search("the log of Pod "+p.Name, b.Logs(ctx, &p))
		if text, err := fetch(ctx, "http://"+net.JoinHostPort(p.Status.PodIP, "2381")+"/metrics", ""); err == nil {
			search("the metrics of Pod "+p.Name, text)
		}
	}
	return found
}

// Logs returns the logs of all containers of a Pod, including those of the previous run.
func (b *Bed) Logs(ctx context.Context, p *corev1.Pod) string {
	var text strings.Builder
	for _, c := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers) {
		for _, previous := range []bool{false, true} {
			o := &corev1.PodLogOptions{Container: c.Name, Previous: previous}
			if stream, err := b.pods.Pods(p.Namespace).GetLogs(p.Name, o).Stream(ctx); err == nil {
				_, _ = io.Copy(&text, bufio.NewReader(stream))
				_ = stream.Close()
			}
		}
	}
	return text.String()
}

// FindLeakedSecrets returns an error if the operator's logs or metrics contain confidential values.
func (b *Bed) FindLeakedSecrets(ctx context.Context) error {
	operators, err := b.OperatorPods(ctx)
	if err != nil {
		return err
	}
	var found []error
	for i := range operators {
		p := &operators[i]
		for _, what := range b.FindIn(b.Logs(ctx, p)) {
			found = append(found, fmt.Errorf("%s appears in the log of Pod %s", what, p.Name))
		}
		var text string
		var refused error
		_ = wait.PollUntilContextTimeout(ctx, time.Second, waitLimit, true, func(ctx context.Context) (bool, error) {
			text, refused = b.fetchOperatorMetrics(ctx, p)
			return refused == nil, nil
		})
		if refused != nil {
			return errors.Join(append(found, refused)...)
		}
		for _, what := range b.FindIn(text) {
			found = append(found, fmt.Errorf("%s appears in the metrics of Pod %s", what, p.Name))
		}
	}
	return errors.Join(found...)
}

// fetchOperatorMetrics reads the metrics of an operator Pod. It creates a temporary ServiceAccount that may read them.
func (b *Bed) fetchOperatorMetrics(ctx context.Context, p *corev1.Pod) (string, error) {
	account := &corev1.ServiceAccount{GenerateName: "e2e-metrics-", Namespace: p.Namespace}
	if err := b.Create(ctx, account); err != nil {
		return "", fmt.Errorf("create ServiceAccount: %w", err)
	}
	bind := &rbacv1.ClusterRoleBinding{
		Name:     account.Name,
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: operatorName + "-metrics-reader"},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: account.Namespace, Name: account.Name}},
	}
	err := b.Create(ctx, bind)
	defer func() { _ = errors.Join(b.Delete(ctx, bind), b.Delete(ctx, account)) }()
	if err != nil {
		return "", fmt.Errorf("authorize the ServiceAccount to read metrics: %w", err)
	}
	token := &authenticationv1.TokenRequest{}
	if err := b.SubResource("token").Create(ctx, account, token); err != nil {
		return "", fmt.Errorf("get token: %w", err)
	}
	for _, c := range p.Spec.Containers {
		for _, port := range c.Ports {
			if port.Name == "metrics" {
				at := net.JoinHostPort(p.Status.PodIP, fmt.Sprint(port.ContainerPort))
				return fetch(ctx, "https://"+at+"/metrics", token.Status.Token)
			}
		}
	}
	return "", fmt.Errorf("get metrics of Pod %s: it has no port named metrics", p.Name)
}

func fetch(ctx context.Context, url, token string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	// The operator generates a new certificate at each start, which this test need not verify.
	c := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}
	answer, err := c.Do(request)
	if err != nil {
		return "", fmt.Errorf("get %s: %w", url, err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("get %s: %s", url, answer.Status)
	}
	return string(text), err
}
