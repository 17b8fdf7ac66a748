#!/usr/bin/env bash
# Runs an end-to-end suite on a testbed with other settings: test-platform.sh SUITE FLAG...
# The flags are those of "testbed up". The testbed is emptied before and after, so that it next starts with its defaults. Logs stay.
set -euo pipefail
cd "$(dirname "$0")/.."
source hack/test-environment.sh

suite=${1:?name a suite of test/e2e/suites.go}
shift

make --no-print-directory testbed-empty
trap '.testbed/bin/testbed down --wipe' EXIT
.testbed/bin/testbed up "$@"
# With SUITE, make would also build versions of etcd that these suites do not need.
make --no-print-directory deploy e2e MORE="-suite=$suite"
