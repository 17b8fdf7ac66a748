package machine

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
)

// volumeSource is the source name in the mount table of the volumes whose size the testbed enforces. It identifies their mounts.
const volumeSource = "etcd-operator-testbed"

// ShareVolumes makes the folder of volumes a shared mount. Nodes that start afterwards see volumes that are mounted while they run.
func ShareVolumes(dir string) error {
	mounts, err := mountsOf(dir)
	if err != nil || slices.Contains(mounts, dir) {
		return err
	}
	if err := syscall.Mount(dir, dir, "", syscall.MS_BIND, ""); err != nil {
		return fmt.Errorf("mount folder of volumes: %w", err)
	}
	if err := syscall.Mount("", dir, "", syscall.MS_SHARED, ""); err != nil {
		return fmt.Errorf("share folder of volumes: %w", err)
	}
	return nil
}

// UnshareVolumes reverts ShareVolumes. It also unmounts all volumes with an enforced size, wherever they are mounted.
func UnshareVolumes(dir string) error {
	mounts, err := mountsOf(dir)
	if err != nil {
		return err
	}
	var errs []error
	for _, mount := range slices.Backward(mounts) {
		if err := syscall.Unmount(mount, syscall.MNT_DETACH); err != nil {
			errs = append(errs, fmt.Errorf("unmount %s: %w", mount, err))
		}
	}
	return errors.Join(errs...)
}

// mountsOf returns the mount points of dir and of the volumes, in the order in which they were mounted.
func mountsOf(dir string) ([]string, error) {
	raw, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return nil, fmt.Errorf("list mounts: %w", err)
	}
	return findMounts(string(raw), dir), nil
}

func findMounts(mountinfo, dir string) (found []string) {
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)
	for line := range strings.Lines(mountinfo) {
		place, kind, ok := strings.Cut(line, " - ")
		fields, source := strings.Fields(place), strings.Fields(kind)
		if !ok || len(fields) < 5 || len(source) < 2 {
			continue
		}
		if where := unescape.Replace(fields[4]); where == dir || source[1] == volumeSource {
			found = append(found, where)
		}
	}
	return found
}
