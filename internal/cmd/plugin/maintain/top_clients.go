package maintain

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/bytesize"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// Sender is where a request came from. It has a Pod, a Node, or only an address.
type Sender struct {
	Address   string `json:"address,omitempty"`
	Namespace string `json:"namespace,omitempty"`
	Pod       string `json:"pod,omitempty"`
	Node      string `json:"node,omitempty"` // if the address belongs to a node
}

// SlowClient sums up the slow requests of a sender.
type SlowClient struct {
	Sender   `json:",inline"`
	Requests int         `json:"requests"`
	Seconds  float64     `json:"seconds"`
	Bytes    int64       `json:"bytes"` // of requests and responses
	Largest  SlowRequest `json:"largest"`
}

// ClientLoad is the output of "top --clients".
type ClientLoad struct {
	metav1.TypeMeta  `json:",inline"`
	Name             string       `json:"name"`
	SinceSeconds     int64        `json:"sinceSeconds"`
	SlowMilliseconds float64      `json:"slowMilliseconds"` // etcd logs the requests that take longer
	Clients          []SlowClient `json:"clients"`          // the one with the most bytes first
	Notes            []string     `json:"notes,omitempty"`  // why the figures are incomplete
}

// showClients does not connect to etcd, so it also works while the load makes all members crash.
func showClients(ctx context.Context, s *cli.Session, name string, f topFlags) error {
	kube, err := s.Kubernetes()
	if err != nil {
		return err
	}
	c, members, err := findMemberPods(ctx, s, kube, name)
	if err != nil {
		return err
	}
	logs := &logSearch{Session: s, since: f.since, slow: slowThreshold(c)}
	if o := intent.OptionsOf(c); o != nil && o.LogLevel == "error" {
		logs.notes = append(logs.notes, "spec.options.logLevel is error, so etcd logs no slow requests: set it to warn or info")
	}
	if !etcdversion.IsOlder(intent.WantedVersion(c), "3.7") {
		logs.notes = append(logs.notes, "etcd does not log RangeStream, which Kubernetes 1.37 uses for lists")
	}
	if err := logs.readAll(ctx, members); err != nil {
		return err
	}
	book := &addressBook{pods: map[string][]addressOwner{}, nodes: map[string]string{}}
	if len(logs.requests) > 0 {
		if err := book.read(ctx, kube, c.Namespace); err != nil {
			return err
		}
	}
	clients := firstOf(groupBySender(logs.requests, book), f.limit)
	load := ClientLoad{
		APIVersion: cli.Schema, Kind: "ClientLoad", Name: c.Name,
		SinceSeconds: int64(f.since.Seconds()), SlowMilliseconds: float64(logs.slow) / float64(time.Millisecond),
		Clients: clients, Notes: append(logs.notes, book.explain(clients)...),
	}
	return s.Print(cli.Result{Text: load.Text, Object: load}, f.output)
}

func findMemberPods(ctx context.Context, s *cli.Session, kube client.Reader, name string) (*v1alpha2.EtcdCluster, []corev1.Pod, error) {
	key, err := s.ClusterKey(name)
	if err != nil {
		return nil, nil, err
	}
	c, err := remote.GetCluster(ctx, kube, key)
	if err != nil {
		return nil, nil, err
	}
	var pods corev1.PodList
	if err := kube.List(ctx, &pods, client.InNamespace(c.Namespace), client.MatchingLabels(identity.MemberPodLabels(c.UID))); err != nil {
		return nil, nil, fmt.Errorf("list the Pods of the members: %w", err)
	}
	if len(pods.Items) == 0 {
		return nil, nil, fmt.Errorf("%[1]s has no Pods, so there are no logs: see kubectl etcd status %[1]s", c.Name)
	}
	return c, pods.Items, nil
}

// addressOwner is the period in which a Pod may have had its IP address. Kubernetes reuses the addresses of terminated Pods.
type addressOwner struct {
	namespace, name string
	from, until     time.Time // until is zero if the Pod has not terminated
}

// addressBook maps IP addresses to Pods and nodes.
type addressBook struct {
	pods  map[string][]addressOwner
	nodes map[string]string
	only  string // the only namespace searched, if the user cannot list Pods cluster-wide
}

func (b *addressBook) read(ctx context.Context, kube client.Reader, namespace string) error {
	err := b.readPages(ctx, kube)
	if apierrors.IsForbidden(err) {
		b.only = namespace
		err = b.readPages(ctx, kube)
	}
	return err
}

func (b *addressBook) readPages(ctx context.Context, kube client.Reader) error {
	for next := ""; ; {
		var page corev1.PodList
		if err := kube.List(ctx, &page, client.InNamespace(b.only), client.Limit(500), client.Continue(next)); err != nil {
			return fmt.Errorf("list Pods, to name the clients: %w", err)
		}
		for i := range page.Items {
			b.add(&page.Items[i])
		}
		next = page.Continue
		if next == "" {
			return nil
		}
	}
}

func (b *addressBook) add(pod *corev1.Pod) {
	for _, host := range pod.Status.HostIPs {
		b.nodes[host.IP] = pod.Spec.NodeName
	}
	if pod.Spec.HostNetwork { // it shares its address with all that runs on the node
		return
	}
	owner := addressOwner{namespace: pod.Namespace, name: pod.Name, from: pod.CreationTimestamp.Time, until: endOf(pod)}
	for _, own := range pod.Status.PodIPs {
		b.pods[own.IP] = append(b.pods[own.IP], owner)
	}
}

// endOf returns when a Pod has terminated, or zero if it has not.
func endOf(pod *corev1.Pod) (end time.Time) {
	if !memberpod.HasEnded(pod) {
		return end
	}
	end = pod.CreationTimestamp.Time
	for _, c := range pod.Status.ContainerStatuses {
		if ended := c.State.Terminated; ended != nil && ended.FinishedAt.After(end) {
			end = ended.FinishedAt.Time
		}
	}
	return end.Add(time.Second) // Kubernetes rounds times down
}

// senderOf returns the Pod or node that had the request's source address when the request began.
func (b *addressBook) senderOf(r SlowRequest) Sender {
	if !r.from.IsValid() {
		return Sender{}
	}
	address := r.from.String()
	for _, pod := range b.pods[address] {
		if !r.began.Before(pod.from) && (pod.until.IsZero() || r.began.Before(pod.until)) {
			return Sender{Address: address, Namespace: pod.namespace, Pod: pod.name}
		}
	}
	return Sender{Address: address, Node: b.nodes[address]}
}

// explain returns a note for each kind of client that is no Pod.
func (b *addressBook) explain(clients []SlowClient) (notes []string) {
	for _, c := range clients {
		var note string
		switch {
		case c.Pod != "":
			continue
		case c.Node != "":
			note = "a node's address is shared by its hostNetwork Pods, and by all clients behind its NAT"
		case c.isLocal():
			note = "local requests come through port forwarding, etcd's HTTP gateway, a sidecar or a command in the member's Pod"
		case b.only != "":
			note = "you lack permission to list Pods in all namespaces, so only those in " + b.only + " are named"
		default:
			note = "an address without a Pod belongs to a deleted Pod, to a client outside Kubernetes, or to a NAT"
		}
		if !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	return notes
}

func (s Sender) isLocal() bool {
	address, err := netip.ParseAddr(s.Address)
	return err == nil && address.IsLoopback()
}

func (s Sender) text() string {
	switch {
	case s.Pod != "":
		return s.Namespace + "/" + s.Pod
	case s.Node != "":
		return "(node " + s.Node + ")"
	case s.isLocal():
		return "(local)"
	}
	return "(no Pod found)"
}

// groupBySender sums the requests per sender, sorted by bytes. Sorting by time would mislead: under overload, small requests are slow too.
func groupBySender(requests []SlowRequest, book *addressBook) []SlowClient {
	all := map[Sender]SlowClient{}
	for _, r := range requests {
		sender := book.senderOf(r)
		c := all[sender]
		if c.Requests == 0 || r.Bytes > c.Largest.Bytes {
			c.Sender = sender
			c.Largest = r
		}
		c.Requests++
		c.Seconds += r.took.Seconds()
		c.Bytes += r.Bytes
		all[sender] = c
	}
	clients := slices.AppendSeq([]SlowClient{}, maps.Values(all))
	slices.SortFunc(clients, func(a, b SlowClient) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(b.Seconds, a.Seconds), cmp.Compare(a.Address, b.Address))
	})
	return clients
}

// Text renders a row for each client.
func (load ClientLoad) Text(p ui.Page) string {
	scope := fmt.Sprintf("took more than %g ms in the last %s", load.SlowMilliseconds, ui.Seconds(load.SinceSeconds))
	notes := notesText(load.Notes, p)
	if len(load.Clients) == 0 {
		return "The logs have no request that " + scope + ". etcd logs neither faster requests nor watches.\n" + notes
	}
	t := ui.Table{Columns: []ui.Column{
		{Head: "CLIENT"}, {Head: "ADDRESS"}, {Head: "REQUESTS", Right: true}, {Head: "TIME", Right: true, Priority: 1},
		{Head: "SIZE", Right: true}, {Head: "LARGEST REQUEST"},
	}}
	for _, c := range load.Clients {
		t.Add(ui.Cell{Text: c.text()}, ui.Cell{Text: ui.OrDash(c.Address)}, ui.Cell{Text: ui.Number(c.Requests)},
			ui.Cell{Text: ui.Duration(time.Duration(c.Seconds * float64(time.Second)))}, ui.Cell{Text: bytesize.Format(c.Bytes)},
			ui.Cell{Text: c.Largest.text()})
	}
	return "Requests that " + scope + ":\n\n" + t.Render(p) + notes
}
