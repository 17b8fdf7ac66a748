package bed

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// Prometheus is a server on this machine that scrapes the testbed.
type Prometheus struct{ address, log string }

// StartPrometheus runs Prometheus until the test ends. dir has its prometheus.yml.
func StartPrometheus(t testing.TB, dir string) (*Prometheus, error) {
	t.Helper()
	repository, err := findRepository()
	if err != nil {
		return nil, err
	}
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	p := &Prometheus{address: free.Addr().String(), log: filepath.Join(dir, "log")}
	output, err := os.Create(p.log)
	if err := errors.Join(err, free.Close()); err != nil {
		return nil, err
	}
	program := filepath.Join(repository, "bin/tools/prometheus/bin/prometheus")
	cmd := exec.CommandContext(t.Context(), program, "--web.listen-address="+p.address)
	cmd.Dir = dir
	cmd.Stderr = output
	if err := cmd.Start(); err != nil {
		return nil, errors.Join(fmt.Errorf(`start Prometheus, which "make e2e SUITE=monitoring" installs: %w`, err), output.Close())
	}
	t.Cleanup(func() { _ = errors.Join(cmd.Wait(), output.Close()) })
	return p, nil
}

// Sample is one result of a query.
type Sample struct {
	Labels map[string]string
	Value  float64
}

// Query evaluates an expression now. It sends nothing before the server has logged that the port is its own.
func (p *Prometheus) Query(ctx context.Context, expression string) ([]Sample, error) {
	if log, err := os.ReadFile(p.log); err != nil || !strings.Contains(string(log), "Server is ready") {
		return nil, errors.Join(err, fmt.Errorf("the server is not ready: %s", log))
	}
	body, err := fetch(ctx, "http://"+p.address+"/api/v1/query?query="+url.QueryEscape(expression), "")
	if err != nil {
		return nil, err
	}
	var answer struct {
		Error string
		Data  struct {
			Result []struct {
				Metric map[string]string
				Value  [2]any
			}
		}
	}
	if err := json.Unmarshal([]byte(body), &answer); err != nil || answer.Error != "" {
		return nil, fmt.Errorf("query %s: %s", expression, body)
	}
	var samples []Sample
	for _, r := range answer.Data.Result {
		value, err := strconv.ParseFloat(fmt.Sprint(r.Value[1]), 64)
		if err != nil {
			return nil, err
		}
		samples = append(samples, Sample{r.Metric, value})
	}
	return samples, nil
}
