package manager

import (
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/unreadable"
)

// guardedManager has clients that refuse objects that cannot be decoded.
type guardedManager struct {
	ctrl.Manager
	recorder events.EventRecorder
}

func (m guardedManager) GetClient() client.Client {
	return unreadable.Guard(waitingClient{m.Manager.GetClient(), ownWriteTimeout}, m.Manager.GetClient(), m.recorder)
}

func (m guardedManager) GetAPIReader() client.Reader {
	return unreadable.Guard(m.Manager.GetClient(), m.Manager.GetAPIReader(), m.recorder)
}
