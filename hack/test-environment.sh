# shellcheck shell=bash
# Sourced by the scripts that run tests, so that a pass always means the same. With these variables, a run would select other tests,
# ignore failures ("make -i"), deploy before the testbed is up ("make -j") or use another cluster than the testbed.
unset ARGS MORE SUITE CONTRACT_VERSIONS FAULTS N WORLDS CHART_ARGS MAKEFLAGS KUBECONFIG HELM4
unset COMMANDS PACKAGES KUBE TESTBED_KUBERNETES TESTBED_ETCD
export TESTBED_PROFILE=fast

# empty_testbed removes all that earlier tests have left in the testbed.
empty_testbed() {
	echo "The tests begin with an empty testbed: .testbed/ is deleted, except for programs and logs. Use KEEP=1 to keep it."
	make --no-print-directory testbed-empty
}
