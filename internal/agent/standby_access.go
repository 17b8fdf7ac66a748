package agent

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"

	"golang.org/x/crypto/bcrypt"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// This file compares the standby's spec.auth with the primary's users and roles. The agent does that itself, so that no password hash
// leaves its Pod.

// maxReportedItems limits the lists in a standby's state.
const maxReportedItems = 8

// accessCheck caches the last comparison of spec.auth with the users and roles in the local copy.
type accessCheck struct {
	version *authVersion // nil before the first comparison
	want    auth.Want
	matches map[login]bool // cached, because each bcrypt comparison takes about 50 ms

	isEnabled, acceptsRoot bool
	differences            []string
}

type login struct{ hash, password string }

// authVersion changes whenever the users and roles in the local copy may have changed.
type authVersion struct {
	merged       archive.Point
	authSegments int
}

func (c accessCheck) isCurrent(version authVersion, want auth.Want) bool {
	return c.version != nil && *c.version == version && reflect.DeepEqual(c.want, want)
}

func (s *standby) declaredAccess() (want auth.Want, err error) {
	err = readRecord(filepath.Join(filepath.Dir(s.Roots.Promoted), task.DeclaredAccessFile), &want)
	return want, err
}

// checkAccess compares again if spec.auth or the primary's users have changed.
func (s *standby) checkAccess(ctx context.Context) error {
	want, err := s.declaredAccess()
	if err != nil {
		return err
	}
	samples := slices.DeleteFunc(slices.Clone(s.local.segments), func(segment archive.Segment) bool { return !segment.HasAuth })
	version := authVersion{merged: s.local.Merged, authSegments: len(samples)}
	if s.access.isCurrent(version, want) {
		return nil
	}
	from, err := s.open(&s.local)
	if err != nil {
		return err
	}
	have, err := archive.ReadAuth(s.local.snapshotOf(s.local.Merged))
	if err == nil {
		have, err = from.AuthAfter(ctx, have, samples)
	}
	if err == nil {
		s.access = s.access.compare(want, have)
		s.access.version = &version
	}
	return err
}

func (c accessCheck) compare(want auth.Want, have archive.Auth) accessCheck {
	next := accessCheck{want: want, isEnabled: have.IsEnabled(), matches: map[login]bool{}}
	if !next.isEnabled {
		return next
	}
	observed, hashes := database.DecodeAccess(have)
	accepts := func(user, password string) bool {
		l := login{hashes[user], password}
		matches, isKnown := c.matches[l]
		if !isKnown {
			matches = password != "" && bcrypt.CompareHashAndPassword([]byte(l.hash), []byte(password)) == nil
		}
		next.matches[l] = matches
		return matches
	}
	next.acceptsRoot = accepts(etcd.Root, want.Root)
	for _, d := range auth.Differences(want, observed, func(u auth.User) bool { return !accepts(u.Name, u.Password) }) {
		next.differences = append(next.differences, d.Text)
	}
	return next
}

// describe lists the differences, plus the users and roles that only the primary's spec declares. primary may be nil.
func (c accessCheck) describe(primary *v1alpha2.EtcdClusterSpec) []string {
	all := slices.Clone(c.differences)
	if primary != nil && primary.Auth != nil {
		for _, u := range primary.Auth.Users {
			if !slices.ContainsFunc(c.want.Users, func(own auth.User) bool { return own.Name == u.Name }) {
				all = append(all, "spec.auth also declares user "+u.Name)
			}
		}
		for _, r := range primary.Auth.Roles {
			if !slices.ContainsFunc(c.want.Roles, func(own auth.Role) bool { return own.Name == r.Name }) {
				all = append(all, "spec.auth also declares role "+r.Name)
			}
		}
	}
	if more := len(all) - maxReportedItems; more > 1 {
		all = append(all[:maxReportedItems], fmt.Sprintf("%d more users, roles or passwords differ", more))
	}
	return all
}

// ensureOperatorAccess ensures that the operator can authenticate once etcd runs on file. Root keeps the primary's password, unless the
// user asked to overwrite it. The operator checks this before a promotion too, but the last segments may have changed the password.
func (s *standby) ensureOperatorAccess(file string) error {
	want, errWant := s.declaredAccess()
	have, errHave := archive.ReadAuth(file)
	if err := errors.Join(errWant, errHave); err != nil {
		return err
	}
	found := s.access.compare(auth.Want{Root: want.Root}, have)
	login := s.task.InitialAuth
	keepsPassword := found.isEnabled && login == v1alpha2.RootWithPassword && s.promotion() != task.PromotedWithNewRoot
	switch {
	case found.isEnabled && s.task.Until.NoClientTLS:
		return withReason(task.AccessRefused, errors.New("the primary has authentication enabled: set spec.tls.client and spec.auth to match"))
	case keepsPassword && !found.acceptsRoot:
		return withReason(task.AccessRefused, errors.New("root's password differs on the primary: copy it into the root Secret"))
	case keepsPassword, login == "":
		return nil
	}
	return changeSnapshot(s.task, file, func() error { return enableAuth(file, s.task, want.Root) })
}

// describePrimary returns what the archive shows about the primary. It returns nil until checkAccess has succeeded once.
func (s *standby) describePrimary() *task.Primary {
	if s.access.version == nil {
		return nil
	}
	spec, _ := archive.BaseRecord{Spec: s.surveys.spec.Spec}.ClusterSpec() // a spec that cannot be decoded is not compared
	p := &task.Primary{
		AuthEnabled: s.access.isEnabled, RootAccepted: s.access.acceptsRoot, OtherAccess: s.access.describe(spec), Spec: comparedPart(spec),
	}
	all := s.local.Timelines
	if i := slices.IndexFunc(all, func(o archive.TimelineSummary) bool { return o.ID == s.local.Reached.Timeline }); i >= 0 {
		newer := archive.Newer(all, all[i])
		p.Since = all[i].Start
		p.Ancestors = apiPoints(archive.Ancestors(all, all[i].ID))
		p.Newer = apiPoints(newer[max(len(newer)-maxReportedItems, 0):])
	}
	return p
}

func apiPoints(points []archive.Point) (all []v1alpha2.ArchivePoint) {
	for _, p := range points {
		all = append(all, p.API())
	}
	return all
}

// comparedPart returns only the fields that the operator compares, because any Pod that can reach the standby can read its state.
func comparedPart(spec *v1alpha2.EtcdClusterSpec) *v1alpha2.EtcdClusterSpec {
	if spec == nil {
		return nil
	}
	part := &v1alpha2.EtcdClusterSpec{Version: spec.Version, Storage: spec.Storage, TLS: spec.TLS, Options: spec.Options}
	if spec.Auth != nil {
		part.Auth = &v1alpha2.AuthSpec{Enabled: spec.Auth.Enabled, RootCredentialsSecretRef: spec.Auth.RootCredentialsSecretRef}
	}
	return part
}
