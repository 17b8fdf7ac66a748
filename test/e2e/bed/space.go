package bed

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	corev1 "k8s.io/api/core/v1"
)

// filler is the name of the file that fills a volume.
const filler = "filler"

// LimitVolume limits the size of a volume's folder on one node for Pods that start afterwards, because local volumes have no
// limit of their own. The folder's content is copied. FreeVolume removes the limit.
func (b *Bed) LimitVolume(ctx context.Context, node, dir string, size int64) error {
	return b.OnNode(ctx, node, `mkdir /run/limited && mount -t tmpfs -o size="$2" tmpfs /run/limited && cp -a "$1"/. /run/limited &&
		mount --bind /run/limited "$1" && umount /run/limited && rmdir /run/limited`, dir, fmt.Sprint(size))
}

// FillVolume uses up the free space of a limited volume.
func (b *Bed) FillVolume(ctx context.Context, node, dir string) error {
	return b.OnNode(ctx, node, `cat /dev/zero >"$1/`+filler+`" 2>/dev/null || true`, dir)
}

// EmptyVolume frees the space that FillVolume used.
func (b *Bed) EmptyVolume(ctx context.Context, node, dir string) error {
	return b.OnNode(ctx, node, `rm -f "$1/`+filler+`"`, dir)
}

// FreeVolume removes the limit of LimitVolume and keeps everything that was written in the meantime. No Pod may use the volume during the
// call.
func (b *Bed) FreeVolume(ctx context.Context, node, dir string) error {
	return b.OnNode(ctx, node, `mkdir /run/real && cp -a "$1" /run/real/copy && umount "$1" && find "$1" -mindepth 1 -delete &&
		cp -a /run/real/copy/. "$1" && rm -rf /run/real`, dir)
}

// Squeeze lowers the memory limit of a Pod's program to 4 MiB, or with cgroup v1 as far as its current use allows. So the kernel kills it
// when it needs more.
func Squeeze(pod *corev1.Pod, program string) error {
	file, err := memoryLimitFile(pod, program)
	switch {
	case err != nil:
		return err
	case filepath.Base(file) == "memory.max":
		return os.WriteFile(file, []byte("4M"), 0)
	}
	return squeezeV1(filepath.Dir(file)) // cgroup v1 rejects a limit below the current use
}

// MemoryLimit returns the limit in the cgroup of a Pod's program, in bytes.
func MemoryLimit(pod *corev1.Pod, program string) (limit int64, err error) {
	file, err := memoryLimitFile(pod, program)
	if err != nil {
		return 0, err
	}
	text, err := os.ReadFile(file)
	if err == nil {
		_, err = fmt.Sscan(string(text), &limit)
	}
	return limit, err
}

func memoryLimitFile(pod *corev1.Pod, program string) (string, error) {
	pids, err := Processes(pod, program)
	if err != nil || len(pids) == 0 {
		return "", fmt.Errorf("find the memory limit of %s of Pod %s: %w", program, pod.Name, cmp.Or(err, errNotRunning))
	}
	group, err := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pids[0]))
	if err != nil {
		return "", fmt.Errorf("find the memory limit of Pod %s: %w", pod.Name, err)
	}
	for line := range bytes.Lines(group) {
		parts := strings.SplitN(strings.TrimSpace(string(line)), ":", 3)
		switch {
		case len(parts) != 3:
		case parts[1] == "memory":
			return filepath.Join("/sys/fs/cgroup/memory", parts[2], "memory.limit_in_bytes"), nil
		case parts[0] == "0" && parts[1] == "":
			if path := filepath.Join("/sys/fs/cgroup", parts[2], "memory.max"); exists(path) {
				return path, nil
			}
		}
	}
	return "", fmt.Errorf("find the memory limit of Pod %s: it has no memory cgroup", pod.Name)
}

func squeezeV1(dir string) error {
	for mb := 4; mb < 1024; mb++ {
		err := os.WriteFile(filepath.Join(dir, "memory.limit_in_bytes"), fmt.Appendf(nil, "%dM", mb), 0)
		if !errors.Is(err, syscall.EBUSY) {
			return err
		}
	}
	return fmt.Errorf("limit the memory of %s: it uses 1 GB or more", dir)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
