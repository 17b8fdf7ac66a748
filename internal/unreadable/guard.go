package unreadable

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Guard returns a client that writes through c and reads through from. It rejects the objects that Config has marked as
// undecodable, and reports them in Events.
func Guard(c client.Client, from client.Reader, recorder events.EventRecorder) client.Client {
	return guardedClient{c, from, recorder}
}

type guardedClient struct {
	client.Client
	from     client.Reader
	recorder events.EventRecorder
}

// Get fails for an unreadable object. The error is not NotFound, because controllers clean up after objects that are gone.
func (c guardedClient) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	if err := c.from.Get(context.WithValue(ctx, attemptKey{}, &attempt{}), key, o, opts...); err != nil || !isMarked(o) {
		return err
	}
	return c.refuse(o)
}

// List treats unreadable objects by their kind. Clusters and schedules stay in the list, so that they still protect their snapshots.
func (c guardedClient) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	first := &attempt{} // try the fast path first
	err := c.from.List(context.WithValue(ctx, attemptKey{}, first), list, opts...)
	if err != nil && first.responded {
		err = c.from.List(ctx, list, opts...)
	}
	if err != nil {
		return err
	}
	switch list := list.(type) {
	case *v1alpha2.EtcdMemberList: // a label selects the members of one cluster, and no decision is safe without all of them
		ofCluster := selectsCluster(opts)
		for i := range list.Items {
			if ofCluster && isMarked(&list.Items[i]) {
				return c.refuse(&list.Items[i])
			}
		}
	case *v1alpha2.EtcdSnapshotList: // retention must neither count nor delete an unreadable snapshot
		list.Items = slices.DeleteFunc(list.Items, func(o v1alpha2.EtcdSnapshot) bool { return isMarked(&o) })
	case *v1alpha2.EtcdDefragList: // later EtcdDefrags would wait for an unreadable one
		list.Items = slices.DeleteFunc(list.Items, func(o v1alpha2.EtcdDefrag) bool { return isMarked(&o) })
	}
	return nil
}

func selectsCluster(opts []client.ListOption) bool {
	return new(client.ListOptions).ApplyOptions(opts).LabelSelector != nil
}

func isMarked(o client.Object) bool { return o.GetAnnotations()[mark] != "" }

func (c guardedClient) refuse(o client.Object) error {
	problems := o.GetAnnotations()[mark]
	c.recorder.Eventf(o, nil, corev1.EventTypeWarning, reasons.ObjectUnreadable, "Read",
		"this object cannot be decoded, and is not reconciled until you correct %s", problems)
	return Error(o)
}

// Error returns which fields of an object could not be decoded, or nil if the object is complete.
func Error(o client.Object) error {
	problems := o.GetAnnotations()[mark]
	if problems == "" {
		return nil
	}
	return fmt.Errorf("decode %s %s: %s", reflect.TypeOf(o).Elem().Name(), client.ObjectKeyFromObject(o), problems)
}
