package database

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"testing"

	"go.etcd.io/bbolt"
)

// writeAged returns a database whose values were rewritten at random, so that its leaves are scattered.
func writeAged(t *testing.T, valueBytes, rows int) string {
	t.Helper()
	path := writeDatabase(t, 0, 0)
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{NoSync: true, NoFreelistSync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	random := rand.New(rand.NewPCG(1, 2))
	live, revision := make([]int64, rows), int64(0)
	for range 100 {
		if err := db.Update(func(tx *bbolt.Tx) (err error) {
			keys := tx.Bucket(bucketKey)
			for range rows / 40 {
				revision++
				i := random.IntN(rows)
				err = errors.Join(err, keys.Delete(revisionOf(live[i])), keys.Put(revisionOf(revision), make([]byte, valueBytes)))
				live[i] = revision
			}
			return err
		}); err != nil {
			t.Fatal(err)
		}
	}
	return path
}

func TestAScanRequestsTheRowsOfAnAgedFileInAdvanceAndOnce(t *testing.T) {
	path := writeAged(t, 3900, 12000)
	for name, scan := range map[string]func(*Reader) *Scanner{
		"forward":  func(r *Reader) *Scanner { return r.After(0) },
		"backward": (*Reader).NewestFirst,
	} {
		if err := Read(path, func(r *Reader) error {
			ahead, requested, total := r.pages.keys, map[int64]bool{}, int64(0)
			ahead.request = func(offset, length int64) {
				total += length
				for at := offset; at < offset+length; at += ahead.pageSize {
					requested[at/ahead.pageSize] = true
				}
			}
			for rows := scan(r); rows.Scan(); {
				end := int64(addressOf(rows.Row.Data)-r.pages.address) + int64(len(rows.Row.Data)) - 1
				if !requested[end/ahead.pageSize] {
					t.Fatalf("%s: revision %d was not requested", name, rows.Row.Revision)
				}
			}
			if size := r.tx.Size(); total < size/2 || total > size*12/10 {
				t.Errorf("%s: %d bytes were requested of %d", name, total, size)
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestReadAheadOutlastsADamagedBranchPage(t *testing.T) {
	path := writeAged(t, 3900, 1000)
	var intact readAhead
	data, err := os.ReadFile(path)
	if err := errors.Join(err, Read(path, func(r *Reader) error { intact = *r.pages.keys; return nil })); err != nil {
		t.Fatal(err)
	}
	root := data[intact.root*intact.pageSize:]
	for at := range 256 {
		root[at] ^= 0xff
		ahead := intact
		ahead.file = bytes.NewReader(data)
		ahead.request = func(_, length int64) {
			if length > int64(len(data)) {
				t.Errorf("byte %d: a request of %d bytes", at, length)
			}
		}
		ahead.reach(revisionOf(1))
		root[at] ^= 0xff
	}
}
