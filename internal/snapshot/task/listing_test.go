package task_test

import (
	"fmt"
	"testing"

	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestListingsOfALargePrefixAreSmallAndTogetherCoverIt(t *testing.T) {
	stored, want := map[string]task.Presence{}, map[string]task.Presence{}
	for i := range 3000 {
		name := fmt.Sprintf("hourly-%d.db.zst", i)
		if want[name] = []task.Presence{task.Warm, task.Cold, task.Missing}[i%3]; want[name] != task.Missing {
			stored[name] = want[name]
		}
	}
	for seed := 0; len(want) > 0; seed++ {
		isCold := func(p task.Presence) bool { return p == task.Cold }
		text, err := task.Report{Listing: task.NewListing(fmt.Sprint(seed), stored, isCold)}.Encode()
		if err != nil || len(text) > 1000 || seed > 200 {
			t.Fatalf("listing %d has %d bytes, and %d names are left: %v", seed, len(text), len(want), err)
		}
		listing := task.ParseReport(string(text)).Listing
		for name, presence := range want {
			switch got := listing.Of(name); got {
			case task.NotCovered:
			case presence:
				delete(want, name)
			default:
				t.Fatalf("%s is %d, want %d", name, got, presence)
			}
		}
	}
}
