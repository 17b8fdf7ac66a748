package process

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sort"
	"strings"
	"syscall"
	"time"
)

// Table is a folder with the pid files of the running testbed.
type Table struct {
	// Dir has one file NAME.pid per process.
	Dir string
}

// Program describes a program to start in the background.
type Program struct {
	Name  string
	Path  string
	Args  []string
	Log   string
	Owner string // the testbed's folder, which the process gets in the environment variable Mark
	// Env is added to the environment that the program inherits.
	Env []string
	// Namespaces are CLONE_NEW* flags for the new process.
	Namespaces uintptr
}

// Start starts a program in its own process session and writes its pid file. It does nothing if the program is running.
func (t Table) Start(p Program) (started bool, err error) {
	if t.Running(p.Name) {
		return false, nil
	}
	log, err := os.OpenFile(p.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return false, fmt.Errorf("open log of %s: %w", p.Name, err)
	}
	defer func() { _ = log.Close() }()
	cmd := exec.Command(p.Path, p.Args...)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.Env = append(append(os.Environ(), p.Env...), Mark+"="+p.Owner)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Cloneflags: p.Namespaces}
	if err := cmd.Start(); err != nil {
		return false, fmt.Errorf("start %s: %w", p.Name, err)
	}
	// Reap the process if it ends while this command is running. Otherwise it would remain as a zombie.
	go func() { _ = cmd.Wait() }()
	id, err := Identify(cmd.Process.Pid)
	if err != nil {
		return false, fmt.Errorf("start %s: it ended at once: %w\n%s", p.Name, err, EndOfLog(p.Log, 5))
	}
	if err := t.write(p.Name, id); err != nil {
		_ = id.Signal(syscall.SIGKILL)
		return false, err
	}
	return true, nil
}

func (t Table) file(name string) string { return filepath.Join(t.Dir, name+".pid") }

func (t Table) write(name string, id Identity) error {
	if err := os.MkdirAll(t.Dir, 0o755); err != nil {
		return fmt.Errorf("create folder of pid files: %w", err)
	}
	line := fmt.Sprintf("%d %d\n", id.PID, id.Start)
	if err := os.WriteFile(t.file(name), []byte(line), 0o644); err != nil {
		return fmt.Errorf("write pid of %s: %w", name, err)
	}
	return nil
}

// Get returns the recorded process, whether it is running or not.
func (t Table) Get(name string) (Identity, bool) {
	raw, err := os.ReadFile(t.file(name))
	if err != nil {
		return Identity{}, false
	}
	var id Identity
	if _, err := fmt.Sscan(string(raw), &id.PID, &id.Start); err != nil {
		return Identity{}, false
	}
	return id, true
}

// Running reports whether the recorded process is running.
func (t Table) Running(name string) bool {
	id, ok := t.Get(name)
	return ok && id.Alive()
}

// StartedAt returns the time at which the process was started, in whole seconds.
func (t Table) StartedAt(name string) time.Time {
	info, err := os.Stat(t.file(name))
	if err != nil {
		return time.Time{}
	}
	return info.ModTime().Truncate(time.Second)
}

// Names returns the names of all recorded processes, sorted.
func (t Table) Names() []string {
	files, err := filepath.Glob(filepath.Join(t.Dir, "*.pid"))
	if err != nil {
		return nil
	}
	names := make([]string, 0, len(files))
	for _, f := range files {
		names = append(names, strings.TrimSuffix(filepath.Base(f), ".pid"))
	}
	sort.Strings(names)
	return names
}

// Stop ends the recorded process and removes its pid file.
func (t Table) Stop(name string, grace time.Duration) error {
	if id, ok := t.Get(name); ok {
		if err := id.Stop(grace); err != nil {
			return fmt.Errorf("stop %s: %w", name, err)
		}
	}
	if err := os.Remove(t.file(name)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("remove pid file of %s: %w", name, err)
	}
	return nil
}
