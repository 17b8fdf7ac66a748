// Package cli has what all commands of the plugin share: flags, connections, arguments, output, waiting and exit codes.
package cli
