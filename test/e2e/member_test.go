//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// callLimit is the timeout of one call to etcd. It is long because other members may be starting on the same few processors.
const callLimit = 30 * time.Second

// callContext returns a context with the timeout of one call.
func (c *cluster) callContext() context.Context {
	ctx, cancel := context.WithTimeout(c.ctx, callLimit)
	c.t.Cleanup(cancel)
	return ctx
}

// dial creates a client that is closed when the test ends.
func (c *cluster) dial(endpoints ...string) *clientv3.Client {
	c.t.Helper()
	etcdClient, err := c.dialer()(endpoints...)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.t.Cleanup(func() { etcdClient.Close() })
	return etcdClient
}

func (c *cluster) dialAll() *clientv3.Client {
	c.t.Helper()
	all, err := c.endpoints(c.ctx)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.Expect(all).NotTo(gomega.BeEmpty())
	return c.dial(all...)
}

// memberIDs returns etcd's member IDs in hexadecimal by name.
func (c *cluster) memberIDs() map[string]string {
	c.t.Helper()
	ids := map[string]string{}
	c.await("etcd returns its member list", func() {
		etcdClient := c.dialAll()
		defer etcdClient.Close()
		list, err := etcdClient.MemberList(c.callContext())
		c.Expect(err).NotTo(gomega.HaveOccurred())
		clear(ids)
		for _, m := range list.Members {
			ids[m.Name] = strconv.FormatUint(m.ID, 16)
		}
	})
	return ids
}

// leader returns the name of the leader, for a test whose result depends on it. The leader can change at any time.
func (c *cluster) leader() string {
	c.t.Helper()
	refuseInQuickSuite(c.t, "which member leads")
	return c.recentLeader()
}

// recentLeader returns the name of a member that has just led, for a test that also passes if it no longer does.
func (c *cluster) recentLeader() string {
	c.t.Helper()
	var name string
	c.await("the cluster has a leader", func() {
		etcdClient := c.dialAll()
		defer etcdClient.Close()
		st, err := etcdClient.Status(c.callContext(), etcdClient.Endpoints()[0])
		c.Expect(err).NotTo(gomega.HaveOccurred())
		list, err := etcdClient.MemberList(c.callContext())
		c.Expect(err).NotTo(gomega.HaveOccurred())
		name = ""
		for _, m := range list.Members {
			if m.ID == st.Leader {
				name = m.Name
			}
		}
		c.Expect(name).NotTo(gomega.BeEmpty())
	})
	return name
}

// makeLeader transfers the leadership to a member.
func (c *cluster) makeLeader(name string) {
	c.t.Helper()
	c.await(name+" leads", func() {
		now := c.leader()
		if now == name {
			return
		}
		id, err := strconv.ParseUint(c.memberIDs()[name], 16, 64)
		c.Expect(err).NotTo(gomega.HaveOccurred())
		_, err = c.dial(endpoint(c.pod(now))).MoveLeader(c.callContext(), id)
		c.Expect(err).NotTo(gomega.HaveOccurred())
	})
}

func (c *cluster) clientService() *corev1.Service {
	c.t.Helper()
	s := &corev1.Service{}
	c.Expect(testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: c.name + "-client"}, s)).To(gomega.Succeed())
	return s
}

// put writes a key through the client Service, as applications do.
func (c *cluster) put(key, value string) {
	c.t.Helper()
	etcdClient := c.dial(net.JoinHostPort(c.clientService().Spec.ClusterIP, "2379"))
	c.await("the client Service accepts a write", func() {
		_, err := etcdClient.Put(c.callContext(), key, value)
		c.Expect(err).NotTo(gomega.HaveOccurred())
	})
}

// value reads a key through the client Service. It returns an empty string if the key does not exist.
func (c *cluster) value(key string) (value string) {
	c.t.Helper()
	etcdClient := c.dial(net.JoinHostPort(c.clientService().Spec.ClusterIP, "2379"))
	c.await("the client Service answers a read", func() {
		got, err := etcdClient.Get(c.callContext(), key)
		c.Expect(err).NotTo(gomega.HaveOccurred())
		value = ""
		for _, kv := range got.Kvs {
			value = string(kv.Value)
		}
	})
	return value
}

// clusterIdentity is everything that must not change when Pods are deleted or restarted.
type clusterIdentity struct {
	ClusterID string
	Members   map[string]string // etcd's member IDs by name
	Volumes   map[string]string // UIDs of the PVCs by name
}

func (c *cluster) identity() clusterIdentity {
	c.t.Helper()
	id := clusterIdentity{ClusterID: c.get().Status.ClusterID, Members: c.memberIDs(), Volumes: map[string]string{}}
	c.Expect(id.ClusterID).NotTo(gomega.BeEmpty())
	for _, claim := range c.claims() {
		id.Volumes[claim.Name] = string(claim.UID)
	}
	return id
}

// exitCode returns how the etcd container of a Pod last ended.
func exitCode(p *corev1.Pod) (code int32, message string) {
	for _, s := range p.Status.ContainerStatuses {
		for _, state := range []corev1.ContainerState{s.State, s.LastTerminationState} {
			if ended := state.Terminated; s.Name == "etcd" && ended != nil {
				return ended.ExitCode, ended.Message
			}
		}
	}
	return 0, ""
}

// awaitEvent waits for an Event about the cluster with this reason.
func (c *cluster) awaitEvent(reason string) {
	c.t.Helper()
	refuseInQuickSuite(c.t, "an Event, which may get lost")
	c.await("event "+reason, func() {
		out, err := testbed.Kubectl(c.t, "get", "events.events.k8s.io", "--namespace="+c.namespace, "-o",
			fmt.Sprintf("jsonpath={.items[?(@.reason==%q)].regarding.name}", reason))
		c.Expect(err).NotTo(gomega.HaveOccurred())
		c.Expect(out).To(gomega.ContainSubstring(c.name))
	})
}

// awaitCondition waits until the condition of type kind, formatted as "Status Reason: message", begins with want.
func (c *cluster) awaitCondition(kind, want string) *v1alpha2.EtcdCluster {
	c.t.Helper()
	var o *v1alpha2.EtcdCluster
	c.await(fmt.Sprintf("condition %s is %q", kind, want), func() {
		o = c.get()
		c.Expect(condition(o, kind)).To(gomega.HavePrefix(want))
	})
	return o
}
