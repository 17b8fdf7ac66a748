// Package maintain has the commands that work on the members directly, such as "compact" and "top".
package maintain

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
)

// Commands returns the commands of this package.
func Commands(s *cli.Session) []*cobra.Command {
	return []*cobra.Command{
		topCommand(s), membersCommand(s), verifyDataCommand(s), usageCommand(s), copyKeysCommand(s),
		defragCommand(s), compactCommand(s), revokeLeasesCommand(s), alarmCommand(s), moveLeaderCommand(s),
	}
}
