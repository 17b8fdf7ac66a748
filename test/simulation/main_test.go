package simulation

import (
	"fmt"
	"os"
	"runtime/debug"
	"testing"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"
	"sigs.k8s.io/controller-runtime/pkg/log"
)

func TestMain(m *testing.M) {
	logger := logr.Discard()
	if os.Getenv("SIMULATION_TRACE") != "" {
		logger = funcr.New(func(_, entry string) { fmt.Println(entry) }, funcr.Options{})
	}
	log.SetLogger(logger)
	debug.SetGCPercent(1000) // the tests need little memory but allocate often, so fewer collections save time
	os.Exit(m.Run())
}
