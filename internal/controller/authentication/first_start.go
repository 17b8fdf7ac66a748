package authentication

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
)

// This file lets a new cluster start with authentication already enabled, so that it is never open to anonymous clients.

// mightStartWithAuth reports whether the spec of a new cluster enables authentication, or did so earlier.
func mightStartWithAuth(c *v1alpha2.EtcdCluster) bool {
	return intent.IsFirstBootstrap(c) && (intent.RootLoginOf(c) != "" || c.Status.Auth != nil)
}

// chooseWork decides whether a reconcile connects to etcd, or prepares the first start. denied means that etcd rejects the operator.
// Before a cluster has formed, the operator connects only if the initial data has a different root password. In the other cases, it
// prepares the first start if that needs authentication, or undoes the preparation if the spec has changed and no member exists yet.
func chooseWork(observed *observe.State, denied bool) (connects, prepares bool) {
	c := observed.Cluster
	hasInitialAuth := observed.InitialAuth() != ""
	hasOtherPassword := denied && (intent.StartsWithData(c) || hasInitialAuth)
	if c.Status.ClusterID != "" || hasOtherPassword {
		return true, false
	}
	isBeforeFirstMember := mightStartWithAuth(c) && len(observed.Members) == 0
	isStandbyWithAuth := observed.IsUnstartedStandby() && (c.Spec.Auth != nil || c.Status.Auth != nil)
	return false, hasInitialAuth || isBeforeFirstMember || isStandbyWithAuth
}

// prepareFirstStart takes the next step towards a first start with authentication.
func (r *Reconciler) prepareFirstStart(ctx context.Context, s *authState, observed *observe.State) (time.Duration, error) {
	if password := s.passwords[s.auth.Want.Root].Reveal(); strings.ContainsRune(password, 0) {
		s.auth.Want.Root = "" // an environment variable cannot hold this password
		s.problems = append(s.problems, "the root password must be valid UTF-8 without NUL bytes")
	}
	method := observed.InitialAuth()
	s.auth.Observed.Enabled = len(observed.Members) > 0 // existing members start with authentication enabled
	first := auth.FirstStart{Enabled: method != "", Password: method == v1alpha2.RootWithPassword, Standby: observed.IsUnstartedStandby()}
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

// declaredAccess returns spec.auth with its passwords as JSON, for the standby Pod. It is nil for other clusters, and once etcd runs.
func (s *authState) declaredAccess() []byte {
	c, want := s.cluster, s.auth.Want
	isStarting := s.auth.Promoted && intent.IsFirstBootstrap(c)
	isNeeded := intent.IsStandby(c) || isStarting
	if c.Spec.Auth == nil || !isNeeded {
		return nil
	}
	want.Root = s.passwords[want.Root].Reveal()
	want.Users = slices.Clone(want.Users)
	for i := range want.Users {
		want.Users[i].Password = s.passwords[want.Users[i].Password].Reveal()
	}
	text, _ := json.Marshal(want) //nolint:errchkjson,musttag // it has only strings and bools
	return text
}
