package plugin

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
)

// docs/reference/plugin.md is generated from the help texts of the commands. The flag -update writes it again, like the golden files.
func TestReferencePageIsUpToDate(t *testing.T) {
	const path = "../../../docs/reference/plugin.md"
	page := pluginPage(Command(cli.NewSession(cli.Environment{})))
	if *update {
		if err := os.WriteFile(path, []byte(page), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	have, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if string(have) != page {
		t.Errorf("%s differs from the code: go test ./internal/cmd/plugin -run Reference -update", path)
	}
}

func TestEveryCommandListsPermissionsAndAnExample(t *testing.T) {
	for _, cmd := range verbs(Command(cli.NewSession(cli.Environment{}))) {
		if cmd.Example == "" || cmd.Annotations[cli.PermissionsAnnotation] == "" {
			t.Errorf("%s: example %q, rights %q", cmd.CommandPath(), cmd.Example, cmd.Annotations[cli.PermissionsAnnotation])
		}
	}
}

// verbs returns the commands without subcommands, in the order of the help.
func verbs(cmd *cobra.Command) (all []*cobra.Command) {
	for _, sub := range cmd.Commands() {
		switch {
		case !sub.IsAvailableCommand() || sub.Name() == "completion" || sub.Name() == "help":
		case sub.HasAvailableSubCommands():
			all = append(all, verbs(sub)...)
		default:
			all = append(all, sub)
		}
	}
	return all
}

func pluginPage(root *cobra.Command) string {
	var b strings.Builder
	b.WriteString("<!-- Generated from internal/cmd/plugin: go test ./internal/cmd/plugin -run Reference -update -->\n\n# kubectl etcd\n\n")
	b.WriteString(prose(root.Long) + "\n")
	all := verbs(root)
	for _, group := range commandGroups {
		fmt.Fprintf(&b, "\n| %s | |\n|---|---|\n", group.title)
		for _, cmd := range all {
			if cmd.GroupID == group.title || cmd.Parent().GroupID == group.title {
				fmt.Fprintf(&b, "| [`%s`](#%s) | %s |\n", path(cmd), anchor(cmd), cmd.Short)
			}
		}
	}
	for _, cmd := range all {
		verbText(&b, cmd)
	}
	own := pflag.NewFlagSet("", pflag.ContinueOnError)
	own.AddFlag(root.PersistentFlags().Lookup("color"))
	own.AddFlag(root.PersistentFlags().Lookup("credentials-secret"))
	b.WriteString("\n## Flags of all commands\n\n" + optionsHelp + "\n\n")
	flagTable(&b, own)
	b.WriteString("\nThe other flags are those of kubectl (`kubectl options`): `--namespace`, `--context`, `--kubeconfig`, `--as`, " +
		"`--request-timeout` and so on. They come after `etcd`: `kubectl etcd status -n team`.\n")
	permissionsText(&b, all)
	return b.String()
}

func permissionsText(b *strings.Builder, all []*cobra.Command) {
	b.WriteString("\n## Required permissions\n\n" + prose(permissionsHelp) + "\n\nThe *base permissions* are " + cli.ReadPermissions +
		". Resources are in the operator's API group unless another one is named.\n\n| Command | Permissions |\n|---|---|\n")
	for _, cmd := range all {
		needed := strings.Replace(cmd.Annotations[cli.PermissionsAnnotation], cli.ReadPermissions, "the base permissions", 1)
		fmt.Fprintf(b, "| `%s` | %s |\n", path(cmd), needed)
	}
	b.WriteString("\nThe ClusterRoles `view` and `edit` of Kubernetes include the permissions on the operator's kinds " +
		"(`rbac.aggregate` of the chart).\n\nThis Role has all that `status` and `doctor` read in the namespace of the cluster `demo`. Only " +
		"the zones of the nodes need a ClusterRole, with `list` on `nodes`.\n\n```yaml\n" + readerRole + "```\n")
}

func verbText(b *strings.Builder, cmd *cobra.Command) {
	fmt.Fprintf(b, "\n## %s\n\n```\nkubectl etcd %s\n```\n\n", path(cmd), strings.TrimPrefix(cmd.UseLine(), "kubectl etcd "))
	text := cmd.Long
	if text == "" {
		text = cmd.Short + "."
	}
	b.WriteString(prose(text) + "\n")
	if len(cmd.Aliases) > 0 {
		fmt.Fprintf(b, "\nAlias: `%s`.\n", strings.Join(cmd.Aliases, "`, `"))
	}
	b.WriteString("\n```sh\n" + unindented(cmd.Example) + "\n```\n")
	if cmd.HasAvailableLocalFlags() {
		b.WriteString("\n")
		flagTable(b, cmd.LocalNonPersistentFlags())
	}
}

// path returns the path of a command, without the name of the program.
func path(cmd *cobra.Command) string { return strings.TrimPrefix(cmd.CommandPath(), "kubectl etcd ") }

func anchor(cmd *cobra.Command) string { return strings.ReplaceAll(path(cmd), " ", "-") }

// prose converts a help text to Markdown. Indented lines become code blocks.
func prose(text string) string {
	var out []string
	for paragraph := range strings.SplitSeq(text, "\n\n") {
		if lines := strings.Split(paragraph, "\n"); slices.ContainsFunc(lines, indented) {
			head, rest := lines[0], lines[1:]
			paragraph = head + "\n\n```\n" + unindented(strings.Join(rest, "\n")) + "\n```"
			if at := slices.IndexFunc(rest, func(l string) bool { return !indented(l) }); at >= 0 {
				paragraph = head + "\n\n```\n" + unindented(strings.Join(rest[:at], "\n")) + "\n```\n\n" + strings.Join(rest[at:], "\n")
			}
		}
		out = append(out, paragraph)
	}
	return strings.Join(out, "\n\n")
}

func indented(line string) bool { return strings.HasPrefix(line, "  ") }

func unindented(text string) string {
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = strings.TrimPrefix(lines[i], "  ")
	}
	return strings.Join(lines, "\n")
}

func flagTable(b *strings.Builder, flags *pflag.FlagSet) {
	b.WriteString("| Flag | Default | |\n|---|---|---|\n")
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden || f.Name == "help" {
			return
		}
		name := "`--" + f.Name + "`"
		if f.Shorthand != "" {
			name = "`-" + f.Shorthand + "`, " + name
		}
		fallback := ""
		if f.DefValue != "" && f.DefValue != "[]" && f.DefValue != "false" {
			fallback = "`" + f.DefValue + "`"
		}
		fmt.Fprintf(b, "| %s | %s | %s |\n", name, fallback, strings.ReplaceAll(f.Usage, "|", "\\|"))
	})
}
