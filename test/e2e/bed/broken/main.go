// Command broken is an etcd that starts only without data, as a faulty build of a new version might.
package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// realEtcd is the path of the real etcd in the image. This program runs it if there is no data.
const realEtcd = "/usr/local/bin/etcd.real"

func main() {
	for _, arg := range os.Args[1:] {
		dir, ok := strings.CutPrefix(arg, "--data-dir=")
		if _, err := os.Stat(filepath.Join(dir, "member")); ok && err == nil {
			fmt.Fprintln(os.Stderr, `{"level":"fatal","msg":"this build cannot read any data"}`)
			os.Exit(1)
		}
	}
	fmt.Fprintln(os.Stderr, syscall.Exec(realEtcd, os.Args, os.Environ()))
	os.Exit(1)
}
