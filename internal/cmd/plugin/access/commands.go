// Package access has the commands that give access to the data: "exec" and "shell" for users, and "certificate" for applications.
package access

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
)

// Commands returns the commands of this package.
func Commands(s *cli.Session) []*cobra.Command {
	return []*cobra.Command{execCommand(s), shellCommand(s), certificateCommand(s)}
}
