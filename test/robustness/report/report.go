// Package report saves the results of the robustness tests, and writes docs/reference/robustness.md from them.
package report

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// Result is the result of one fault.
type Result struct {
	Seed       uint64 `json:"seed"`
	Fault      string `json:"fault"`
	World      string `json:"world"`
	At         string `json:"at,omitempty"`
	RecoveryMS int64  `json:"recoveryMS"`           // from the end of the cause until the cluster had recovered
	GapMS      int64  `json:"gapMS"`                // the longest time without an acknowledged write
	Crash      string `json:"crash,omitempty"`      // write at which the operator crashed
	Linear     string `json:"linear,omitempty"`     // result of the linearizability check
	Operations int    `json:"operations,omitempty"` // number of operations in that check
	Acked      int    `json:"acked,omitempty"`      // acknowledged writes since the previous fault
	Error      string `json:"error,omitempty"`
}

// Run has the results of one run of the tests.
type Run struct {
	Tier    string            `json:"tier,omitempty"` // OnTestbed, or empty for processes
	Began   string            `json:"began"`
	Seconds int               `json:"seconds"`
	Commit  string            `json:"commit,omitempty"` // of this repository; in another commit, a seed can mean another fault
	Worlds  int               `json:"worlds"`           // number of clusters at the same time
	Seed    uint64            `json:"seed"`
	Each    bool              `json:"each,omitempty"` // each kind ran once with this seed
	Count   int               `json:"count"`
	Load    string            `json:"load,omitempty"`  // load average of the machine at the end
	Kinds   map[string]string `json:"kinds,omitempty"` // descriptions of the faults

	Results []Result `json:"-"`
}

// OnTestbed is the Tier of runs in a Kubernetes cluster with real kubelets. Runs with plain processes have an empty Tier.
const OnTestbed = "testbed"

// Catch is a bug that was put into the source on purpose, and that a test has caught.
type Catch struct {
	Bug     string `json:"bug"`
	Breaks  string `json:"breaks"`
	By      string `json:"by"`
	Said    string `json:"said"`
	Command string `json:"command"`
	Seconds int    `json:"seconds"`
}

// Commit returns the current commit, or an empty string if it is unknown.
func Commit() string {
	head, err := exec.Command("git", "rev-parse", "--short", "HEAD").Output()
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(head))
}

// Save adds the results of a run to a folder. The first line describes the run, and each further line is the result of one fault.
func Save(folder, name string, s Run) error {
	if load, err := os.ReadFile("/proc/loadavg"); err == nil {
		s.Load = strings.Join(strings.Fields(string(load))[:3], " ")
	}
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return fmt.Errorf("save results: %w", err)
	}
	f, err := os.Create(filepath.Join(folder, name+".jsonl"))
	if err != nil {
		return fmt.Errorf("save results: %w", err)
	}
	e := json.NewEncoder(f)
	err = e.Encode(s)
	for _, r := range s.Results {
		err = errors.Join(err, e.Encode(r))
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("save results: %w", err)
	}
	return nil
}

// Load reads the results of all runs in a folder, sorted by file name.
func Load(folder string) ([]Run, error) {
	names, err := filepath.Glob(filepath.Join(folder, "*.jsonl"))
	if err != nil {
		return nil, fmt.Errorf("find results: %w", err)
	}
	slices.Sort(names)
	runs := make([]Run, len(names))
	for i, name := range names {
		if err := load(name, &runs[i]); err != nil {
			return nil, fmt.Errorf("read %s: %w", name, err)
		}
	}
	return runs, nil
}

func load(name string, s *Run) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, 1<<20)
	for first := true; lines.Scan(); first = false {
		if first {
			if err := json.Unmarshal(lines.Bytes(), s); err != nil {
				return err
			}
			continue
		}
		var r Result
		if err := json.Unmarshal(lines.Bytes(), &r); err != nil {
			return err
		}
		s.Results = append(s.Results, r)
	}
	return lines.Err()
}

// LoadCatches reads the caught bugs. If the file does not exist, there are none.
func LoadCatches(name string) ([]Catch, error) {
	text, err := os.ReadFile(name)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read caught bugs: %w", err)
	}
	var catches []Catch
	if err := json.Unmarshal(text, &catches); err != nil {
		return nil, fmt.Errorf("read caught bugs: %w", err)
	}
	return catches, nil
}
