// Package reasons has a constant for each reason in conditions and Events, and explains what it means and what to do.
//
// To add a reason, add an entry to the list of its topic, and run "make generate". That writes its constant and its row in
// docs/reference/reasons.md. The comment "+api: ReasonName" above an entry also exports it from api/v1alpha2 under that name.
//
// Alerts and scripts match the reasons: never rename a released one. Tests reject a reason that is unused, or that other packages
// write as a string literal.
package reasons

import (
	"regexp"
	"slices"
	"strings"
)

// Reason is one reason and its explanation.
type Reason struct {
	Name  string
	Means string
	Do    string // empty if the operator continues by itself
}

// Topic is a list of reasons that belong together.
type Topic struct {
	Title   string
	About   string
	Reasons []Reason
}

// Topics contains all reasons, in the order of the reference page.
var Topics = []Topic{
	{"Clusters", "Conditions `Ready`, `Progressing`, `Available`, `Degraded` and `UpgradeReady` of an EtcdCluster, and its Events.", clusters},
	{"Joins", "The condition `Ready` of an EtcdCluster that [joins a running etcd](../operations/joining.md), and its Events.", joins},
	{"Members", "`status.failure` and the conditions of an EtcdMember, and its Events.", members},
	{"Certificates", "The condition `TLSReady` of an EtcdCluster, and Events about certificates.", certificates},
	{"Authentication", "The condition `AuthReady` of an EtcdCluster.", authentication},
	{"Network policies", "The condition `NetworkPolicyReady` of an EtcdCluster.", networkPolicies},
	{"Snapshots", "Conditions of an EtcdSnapshot, and its Events.", snapshots},
	{"Schedules", "Conditions of an EtcdSnapshotSchedule, and its Events.", schedules},
	{"Archives", "The condition `Archiving` of an EtcdSnapshotSchedule. It also uses the reasons of snapshots for the store.", archives},
	{"Defragmentations", "Conditions of EtcdDefrags and EtcdDefragPolicies, and `status.members` of an EtcdDefrag.", defragmentations},
}

// Find returns the explanation of a reason, or false if it has none. If several topics explain the same name, it prefers the topic with
// the given title.
func Find(title, name string) (Reason, bool) {
	var other *Reason
	for _, topic := range Topics {
		i := slices.IndexFunc(topic.Reasons, func(r Reason) bool { return r.Name == name })
		if i >= 0 && topic.Title == title {
			return topic.Reasons[i], true
		}
		if i >= 0 && other == nil {
			other = &topic.Reasons[i]
		}
	}
	if other == nil {
		return Reason{}, false
	}
	return *other, true
}

var link = regexp.MustCompile(`\[[^]]*\]\(\.\./([^)]*)\)`)

// Plain returns a text for a terminal. It removes the backquotes of code, and replaces each link with the path of its file.
func Plain(text string) string {
	return strings.ReplaceAll(link.ReplaceAllString(text, "docs/$1"), "`", "")
}
