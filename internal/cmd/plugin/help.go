package plugin

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
)

// commandGroups are the sections of the help.
var commandGroups = []struct {
	title    string
	commands []string
}{
	{"Inspect and troubleshoot", []string{"doctor", "explain", "history", "members", "status", "support-bundle", "top", "usage", "verify"}},
	{"Connect", []string{"certificate", "exec", "shell"}},
	{"Upgrade and maintain", []string{"alarm", "compact", "defrag", "move-leader", "restart", "revoke-leases", "upgrade"}},
	{"Back up", []string{"archive", "schedule", "snapshot"}},
	{"Restore and recover", []string{"copy-keys", "promote", "recover", "restore", "restore-keys"}},
}

const optionsHelp = `Every command that changes a cluster accepts --dry-run, which overrides --yes and --apply. The exceptions are exec and
shell, which forward their commands to etcdctl. --yes works wherever --apply does. Long-running commands have --timeout.
A command that asks on a terminal fails without one, unless it has --yes.

Each dry run reads the cluster, and sends no write to etcd:
  --dry-run=client  sends no write to the API server either, so it needs no permission to write
  --dry-run=server  lets the API server check the writes, including RBAC and admission, without storing them
  --dry-run         leaves it to the command which writes the API server checks

With --dry-run and -o yaml or json, these commands print a manifest for "kubectl apply -f -": certificate, defrag,
restore into a new cluster, schedule set and snapshot create.`

const permissionsHelp = `The plugin connects to members by port forwarding. This needs RBAC permissions: get on etcdclusters, list on
etcdmembers and pods, and create on pods/portforward.

Some clusters need more permissions:
  with TLS                  get on ConfigMaps, for the trusted CAs
  with client certificates  get on the Secret CLUSTER-operator-tls
  with authentication       get on the Secret CLUSTER-operator-root
  during upgrades           list on etcdsnapshots and etcdsnapshotschedules (also during defragmentations)
If a permission is missing, the plugin shows the operator's last recorded status, with a note. It also reads PVCs,
Services and PDBs. Without permission to read them, it assumes that they are correct.`

// organizeHelp groups the commands. It moves the global flags and the permissions to help topics, like "kubectl options".
// width is that of the terminal, or 0.
func organizeHelp(root *cobra.Command, width int) {
	width = min(cmp.Or(width, helpWidth), helpWidth)
	for _, group := range commandGroups {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.title + ":"})
		for _, cmd := range root.Commands() {
			if slices.Contains(group.commands, cmd.Name()) {
				cmd.GroupID = group.title
			}
		}
	}
	globalFlags := root.PersistentFlags().FlagUsagesWrapped(width)
	root.AddCommand(
		&cobra.Command{Use: "options", Short: "Flags of all commands, such as --namespace", Long: optionsHelp + "\n\n" + globalFlags},
		&cobra.Command{Use: "permissions", Short: "RBAC permissions that the plugin needs", Long: permissionsHelp},
	)
	root.SetUsageTemplate(strings.NewReplacer(
		".LocalFlags.FlagUsages", ".LocalNonPersistentFlags.FlagUsagesWrapped "+strconv.Itoa(width),
		"Global Flags:\n{{.InheritedFlags.FlagUsages | trimTrailingWhitespaces}}", `Use "kubectl etcd options" for the flags of all commands.`,
	).Replace(root.UsageTemplate()))
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		text := cmp.Or(cmd.Long, cmd.Short) + "\n"
		if !cmd.IsAdditionalHelpTopicCommand() {
			text += "\n" + cmd.UsageString()
		}
		_, _ = fmt.Fprint(cmd.OutOrStdout(), fitHelp(text, width))
	})
}

// helpWidth is the width for which the texts of the help are written.
const helpWidth = 120

// helpColumn matches a line up to its last column.
var helpColumn = regexp.MustCompile(`^ +(.*  )?`)

// fitHelp wraps the help for a narrower terminal. Examples stay whole, so that they can be copied.
func fitHelp(text string, width int) string {
	if width == helpWidth {
		return text
	}
	var out []string
	for lines := strings.Split(text, "\n"); len(lines) > 0; {
		line := lines[0]
		lines = lines[1:]
		head := helpColumn.FindString(line)
		if ui.Width(line) <= width || strings.HasPrefix(strings.TrimSpace(line), "kubectl ") {
			out = append(out, line)
			continue
		}
		for head == "" && len(lines) > 0 && lines[0] != "" && lines[0][0] != ' ' { // the rest of the paragraph
			line += " " + lines[0]
			lines = lines[1:]
		}
		out = append(out, head+strings.Join(ui.Wrap(line[len(head):], width-len(head)), "\n"+strings.Repeat(" ", len(head))))
	}
	return strings.Join(out, "\n")
}
