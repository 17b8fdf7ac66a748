package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/cmd/printable"
)

// Schema is the apiVersion of the output with -o json and -o yaml. Fields can be added to it, but are never renamed or
// removed: that would need a new version.
const Schema = "plugin.etcd-operator.cozystack.io/v1"

// Result is the result of a command: as text, as an object for JSON and YAML, and as an exit code.
type Result struct {
	Text   func(ui.Page) string
	Object any
	Code   int
}

// View reads the current state, and renders it.
type View func(context.Context) (Result, error)

// ListFlags are the flags that define the output.
type ListFlags struct {
	output     string
	Selector   Selector
	All, watch bool
}

// AddFlags adds the flags that all commands with lists have.
func (v *ListFlags) AddFlags(cmd *cobra.Command, things string) {
	OutputFlag(cmd, &v.output, "table", "wide", "json", "yaml")
	cmd.Flags().BoolVarP(&v.All, "all-namespaces", "A", false, "List the "+things+" of all namespaces")
	v.Selector.AddFlag(cmd, things)
	cmd.Flags().BoolVarP(&v.watch, "watch", "w", false, "Update the output every 2 s; on a terminal, in place")
}

// IsMachineReadable reports whether the output is JSON or YAML.
func (v *ListFlags) IsMachineReadable() bool { return IsMachineReadable(v.output) }

// OutputFlag adds the flag --output with these formats. The first one is the default.
func OutputFlag(cmd *cobra.Command, output *string, formats ...string) {
	last := len(formats) - 1
	cmd.Flags().StringVarP(output, "output", "o", formats[0],
		"Output format: "+strings.Join(formats[:last], ", ")+" or "+formats[last])
	CompleteFlag(cmd, "output", formats...)
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if !slices.Contains(formats, *output) {
			return fmt.Errorf("--output is %q: use one of %s", *output, strings.Join(formats, ", "))
		}
		return nil
	}
}

// ShowOrWatch prints the output once, or regularly with --watch.
func (s *Session) ShowOrWatch(ctx context.Context, view View, v ListFlags) error {
	if v.watch {
		return s.Watch(ctx, view, v.output)
	}
	return s.Show(ctx, view, v.output)
}

// Show prints the output once, and returns its exit code as an error.
func (s *Session) Show(ctx context.Context, view View, output string) error {
	r, err := view(ctx)
	if err != nil {
		return err
	}
	if err := s.Print(r, output); err != nil {
		return err
	}
	return exitWith(r.Code)
}

// Print prints a result in a format of --output.
func (s *Session) Print(r Result, output string) error { return s.printTo(s.Out, r, output) }

func (s *Session) printTo(out io.Writer, r Result, output string) error {
	text, err := s.render(r, output)
	if err != nil {
		return err
	}
	if IsMachineReadable(output) {
		out = printable.Unwrap(out)
	}
	_, err = fmt.Fprint(out, text)
	return err
}

// IsMachineReadable reports whether a format of --output is JSON or YAML.
func IsMachineReadable(output string) bool { return output == "json" || output == "yaml" }

// Fprintf prints a formatted text. It adds the user's --kubeconfig, --context and --namespace to the commands that the text suggests.
func (s *Session) Fprintf(to io.Writer, format string, args ...any) error {
	_, err := fmt.Fprint(to, s.Page(false).ScopeCommands(fmt.Sprintf(format, args...)))
	return err
}

func (s *Session) render(r Result, output string) (string, error) {
	switch output {
	case "json":
		out, err := json.MarshalIndent(r.Object, "", "  ")
		return string(out) + "\n", err
	case "yaml":
		out, err := YAML(r.Object)
		return string(out), err
	}
	return r.Text(s.Page(output == "wide")), nil
}

// unreadableInYAML matches characters that JSON leaves unescaped, but that a YAML parser rejects or treats as a line break.
var unreadableInYAML = regexp.MustCompile(`[\x7f-\x9f\x{fffe}\x{ffff}]`)

// YAML encodes an object like yaml.Marshal, which fails for some control characters in a text, and changes others.
func YAML(object any) ([]byte, error) {
	text, err := json.Marshal(object)
	if err != nil {
		return nil, err
	}
	return yaml.JSONToYAML(unreadableInYAML.ReplaceAllFunc(text, func(c []byte) []byte {
		return fmt.Appendf(nil, `\u%04x`, bytes.Runes(c)[0])
	}))
}

// Page describes the page to render for: the width of the terminal, and whether to use colours.
func (s *Session) Page(wide bool) ui.Page {
	width, _, tty := ui.TerminalSize(s.Out)
	supportsColour := tty && s.Getenv("NO_COLOR") == "" && s.Getenv("TERM") != "dumb"
	autoColour := s.colour == "auto" && supportsColour
	coloured := s.colour == "always" || autoColour
	return ui.Page{
		Width: width, Colour: coloured, Wide: wide,
		Kubeconfig: ptr.Deref(s.flags.KubeConfig, ""), Context: ptr.Deref(s.flags.Context, ""), Namespace: ptr.Deref(s.flags.Namespace, ""),
	}
}
