package maintain

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/observe"
)

func membersCommand(s *cli.Session) *cobra.Command {
	m := &cli.Target{Session: s}
	return m.Command("members CLUSTER", "Show etcd's member list",
		"Show etcd's member list, with peer and client URLs. \"kubectl etcd status\" shows member health.",
		"  kubectl etcd members demo",
		func(_ context.Context, o *remote.Observation) error {
			if o.State.MemberList == nil {
				return fmt.Errorf("etcd does not return its member list: see kubectl etcd status %s", o.Cluster.Name)
			}
			t := ui.Table{Columns: []ui.Column{{Head: "ID"}, {Head: "NAME"}, {Head: "ROLE"}, {Head: "PEER URL"}, {Head: "CLIENT URL", Priority: 1}}}
			for _, entry := range o.State.MemberList.Members {
				role := "voter"
				if spare, ok := o.PlannerInput.Spare.Current(); ok && spare.ID == entry.ID {
					role = "spare"
				} else if entry.Learner {
					role = "learner"
				}
				t.Add(ui.Cell{Text: observe.FormatID(entry.ID)}, ui.Cell{Text: entry.Name}, ui.Cell{Text: role},
					ui.Cell{Text: strings.Join(entry.PeerURLs, ",")}, ui.Cell{Text: strings.Join(entry.ClientURLs, ",")})
			}
			_, err := fmt.Fprint(m.Out, t.Render(m.Page(false)))
			return err
		})
}
