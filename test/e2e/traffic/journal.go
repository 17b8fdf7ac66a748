// Package traffic writes to an etcd cluster while a test disturbs it, and verifies afterwards that no write was lost. A journal
// outside of the system under test records what was sent and what was acknowledged.
package traffic

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"
	"time"
)

// Journal records writes of unique keys. A request is recorded in the file before it is sent, and its acknowledgement before the
// next request is sent. All methods are safe for concurrent use.
type Journal struct {
	mu     sync.Mutex
	file   *os.File
	value  map[string]string    // the value of every key that was sent
	acked  map[string]time.Time // when etcd acknowledged a key
	last   time.Time            // time of the last acknowledgement
	gap    Gap                  // the longest gap of the whole run
	recent Gap                  // the longest gap since the last call of TakeGap
}

// Gap is a period without acknowledgements.
type Gap struct {
	From time.Time
	Took time.Duration
}

// NewJournal creates a journal in a new file.
func NewJournal(path string) (*Journal, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("create journal: %w", err)
	}
	return &Journal{file: file, value: map[string]string{}, acked: map[string]time.Time{}}, nil
}

// Sending records a write before it is sent. The key must be new.
func (j *Journal) Sending(key, value string) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if _, used := j.value[key]; used {
		return fmt.Errorf("record %s in the journal: the key was already used", key)
	}
	j.value[key] = value
	return j.writeLine("sent", key, value)
}

// Acknowledged records when etcd acknowledged a write.
func (j *Journal) Acknowledged(key string, at time.Time) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.acked[key] = at
	for _, longest := range []*Gap{&j.gap, &j.recent} {
		if took := at.Sub(j.last); !j.last.IsZero() && took > longest.Took {
			*longest = Gap{From: j.last, Took: took}
		}
	}
	if at.After(j.last) {
		j.last = at
	}
	return j.writeLine("acknowledged", key, j.value[key])
}

func (j *Journal) writeLine(what, key, value string) error {
	if _, err := fmt.Fprintln(j.file, what, key, value); err != nil {
		return fmt.Errorf("write journal: %w", err)
	}
	return nil
}

// Acks returns the number of acknowledged writes.
func (j *Journal) Acks() int {
	j.mu.Lock()
	defer j.mu.Unlock()
	return len(j.acked)
}

// Unanswered returns the number of writes without acknowledgement: those that failed, and those still in flight.
func (j *Journal) Unanswered() int {
	j.mu.Lock()
	defer j.mu.Unlock()
	return len(j.value) - len(j.acked)
}

// LongestGap returns the longest time between two acknowledgements of the whole run.
func (j *Journal) LongestGap() Gap {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.gap
}

// TakeGap returns the longest gap since its last call.
func (j *Journal) TakeGap() Gap {
	j.mu.Lock()
	defer j.mu.Unlock()
	gap := j.recent
	j.recent = Gap{}
	return gap
}

// Acked returns the keys of all acknowledged writes.
func (j *Journal) Acked() []string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Collect(maps.Keys(j.acked))
}

// AckedOutside returns the keys of all writes that were acknowledged before from or after to.
func (j *Journal) AckedOutside(from, to time.Time) (keys []string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for key, at := range j.acked {
		if at.Before(from) || at.After(to) {
			keys = append(keys, key)
		}
	}
	return keys
}

// Check compares the stored data with the journal. Every acknowledged key must be stored, and every stored key must have been sent with
// this value; otherwise the error is a Verdict. Writes without acknowledgement may be stored or not. Get the acknowledged keys before
// reading the stored data: traffic may continue, and later writes would look lost.
func (j *Journal) Check(acked []string, stored map[string]string) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	for key, value := range stored {
		switch sent, known := j.value[key]; {
		case !known:
			return Verdict(fmt.Sprintf("key %s was never sent", key))
		case value != sent:
			return Verdict(fmt.Sprintf("key %s has value %q, but %q was sent", key, value, sent))
		}
	}
	var lost []string
	for _, key := range acked {
		if _, there := stored[key]; !there {
			lost = append(lost, key)
		}
	}
	if len(lost) > 0 {
		return Verdict(fmt.Sprintf("%d of %d acknowledged writes are lost, among them %s", len(lost), len(acked), slices.Min(lost)))
	}
	return nil
}

// Close closes the file.
func (j *Journal) Close() error { return j.file.Close() }
