package kubetest

import (
	"cmp"
	"errors"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// ErrCut is the default error of an injected write failure.
var ErrCut = errors.New("the connection was cut off")

// Writes records the writes of a controller, and makes one of them fail.
type Writes struct {
	Log []string // such as "create demo" or "status"

	FailAt      int   // number of the write that fails, counted from 1; 0 for none
	TakesEffect bool  // that write reaches the API server, but its response is lost
	Err         error // its error; nil for ErrCut
}

// Client returns a client whose writes go through w to c. Dry runs do not count.
func (w *Writes) Client(c client.Client) client.WithWatch {
	return Intercept(c, func(r Request, send func() error) error {
		if !r.IsWrite {
			return send()
		}
		return w.Do(r.String(), send)
	})
}

// Do records a write and sends it, unless it has to fail without effect.
func (w *Writes) Do(what string, send func() error) error {
	switch fails := w.Add(what); {
	case !fails:
		return send()
	case w.TakesEffect:
		return cmp.Or(send(), w.Err, ErrCut)
	}
	return cmp.Or(w.Err, ErrCut)
}

// Add records a write, and reports whether it has to fail.
func (w *Writes) Add(what string) (fails bool) {
	w.Log = append(w.Log, what)
	return len(w.Log) == w.FailAt
}

// Settle repeats the function "once" until it succeeds without a write, at most limit times, and returns the last result. It retries after
// any error.
func (w *Writes) Settle(t testing.TB, limit int, once func() (reconcile.Result, error)) (result reconcile.Result) {
	t.Helper()
	var err error
	for range limit {
		before := len(w.Log)
		if result, err = once(); err == nil && len(w.Log) == before {
			return result
		}
	}
	t.Fatalf("not settled after %d reconciles; last error: %v; writes: %v", limit, err, w.Log)
	return result
}

// SettleStrictly is Settle for a reconciler that may fail only with ErrCut.
func (w *Writes) SettleStrictly(t testing.TB, limit int, r reconcile.Reconciler, key client.ObjectKey) reconcile.Result {
	t.Helper()
	return w.Settle(t, limit, func() (reconcile.Result, error) {
		result, err := r.Reconcile(t.Context(), reconcile.Request{NamespacedName: key})
		if !errors.Is(err, ErrCut) {
			Must(t, err)
		}
		return result, err
	})
}
