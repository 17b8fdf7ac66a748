// Command newpatches fails if etcd has a patch that internal/etcdversion lacks, and prints the edit to make. Its arguments are the output
// of "go list -m -versions" for a module of etcd. "make new-patches" runs it.
package main

import (
	"fmt"
	"os"
	"strings"

	"github.com/cozystack/etcd-operator/internal/etcdversion"
)

func main() {
	if edits := editsFor(etcdversion.Minors, os.Args[1:]); len(edits) > 0 {
		fmt.Fprintln(os.Stderr, strings.Join(edits, "\n"))
		os.Exit(1)
	}
	fmt.Println("internal/etcdversion has the newest patch of each minor version")
}

func editsFor(minors []etcdversion.Minor, published []string) (edits []string) {
	for _, minor := range minors {
		newest := -1
		for _, tag := range published {
			if v, isRelease := etcdversion.Parse(strings.TrimPrefix(tag, "v")); isRelease && v.WithoutPatch() == minor.Of {
				newest = max(newest, v.Patch)
			}
		}
		switch name := minor.Of.MinorString(); {
		case newest < 0:
			edits = append(edits, "the module proxy lists no release of etcd "+name+", so nothing was checked")
		case newest > minor.NewestPatch:
			edits = append(edits, fmt.Sprintf("etcd %[1]s.%[2]d is out. In Minors of internal/etcdversion/version.go, set NewestPatch of %[1]s to "+
				"%[2]d, and AdvisedPatch too if it fixes a data loss or a security issue. Then update what \"git grep -F %[3]s\" finds.",
				name, newest, minor.Newest()))
		}
	}
	return edits
}
