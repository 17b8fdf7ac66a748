//go:build bench

package fleet

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

// operator is a running process of the operator.
type operator struct {
	*world
	process *exec.Cmd
	ended   chan struct{}
}

func (w *world) startOperator(name string) *operator {
	args := []string{"--health-probe-bind-address=0", "--metrics-bind-address=" + w.ip + ":8443"}
	if w.has("profiles") {
		args = append(args, "--pprof-bind-address="+w.ip+":6060")
	}
	log, err := os.Create(filepath.Join(w.results, name+".log"))
	w.must(err)
	defer log.Close()
	o := &operator{w, exec.CommandContext(w.Context(), filepath.Join(w.tree, "bin", "etcd-operator"), args...), make(chan struct{})}
	o.process.Env, o.process.Stderr = w.environment(), log
	w.must(o.process.Start())
	go func() {
		defer close(o.ended)
		if err := o.process.Wait(); err != nil && w.Context().Err() == nil {
			w.Errorf("the operator has ended: %v: see %s", err, log.Name())
		}
	}()
	return o
}

func (o *operator) stop() {
	o.must(o.process.Process.Signal(syscall.SIGTERM))
	<-o.ended
}

var web = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}} // its certificate is self-signed

func (o *operator) fetch(url string) (body []byte) {
	o.await(url, func() error {
		request, err := http.NewRequestWithContext(o.Context(), http.MethodGet, url, http.NoBody)
		o.must(err)
		request.Header.Set("Authorization", "Bearer "+o.token)
		answer, err := web.Do(request)
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		if body, err = io.ReadAll(answer.Body); answer.StatusCode != http.StatusOK {
			return fmt.Errorf("%s: %s", answer.Status, body)
		}
		return err
	})
	return body
}

func (o *operator) saveProfile(name, path string) {
	file := filepath.Join(o.results, fmt.Sprintf("%d-%s.pprof", o.clusters, name))
	o.must(os.WriteFile(file, o.fetch("http://"+o.ip+":6060/debug/pprof/"+path), 0o644))
}

// usage is what the operator has used since its start.
type usage struct {
	at                               time.Time
	cpu, reads, writes, calls, pages float64
	metrics                          map[string]float64 // sums by name
}

func (o *operator) usage() usage {
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(o.fetch("https://" + o.ip + ":8443/metrics")))
	o.must(err)
	u := usage{at: time.Now(), calls: float64(o.members.calls.Load()), metrics: map[string]float64{}}
	u.pages = float64(o.members.pages.Load())
	for name, family := range families {
		for _, m := range family.Metric {
			u.metrics[name] += m.GetCounter().GetValue() + m.GetGauge().GetValue()
		}
	}
	for _, m := range families["rest_client_requests_total"].GetMetric() {
		for _, label := range m.Label {
			if label.GetValue() == http.MethodGet {
				u.reads += m.GetCounter().GetValue()
			}
		}
	}
	u.cpu, u.writes = u.metrics["process_cpu_seconds_total"], u.metrics["rest_client_requests_total"]-u.reads
	return u
}

// megabytes reads a size from the status of the process, such as VmRSS.
func (o *operator) megabytes(field string) float64 {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", o.process.Process.Pid))
	o.must(err)
	_, rest, _ := strings.Cut(string(status), field+":")
	kib, err := strconv.ParseFloat(strings.Fields(rest)[0], 64)
	o.must(err)
	return kib * 1024 / 1e6
}

// awaitCalm waits until the operator has hardly anything to do. A few data comparisons are always due in a large fleet.
func (o *operator) awaitCalm() usage {
	last := o.usage()
	o.await("the operator to come to rest", func() error {
		time.Sleep(2 * time.Second)
		before := last
		last = o.usage()
		if requests := last.reads + last.writes - before.reads - before.writes; requests > float64(o.clusters/50) {
			return fmt.Errorf("%.0f requests in %s", requests, last.at.Sub(before.at))
		}
		return nil
	})
	return last
}
