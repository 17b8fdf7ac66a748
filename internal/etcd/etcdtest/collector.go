package etcdtest

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

// collector is a testing.TB that collects failures instead of failing the test, so that a step can be repeated after an election.
type collector struct {
	testing.TB
	failures []string
}

// collectFailures runs a part of a test, and returns its failures.
func collectFailures(t testing.TB, run func(t testing.TB)) (failures []string) {
	t.Helper()
	part, done := &collector{TB: t}, make(chan struct{})
	go func() {
		defer close(done)
		run(part)
	}()
	<-done
	return part.failures
}

func (p *collector) Error(args ...any) {
	p.failures = append(p.failures, strings.TrimSpace(fmt.Sprintln(args...)))
}

func (p *collector) Errorf(format string, args ...any) { p.Error(fmt.Sprintf(format, args...)) }

// Fatal ends the part, which runs in its own goroutine.
func (p *collector) Fatal(args ...any) {
	p.Error(args...)
	runtime.Goexit()
}

func (p *collector) Fatalf(format string, args ...any) { p.Fatal(fmt.Sprintf(format, args...)) }

func (p *collector) Fail()        { p.Error("it failed") }
func (p *collector) FailNow()     { p.Fatal("it failed") }
func (p *collector) Failed() bool { return len(p.failures) > 0 }
