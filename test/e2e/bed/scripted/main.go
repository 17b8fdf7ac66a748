// Command scripted starts and stops etcd with the habits of the Bitnami chart: a member that was removed erases its data and adds itself
// as a voter, and "scripted stop" removes the member.
package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

const bin = "/usr/local/bin/"

func main() {
	run := start
	if slices.Contains(os.Args, "stop") {
		run = stop
	}
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// etcdctl asks the members of the chart, by the names of their Pods.
func etcdctl(args ...string) (string, error) {
	password, err := os.ReadFile(os.Getenv("ETCD_ROOT_PASSWORD_FILE"))
	if err != nil {
		return "", err
	}
	cmd := exec.Command(bin+"etcdctl", args...)
	cmd.Env = []string{"ETCDCTL_USER=root:" + string(password), "ETCDCTL_ENDPOINTS=" + os.Getenv("POD_ENDPOINTS")}
	out, err := cmd.Output()
	return string(out), err
}

// ownID returns the ID of this member, or an empty string if etcd does not list it.
func ownID() (string, error) {
	list, err := etcdctl("member", "list")
	for line := range strings.Lines(list) {
		if strings.Contains(line, os.Getenv("ETCD_INITIAL_ADVERTISE_PEER_URLS")) {
			return strings.Split(line, ",")[0], nil
		}
	}
	return "", err
}

func start() error {
	if id, err := ownID(); err == nil && id == "" {
		added, err := etcdctl("member", "add", os.Getenv("ETCD_NAME"), "--peer-urls="+os.Getenv("ETCD_INITIAL_ADVERTISE_PEER_URLS"))
		for _, variable := range regexp.MustCompile(`(?m)^(ETCD_\w+)="(.*)"$`).FindAllStringSubmatch(added, -1) {
			err = errors.Join(err, os.Setenv(variable[1], variable[2]))
		}
		if err := errors.Join(err, os.RemoveAll(os.Getenv("ETCD_DATA_DIR"))); err != nil {
			return err
		}
	}
	return syscall.Exec(bin+"etcd", []string{"etcd"}, os.Environ())
}

func stop() error {
	id, err := ownID()
	if id != "" {
		_, err = etcdctl("member", "remove", id)
	}
	return err
}
