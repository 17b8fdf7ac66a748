package backup

import (
	"reflect"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/cozystack/etcd-operator/internal/snapshot/task/tasktest"
)

func TestEveryStoreCanBeGivenAsFlags(t *testing.T) {
	roundTrip := func(t *testing.T, s tasktest.Sample) {
		var location LocationFlags
		cmd := &cobra.Command{}
		location.AddFlags(cmd)
		uri := cmd.Flags().String("from", "", "")
		flags := FlagsFor(s.At)
		if err := cmd.ParseFlags(strings.Fields(flags)); err != nil {
			t.Fatal(err)
		}
		got, err := location.Parse(*uri, nil)
		if err != nil {
			t.Fatalf("LocationFlags.Parse does not support %s: %v", s.Field, err)
		}
		if !reflect.DeepEqual(got, s.At) {
			t.Errorf("FlagsFor or LocationFlags.Parse drops a field of %s: %s", s.Field, flags)
		}
	}
	tasktest.ForEveryStore(t, roundTrip)
	tasktest.ForEveryIdentity(t, func(t *testing.T, s tasktest.Sample) {
		if s.ServiceAccount != "" {
			roundTrip(t, s)
		}
	})
}
