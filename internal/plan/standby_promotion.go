package plan

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Site is what clients notice of the spec of a primary or a standby.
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
	Own     Site
	Primary *Site // nil if the archive has no spec

	AuthOn       bool // in the primary's data
	RootAccepted bool // the standby's Secret has the password of root in that data

	ReplacesRoot, ReplacesAll bool // a person has asked for that
}

// Obstacle returns why a promotion would lock out the operator or the clients, with the edit that prevents it. It may be empty.
func (t PromotionCheck) Obstacle() string {
	const isOn = "the primary has authentication on: "
	own := t.Own
	replacesRoot := t.ReplacesRoot && own.EnablesAuth
	switch {
	case !t.AuthOn && own.EnablesAuth && !t.ReplacesAll:
		return "the primary has authentication off, so clients without a login would be refused: set spec.auth.enabled to false, or " +
			"accept that by promoting with --overwrite all"
	case !t.AuthOn:
		return ""
	case !own.TLS:
		return isOn + "set spec.tls.client and spec.auth as there"
	case own.RootSecret == "" && !own.ClientCertificates:
		return isOn + "set spec.auth as there, with rootCredentialsSecretRef"
	}
	if replacesRoot {
		return ""
	}
	return t.rootObstacle()
}

func (t PromotionCheck) rootObstacle() string {
	remedy := ""
	if t.Own.EnablesAuth {
		remedy = ", or replace it by promoting with --overwrite root"
	}
	switch secret := t.Own.RootSecret; {
	case secret != "" && !t.RootAccepted:
		return "Secret " + secret + " lacks the password that root has on the primary: put it there" + remedy
	case secret == "" && t.Own.EnablesAuth && t.Primary != nil && t.Primary.RootSecret != "":
		return "root has a password on the primary: name a Secret with it in spec.auth.rootCredentialsSecretRef" + remedy
	}
	return ""
}

// Differences returns what else changes with a promotion, first for clients.
func (t PromotionCheck) Differences() (all []string) {
	if need := t.clientsNeed(); need != "" {
		all = append(all, need)
	}
	own := t.Own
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
		all = append(all, "the primary has other options: set spec.options to "+primary.Options)
	}
	return all
}

func (t PromotionCheck) clientsNeed() string {
	own := t.Own
	primary := t.Own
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
	Problem string // why it is unknown

	Writes               bool   // another cluster has stored a segment in the last minutes, and no end record
	WritesSincePromotion bool   // that segment is later than the promotion
	End                  string // the last point of such a cluster, or empty
	HasLostWrites        bool   // that point continues the one that was promoted

	Paused bool // the promoted cluster itself
}

// TwoPrimaries reports whether the former primary runs beside the promoted cluster. If it cannot be known, isKnown is false.
func TwoPrimaries(p FormerPrimary) (v Condition, isKnown bool) {
	const retire = "; once the former primary is gone, remove spec.standby and spec.bootstrap"
	switch {
	case p.Paused:
		return Condition{false, reasons.Paused, "this cluster is paused"}, true
	case p.Problem != "":
		return Condition{false, reasons.FormerArchiveUnknown, "cannot tell whether " + p.Archive + " still gets writes: " + p.Problem + retire}, false
	case p.WritesSincePromotion:
		return Condition{true, reasons.FormerPrimaryRuns, "another cluster has written to " + p.Archive + " in the last minutes, and nothing " +
			"merges the data of the two: keep clients away from one of them, and set its spec.replicas to 0, also in Git"}, true
	case p.Writes:
		return Condition{false, reasons.FormerArchiveUnknown, p.Archive + " got writes until the promotion: waiting whether they go on"}, false
	case p.HasLostWrites:
		return Condition{false, reasons.FormerPrimaryStopped, p.Archive + " has writes up to " + p.End + " that this cluster lacks" + retire}, true
	}
	return Condition{false, reasons.FormerPrimaryStopped, "no other cluster writes to " + p.Archive + retire}, true
}
