package plugin

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"sigs.k8s.io/yaml"
)

// rendering is the result of a command: as text, as an object for JSON and YAML, and as the health of the cluster.
type rendering struct {
	text   func(page) string
	object any
	health Health
}

// viewFunc reads the current state, and renders it.
type viewFunc func(context.Context) (rendering, error)

// outputOptions are the flags that define the output.
type outputOptions struct {
	output     string
	all, watch bool
}

// addFlags adds the flags that all commands with lists have.
func (v *outputOptions) addFlags(cmd *cobra.Command, things string) {
	outputFlag(cmd, &v.output, "table", "wide", "json", "yaml")
	cmd.Flags().BoolVarP(&v.all, "all-namespaces", "A", false, "List the "+things+" of all namespaces")
	cmd.Flags().BoolVarP(&v.watch, "watch", "w", false, "Update the output every 2 s; on a terminal, in place")
}

// outputFlag adds the flag --output with these formats. The first one is the default.
func outputFlag(cmd *cobra.Command, output *string, formats ...string) {
	last := len(formats) - 1
	cmd.Flags().StringVarP(output, "output", "o", formats[0],
		"Output format: "+strings.Join(formats[:last], ", ")+" or "+formats[last])
	completion(cmd, "output", formats...)
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if !slices.Contains(formats, *output) {
			return fmt.Errorf("--output is %q: use one of %s", *output, strings.Join(formats, ", "))
		}
		return nil
	}
}

// showOrWatch prints the output once, or regularly with --watch.
func (s *cli) showOrWatch(ctx context.Context, p viewFunc, v outputOptions) error {
	if v.watch {
		return s.watch(ctx, p, v.output)
	}
	return s.show(ctx, p, v.output)
}

// show prints the output once. The exit code follows from the health.
func (s *cli) show(ctx context.Context, p viewFunc, output string) error {
	r, err := p(ctx)
	if err != nil {
		return err
	}
	if err := s.print(r, output); err != nil {
		return err
	}
	return exitWith(r.health)
}

func exitWith(h Health) error {
	if code := h.ExitCode(); code != ExitHealthy {
		return Exit(code)
	}
	return nil
}

func (s *cli) print(r rendering, output string) error {
	text, err := s.render(r, output)
	if err != nil {
		return err
	}
	_, err = fmt.Fprint(s.Out, text)
	return err
}

// say prints a formatted text. It adds the user's --kubeconfig, --context and --namespace to the commands that the text suggests.
func (s *cli) say(to io.Writer, format string, args ...any) error {
	_, err := fmt.Fprint(to, s.page(false).commands(fmt.Sprintf(format, args...)))
	return err
}

func (s *cli) render(r rendering, output string) (string, error) {
	switch output {
	case "json":
		out, err := json.MarshalIndent(r.object, "", "  ")
		return string(out) + "\n", err
	case "yaml":
		out, err := yaml.Marshal(r.object)
		return string(out), err
	}
	return r.text(s.page(output == "wide")), nil
}
