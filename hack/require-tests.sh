#!/usr/bin/env bash
# Fails a run without tests, which go test reports as a pass. gotestsum runs this after the tests, and sets the variables.
set -euo pipefail

if ((TESTS_TOTAL + TESTS_ERRORS == 0)); then
	echo "no test has run: check the pattern after -run" >&2
	exit 1
fi
