package main

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestTheNightlyRunHasEverySuiteAndTheOldestAPIServer(t *testing.T) {
	workflow, workflowErr := os.ReadFile("../../../.github/workflows/nightly.yaml")
	makefile, err := os.ReadFile("../../../Makefile")
	if err = errors.Join(workflowErr, err); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(workflow), `split("\n") - [""]'`) {
		t.Error("the workflow leaves out a suite")
	}
	file := regexp.MustCompile(`OLDEST_APISERVER \?= (\S+)`).FindSubmatch(makefile)
	if file == nil || !strings.Contains(string(workflow), "FILE: "+string(file[1])+"\n") {
		t.Errorf("the workflow does not provide the program that make expects: %s", file)
	}
}
