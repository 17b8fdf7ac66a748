# shellcheck shell=bash
# Sourced by the scripts that run tests, so that a pass always means the same. With these variables, a run would select other tests,
# ignore failures ("make -i"), deploy before the testbed is up ("make -j") or use another cluster than the testbed.
unset ARGS MORE SUITE CONTRACT_VERSIONS FAULTS N WORLDS CHART_ARGS MAKEFLAGS KUBECONFIG
