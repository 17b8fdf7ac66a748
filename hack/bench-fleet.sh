#!/usr/bin/env bash
# Builds the operator of this tree, or that of the commit in RELEASE, and measures it with many clusters. Run by "make bench-fleet".
set -euo pipefail
cd "$(dirname "$0")/.."

tree=$PWD
if [ -n "${RELEASE:-}" ]; then
	tree=$PWD/$(hack/unpack-release.sh "$RELEASE")
fi
programs=(./cmd/etcd-operator)
[[ ${WITH:-} != *plugin* ]] || programs+=(./cmd/kubectl-etcd)
[[ ${WITH:-} != *only-forming* ]] || set -- "$@" -run TestFleet # there is nothing to plot
go build -C "$tree" -ldflags "-s -w" -o bin/ "${programs[@]}"
FLEET_TREE=$tree go test "$@" -count=1 -failfast -timeout 2h -v ./test/fleet/
echo "Logs and results are in .testbed/fleet"
