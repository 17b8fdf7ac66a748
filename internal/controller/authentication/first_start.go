package authentication

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// mayStartWithAuth reports whether a new cluster asks for authentication, or did so earlier.
func mayStartWithAuth(c *v1alpha2.EtcdCluster) bool {
	return resource.IsFormingFirst(c) && (resource.RootLoginOf(c) != "" || c.Status.Auth != nil)
}

// chooseWork decides what a reconcile does. Before a cluster has formed, the operator has to log in only if the first data has another
// password. Otherwise it at most prepares the first start, or withdraws that while no member exists.
func chooseWork(observed *observe.State, denied bool) (logsIn, prepares bool) {
	c := observed.Cluster
	if c.Status.ClusterID != "" || denied && (resource.StartsWithData(c) || observed.InitialAuth() != "") {
		return true, false
	}
	isDeclared := c.Spec.Auth != nil || c.Status.Auth != nil
	return false, observed.InitialAuth() != "" || mayStartWithAuth(c) && len(observed.Members) == 0 || observed.IsUnstarted() && isDeclared
}

// prepareFirstStart takes the next step towards a first start with authentication.
func (r *Reconciler) prepareFirstStart(ctx context.Context, s *authState, observed *observe.State) (time.Duration, error) {
	if password := s.passwords[s.auth.Want.Root].Reveal(); !utf8.ValidString(password) || strings.ContainsRune(password, 0) {
		s.auth.Want.Root = "" // a variable of a container cannot hold it
		s.problems = append(s.problems, "the password of root must be text in UTF-8, without zero bytes")
	}
	login := observed.InitialAuth()
	s.auth.Observed.Enabled = len(observed.Members) > 0 // they cannot start without it
	first := auth.FirstStart{Enabled: login != "", Password: login == v1alpha2.RootWithPassword, Standby: observed.IsUnstarted()}
	if first.Standby {
		s.auth.Observed = auth.Observed{Enabled: first.Enabled, Authenticated: true}
	}
	d := auth.Prepare(s.auth, first)
	record, changes := s.auth.Record.With(d.Step)
	if changes {
		if err := r.writeRecord(ctx, s, record); err != nil {
			return 0, err
		}
	}
	return r.finishReconcile(ctx, s, d, changes)
}

// declaredAccess returns the spec with its passwords, for the Pod of a standby. It is nil for other clusters, and once etcd runs.
func (s *authState) declaredAccess() []byte {
	c, want := s.cluster, s.auth.Want
	isStarting := s.auth.Promoted && resource.IsFormingFirst(c)
	if c.Spec.Auth == nil || !resource.IsStandby(c) && !isStarting {
		return nil
	}
	want.Root, want.Users = s.passwords[want.Root].Reveal(), slices.Clone(want.Users)
	for i := range want.Users {
		want.Users[i].Password = s.passwords[want.Users[i].Password].Reveal()
	}
	text, _ := json.Marshal(want) //nolint:errchkjson,musttag // it has only texts and flags
	return text
}
