package unreadable

import (
	"context"
	"fmt"
	"io"
	"sync"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Warn returns a client for commands. It omits unreadable (undecodable) objects from lists, and writes one warning for each. See List
// for two exceptions: clusters, and the members of one cluster.
func Warn(c client.Client, warnings io.Writer) client.Client {
	return &warningClient{Client: c, warnings: warnings}
}

type warningClient struct {
	client.Client
	warnings io.Writer
	warned   sync.Map
}

// Get fails for an unreadable object.
func (c *warningClient) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	if err := c.Client.Get(ctx, key, o, opts...); err != nil {
		return err
	}
	return Error(o)
}

// List keeps unreadable clusters, so that a check of all clusters cannot pass without them. Listing one cluster's members fails if any
// is unreadable, because no decision is safe without all of them.
func (c *warningClient) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	_, clusters := list.(*v1alpha2.EtcdClusterList)
	if err := c.Client.List(ctx, list, opts...); err != nil || clusters {
		return err
	}
	_, members := list.(*v1alpha2.EtcdMemberList)
	var readable []runtime.Object
	err := meta.EachListItem(list, func(o runtime.Object) error {
		switch err := Error(o.(client.Object)); {
		case err == nil:
			readable = append(readable, o)
		case members && selectsCluster(opts):
			return err
		default:
			if _, before := c.warned.LoadOrStore(err.Error(), nil); !before {
				fmt.Fprintln(c.warnings, "warning: skipping an unreadable object:", err)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return meta.SetList(list, readable)
}
