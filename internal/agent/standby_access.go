package agent

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"golang.org/x/crypto/bcrypt"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// The standby itself compares the declared passwords with those of its primary, so that no hash leaves its Pod.

// maxListed keeps the answer of a standby short.
const maxListed = 8

// accessCheck is the last comparison of the declared access with that in the copy.
type accessCheck struct {
	inputs  string
	want    auth.Want
	matches map[login]bool // each takes bcrypt a twentieth of a second

	isEnabled, acceptsRoot bool
	differences            []string
}

type login struct{ hash, password string }

func (s *standby) declaredAccess() (want auth.Want, err error) {
	err = readRecord(filepath.Join(filepath.Dir(s.Roots.Promoted), task.DeclaredAccessFile), &want)
	return want, err
}

// checkAccess compares again if the declaration or the primary's users have changed.
func (s *standby) checkAccess(ctx context.Context) error {
	want, err := s.declaredAccess()
	if err != nil {
		return err
	}
	samples := slices.DeleteFunc(slices.Clone(s.kept.segments), func(segment archive.Segment) bool { return !segment.HasAuth })
	inputs := fmt.Sprintln(s.kept.Merged, len(samples), want)
	if inputs == s.access.inputs {
		return nil
	}
	from, err := s.open(&s.kept)
	if err != nil {
		return err
	}
	have, err := archive.ReadAuth(s.kept.snapshotOf(s.kept.Merged))
	if err == nil {
		have, err = from.AuthAfter(ctx, have, samples)
	}
	if err == nil {
		s.access = s.access.compare(want, have)
		s.access.inputs = inputs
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

// describe adds what only the primary declares, and keeps the list short. primary may be nil.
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
	if more := len(all) - maxListed; more > 1 {
		all = append(all[:maxListed], fmt.Sprintf("%d more users, roles or passwords differ", more))
	}
	return all
}

// admitOperator makes sure that the operator can log in to a merged file. Root keeps the primary's password unless a person has asked.
// The operator checks the same before a promotion, but the last segments may have changed it.
func (s *standby) admitOperator(file string) error {
	want, errWant := s.declaredAccess()
	have, errHave := archive.ReadAuth(file)
	if err := errors.Join(errWant, errHave); err != nil {
		return err
	}
	found, login := s.access.compare(auth.Want{Root: want.Root}, have), s.task.InitialAuth
	keepsPassword := found.isEnabled && login == v1alpha2.RootWithPassword && s.promotion() != task.PromotedWithNewRoot
	switch {
	case found.isEnabled && s.task.Until.Plain:
		return withReason(task.AccessRefused, errors.New("the primary has authentication on: set spec.tls.client and spec.auth as there"))
	case keepsPassword && !found.acceptsRoot:
		return withReason(task.AccessRefused, errors.New("root has another password on the primary: put it into root's Secret"))
	case keepsPassword, login == "":
		return nil
	}
	return changeSnapshot(file, func() error { return enableAuth(file, s.task, want.Root) })
}

// describePrimary returns nil until the access was compared.
func (s *standby) describePrimary() *task.Primary {
	if s.access.inputs == "" {
		return nil
	}
	spec, _ := archive.BaseRecord{Spec: s.surveys.spec.Spec}.ClusterSpec() // a spec that cannot be decoded is not compared
	p := &task.Primary{
		AuthEnabled: s.access.isEnabled, RootAccepted: s.access.acceptsRoot, OtherAccess: s.access.describe(spec), Spec: comparedPart(spec),
	}
	all := s.kept.Timelines
	if i := slices.IndexFunc(all, func(o archive.Outline) bool { return o.ID == s.kept.Reached.Timeline }); i >= 0 {
		newer := archive.Newer(all, all[i])
		p.Since = all[i].Start
		p.Ancestors = apiPoints(archive.Ancestors(all, all[i].ID))
		p.Newer = apiPoints(newer[max(len(newer)-maxListed, 0):])
	}
	return p
}

func apiPoints(points []archive.Point) (all []v1alpha2.ArchivePoint) {
	for _, p := range points {
		all = append(all, p.API())
	}
	return all
}

// comparedPart leaves out the rest of a spec, because every Pod that reaches the standby can read its answer.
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
