//go:build e2e

package e2e

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// etcdVersion is the default version of clusters in tests.
const etcdVersion = "3.6.16"

var (
	testbed      *bed.Bed
	seed         uint64
	chosenSuites = flag.String("suite", "quick", "suites to run, separated by commas, or all; ignored if -run is set")
)

func TestMain(m *testing.M) {
	bed.Occupy()
	flag.Parse()
	if err := selectSuites(*chosenSuites); err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
		os.Exit(2)
	}
	ctrllog.SetLogger(logr.Discard())
	if err := setUp(); err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
		os.Exit(1)
	}
	fmt.Printf("random choices come from E2E_SEED=%d\n", seed)
	code := m.Run()
	for what, check := range map[string]func(context.Context) error{
		"clean up": testbed.Settle, "search for leaked secrets": testbed.FindLeakedSecrets,
	} {
		if err := check(context.Background()); err != nil {
			fmt.Fprintf(os.Stderr, "e2e: %s: %v\n", what, err)
			code = 1
		}
	}
	os.Exit(code)
}

// selectSuites sets -run to the tests of the given suites, unless -run is already set.
func selectSuites(names string) error {
	if flag.Lookup("test.run").Value.String() != "" {
		return nil
	}
	var tests []string
	if names == "all" {
		delete(suites, "ipv6") // it needs a testbed on which the others cannot run
		names = strings.Join(slices.Sorted(maps.Keys(suites)), ",")
	}
	for name := range strings.SplitSeq(names, ",") {
		if len(suites[name]) == 0 {
			return fmt.Errorf("find suite %q: use all, or some of %s", name, strings.Join(slices.Sorted(maps.Keys(suites)), ", "))
		}
		tests = append(tests, suites[name]...)
	}
	return flag.Set("test.run", "^("+strings.Join(tests, "|")+")$")
}

func setUp() (err error) {
	seed = uint64(time.Now().UnixNano())
	if s := os.Getenv("E2E_SEED"); s != "" {
		if seed, err = strconv.ParseUint(s, 10, 64); err != nil {
			return fmt.Errorf("read E2E_SEED: %w", err)
		}
	}
	if testbed, err = bed.Connect(); err != nil || os.Getenv("KUBECONFIG") != "" {
		return err
	}
	return testbed.StartComponent(context.Background(), "s3") // tests of snapshots need a store; other clusters must provide their own
}

// newRandom returns a random source that depends only on the seed and the test's name. So one test can be repeated without the
// others.
func newRandom(t *testing.T) *rand.Rand {
	t.Helper()
	var name uint64
	for _, c := range []byte(t.Name()) {
		name = name*31 + uint64(c)
	}
	return rand.New(rand.NewPCG(seed, name))
}
