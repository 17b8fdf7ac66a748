// Command release packs the files of a release from compiled programs. hack/release.sh runs it, and lists these files.
//
// The same input results in the same bytes: every timestamp in the files is the time of the commit.
package main

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/Masterminds/semver/v3"
	"github.com/google/go-containerregistry/pkg/name"
)

// home is where people find the project, unless a release names its repository.
const home = "https://github.com/cozystack/etcd-operator"

// release describes the release to pack, as the flags give it.
type release struct {
	version    string // without a leading v
	registry   string // with the folder of the images, for example registry.example/team
	repository string // URL of the repository that has the tag; may be empty
	commit     string
	date       time.Time
	programs   string // folder with a folder of programs for each platform, such as linux_amd64
	out        string // folder for the files

	architectures []string // of the image
	checkOnly     bool
	imageOnly     bool
}

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	r, err := parse(args)
	if err != nil || r.checkOnly {
		return err
	}
	if r.imageOnly {
		return r.writeImage()
	}
	for _, part := range []struct {
		what  string
		write func() error
	}{
		{"charts", r.writeCharts},
		{"image", r.writeImage},
		{"programs", r.writePrograms},
		{"bill of materials", r.writeMaterials},
		{"notes", r.writeNotes},
	} {
		if err := part.write(); err != nil {
			return fmt.Errorf("pack the %s: %w", part.what, err)
		}
	}
	return nil
}

func parse(args []string) (release, error) {
	var r release
	flags := flag.NewFlagSet("release", flag.ContinueOnError)
	flags.StringVar(&r.version, "version", "", "version, for example 1.0.0")
	flags.StringVar(&r.registry, "registry", "", "registry of the images, with their folder")
	flags.StringVar(&r.repository, "repository", "", "URL of the repository that has the tag")
	flags.StringVar(&r.commit, "commit", "", "commit that the programs were built from")
	date := flags.String("date", "", "date of the commit")
	flags.StringVar(&r.programs, "programs", "", "folder of the compiled programs")
	flags.StringVar(&r.out, "out", "", "existing folder for the files")
	architectures := flags.String("architectures", "amd64 arm64", "architectures of the image, separated by spaces")
	flags.BoolVar(&r.imageOnly, "image-only", false, "pack only the image")
	flags.BoolVar(&r.checkOnly, "check", false, "only check version and registry")
	if err := flags.Parse(args); err != nil {
		return r, err
	}
	if _, err := semver.StrictNewVersion(r.version); err != nil || strings.Contains(r.version, "+") {
		return r, fmt.Errorf("VERSION is %q: use a semantic version without build metadata, for example 1.0.0 or 1.1.0-rc.1", r.version)
	}
	if _, err := name.NewRepository(r.image(), name.StrictValidation); err != nil || strings.Contains(r.image(), "//") {
		return r, fmt.Errorf("REGISTRY is %q: use a host and a folder, for example registry.example/team", r.registry)
	}
	r.repository = strings.TrimSuffix(r.repository, "/")
	if r.repository != "" && !strings.HasPrefix(r.repository, "https://") {
		return r, fmt.Errorf("REPOSITORY is %q: use a URL, for example https://git.example/team/etcd-operator", r.repository)
	}
	if r.checkOnly {
		return r, nil
	}
	r.architectures = strings.Fields(*architectures)
	var err error
	if r.date, err = time.Parse(time.RFC3339, *date); err != nil {
		return r, fmt.Errorf("read the date of the commit: %w", err)
	}
	return r, nil
}

// source returns where people find this release.
func (r release) source() string { return cmp.Or(r.repository, home) }

// tree returns the URL of the files at the tag, with a final slash. It needs r.repository.
func (r release) tree() string { return r.repository + "/blob/v" + r.version + "/" }

// image returns the name of the operator's image, without its tag.
func (r release) image() string { return r.registry + "/etcd-operator" }

// write writes a file of the release, with the time of the commit. Helm records the time of a chart's file when it pushes the chart, so any
// other time would change the digest.
func (r release) write(file string, content []byte) error {
	path := filepath.Join(r.out, file)
	if err := os.WriteFile(path, content, 0o644); err != nil {
		return err
	}
	return os.Chtimes(path, r.date, r.date)
}
