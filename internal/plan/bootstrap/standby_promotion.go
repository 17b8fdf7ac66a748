package bootstrap

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A promoted standby serves the primary's data, including its users and passwords, but with its own spec. This file finds the differences
// that would lock out clients or the operator. It also detects a split brain after the promotion.

// Site is the part of a primary's or standby's spec that affects clients.
type Site struct {
	Version, Options string
	VolumeSize       int64

	TLS                bool
	ClientCertificates bool
	OwnCA              bool // the operator has created the CA for this cluster alone
	EnablesAuth        bool
	RootSecret         string
}

// PromotionCheck compares a standby with its primary.
type PromotionCheck struct {
	Name    string
	Standby Site
	Primary *Site // nil if the archive has no spec

	AuthOn       bool // authentication is enabled in the primary's data
	RootAccepted bool // the standby's Secret has the password of root in that data

	ReplacesRoot, ReplacesAll bool // the user promotes with --overwrite root, or --overwrite all
}

// Obstacle returns why a promotion would lock out the operator or the clients, and how to fix that. It is empty if it would not.
func (t PromotionCheck) Obstacle() string {
	const isOn = "the primary has authentication enabled: "
	own := t.Standby
	replacesRoot := t.ReplacesRoot && own.EnablesAuth
	switch {
	case !t.AuthOn && own.EnablesAuth && !t.ReplacesAll:
		return "the primary has authentication disabled, so its clients would be rejected for lack of credentials: " +
			"set spec.auth.enabled to false, or accept that by promoting with --overwrite all"
	case !t.AuthOn:
		return ""
	case !own.TLS:
		return isOn + "set spec.tls.client and spec.auth to match the primary"
	case own.RootSecret == "" && !own.ClientCertificates:
		return isOn + "set spec.auth to match the primary, including rootCredentialsSecretRef"
	}
	if replacesRoot {
		return ""
	}
	return t.rootObstacle()
}

// OverwritingRootSuffices reports whether replacing the root password removes every obstacle. It needs only Standby and AuthOn.
func (t PromotionCheck) OverwritingRootSuffices() bool {
	t.ReplacesRoot = true
	return t.AuthOn && t.Standby.EnablesAuth && t.Obstacle() == ""
}

func (t PromotionCheck) rootObstacle() string {
	alternative := ""
	if t.Standby.EnablesAuth {
		alternative = ", or replace the password by promoting with --overwrite root"
	}
	switch secret := t.Standby.RootSecret; {
	case secret != "" && !t.RootAccepted:
		return "Secret " + secret + " does not contain the primary's root password: update the Secret" + alternative
	case secret == "" && t.Standby.EnablesAuth && t.Primary != nil && t.Primary.RootSecret != "":
		return "root has a password on the primary: set spec.auth.rootCredentialsSecretRef to a Secret that contains it" + alternative
	}
	return ""
}

// Differences lists what changes with a promotion without blocking it. Changes for clients come first.
func (t PromotionCheck) Differences() (all []string) {
	if need := t.clientsNeed(); need != "" {
		all = append(all, need)
	}
	own := t.Standby
	primary := t.Primary
	if primary == nil {
		return all
	}
	if primary.Version != "" && primary.Version != own.Version {
		all = append(all, fmt.Sprintf("the primary has etcd %[1]s: set spec.version to %[1]s", primary.Version))
	}
	if primary.VolumeSize > own.VolumeSize {
		all = append(all, fmt.Sprintf("the primary has larger volumes: set spec.storage.size to %dMi", (primary.VolumeSize+1<<20-1)>>20))
	}
	if primary.Options != own.Options {
		all = append(all, "the primary has different options: set spec.options to "+primary.Options)
	}
	return all
}

// clientsNeed returns how the primary's clients must change their TLS configuration to connect after the promotion, or an empty string.
func (t PromotionCheck) clientsNeed() string {
	own := t.Standby
	primary := t.Standby
	if t.Primary != nil {
		primary = *t.Primary
	}
	hasOtherCA := own.OwnCA || primary.OwnCA || !primary.TLS
	need := "clients need the CA that the promotion publishes in ConfigMap " + t.Name + "-connection"
	if !primary.TLS {
		need = "clients need TLS, with the CA that the promotion publishes in ConfigMap " + t.Name + "-connection"
	}
	switch {
	case !own.TLS && primary.TLS:
		return "clients of the primary use TLS, which this cluster lacks: set spec.tls.client"
	case !own.TLS:
		return ""
	case own.ClientCertificates && (hasOtherCA || !primary.ClientCertificates):
		return need + ", and certificates that this cluster accepts"
	case hasOtherCA:
		return need
	}
	return ""
}

// FormerPrimary is what a promoted cluster knows of the archive that it has followed.
type FormerPrimary struct {
	Archive string // its URI
	Problem string // why the archive cannot be read

	Writes               bool   // another cluster has stored a segment in the last minutes, and no end record
	WritesSincePromotion bool   // that segment is later than the promotion
	End                  string // the latest point that the other cluster has archived, or empty
	HasLostWrites        bool   // End has writes after the point at which the standby was promoted

	Paused bool // the promoted cluster is paused
}

// TwoPrimaries reports a split brain: the former primary is still running after the promotion. isKnown is false if that cannot be
// determined.
func TwoPrimaries(p FormerPrimary) (v model.Condition, isKnown bool) {
	const retire = "; once the former primary is gone, remove spec.standby and spec.bootstrap"
	switch {
	case p.Paused:
		return model.Condition{Holds: false, Reason: reasons.Paused, Message: "this cluster is paused"}, true
	case p.Problem != "":
		return model.Condition{Holds: false, Reason: reasons.FormerArchiveUnknown,
			Message: "cannot tell whether " + p.Archive + " still receives writes: " + p.Problem + retire}, false
	case p.WritesSincePromotion:
		return model.Condition{Holds: true, Reason: reasons.FormerPrimaryRuns,
			Message: "split brain: another cluster is still writing to " + p.Archive +
				", and the data is diverging: keep clients away from one of the two, and set its spec.replicas to 0, also in Git"}, true
	case p.Writes:
		return model.Condition{Holds: false, Reason: reasons.FormerArchiveUnknown,
			Message: p.Archive + " received writes until the promotion; checking whether the old primary is still active"}, false
	case p.HasLostWrites:
		return model.Condition{Holds: false, Reason: reasons.FormerPrimaryStopped,
				Message: p.Archive + " has writes up to " + p.End + " that this cluster lacks" + retire},
			true
	}
	return model.Condition{
		Holds: false, Reason: reasons.FormerPrimaryStopped, Message: "no other cluster writes to " + p.Archive + retire,
	}, true
}
