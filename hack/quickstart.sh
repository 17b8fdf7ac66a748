#!/usr/bin/env bash
# Finds or starts a Kubernetes, installs the operator, and runs hack/tour.sh. Run by "make quickstart". It works with the bash 3.2 of macOS.
#
# If the cluster of KUBECONFIG has no operator, REGISTRY installs it as "make install" does. IMG installs that image as "make deploy" does.
set -euo pipefail
cd "$(dirname "$0")/.."

namespace=${QUICKSTART_NAMESPACE:-quickstart}
kind_cluster=etcd-quickstart
programs=$PWD/bin

die() { printf 'quickstart: %s\n' "$*" >&2; exit 1; }
installed() { type -P "$1" >/dev/null; }
announce() { printf 'Way:    %s\nNeeds:  %s\nTakes:  about %s on two cores the first time, mostly to compile\n\n' "$@"; }

# target runs make, and shows a sign of life while Go compiles in silence.
target() {
	# A KUBECONFIG on the command line of the outer make would override the exported one.
	make --no-print-directory --silent KUBECONFIG="${KUBECONFIG:-}" "$@" 2>&1 | {
		local line asked
		while asked=$SECONDS; do
			if IFS= read -r -t 30 line; then
				[[ $line == "go: downloading "* ]] || printf '%s\n' "$line"
			elif ((SECONDS - asked >= 30)); then # in bash 3.2, only the time tells a timeout from the end of the input
				echo "    still working, $SECONDS s since the start"
			else
				printf %s "$line"
				break
			fi
		done
	}
}

build_plugin() {
	echo "==> Compiling the kubectl plugin"
	target plugin
}

use_own_cluster() {
	installed kubectl || die "install kubectl to use the cluster of KUBECONFIG"
	local context crd schedules release
	context=$(kubectl config current-context) || die "KUBECONFIG=$KUBECONFIG has no current context: choose one, or unset KUBECONFIG"
	announce "your cluster: context $context, namespace $namespace" \
		"Kubernetes 1.30 or later, a default StorageClass, and the operator or REGISTRY to install it" "7 minutes"

	# The context is pinned, because the user may choose another one while Go compiles.
	pin=$(mktemp)
	trap 'rm -f "$pin"' EXIT
	kubectl --kubeconfig "$pin" config set current-context "$context" >/dev/null
	export KUBECONFIG=$pin:$KUBECONFIG

	crd=$(kubectl get crd etcdclusters.etcd-operator.cozystack.io --ignore-not-found -o name --request-timeout=10s) ||
		die "cannot use context $context: check your access, or unset KUBECONFIG for a local Kubernetes"
	schedules=$(kubectl get crd etcdsnapshotschedules.etcd-operator.cozystack.io --ignore-not-found -o name)
	[ -z "$crd" ] || [ -n "$schedules" ] ||
		die "context $context has version 0.5 of the operator: upgrade it as in docs/operations/install.md, or unset KUBECONFIG"
	if [ -n "${IMG:-}" ]; then
		release=$(kubectl get crd etcdclusters.etcd-operator.cozystack.io --ignore-not-found \
			-o jsonpath='{.metadata.annotations.meta\.helm\.sh/release-name}')
		[ -z "$release" ] || die "IMG would overwrite the settings of the Helm release $release: unset IMG to use its operator"
		target deploy
	elif [ -z "$crd" ]; then
		[ -n "${REGISTRY:-}" ] || die "context $context has no operator. Do one of these:
  make quickstart REGISTRY=registry.example/team     with a registry that you can push to, and your nodes can pull from
  make install quickstart KIND=NAME                  if it is a kind cluster
  unset KUBECONFIG                                   for a local Kubernetes"
		target install KIND=
	fi
	build_plugin

	teardown="kubectl --context $(printf %q "$context")"
	if kubectl get namespace "$namespace" >/dev/null 2>&1; then # it may hold other things
		teardown+=" -n $namespace delete etcdsnapshotschedule/demo etcdcluster/demo"$'\n'"The namespace, the PVCs and the snapshots stay."
	else
		teardown+=" delete namespace $namespace"
	fi
}

use_kind() {
	announce "kind: cluster $kind_cluster, with a kubeconfig of its own" \
		"your container engine, and internet access for the images of Kubernetes and etcd" "10 minutes"
	mkdir -p bin
	export KUBECONFIG=$PWD/bin/kind.kubeconfig
	if kind get clusters 2>/dev/null | grep -x $kind_cluster >/dev/null; then
		kind export kubeconfig --name $kind_cluster ||
			die "start the container $kind_cluster-control-plane, or run: kind delete cluster --name $kind_cluster"
	else
		kind create cluster --name $kind_cluster
	fi
	target install KIND=$kind_cluster
	build_plugin
	teardown="kind delete cluster --name $kind_cluster; unset KUBECONFIG"
}

use_testbed() {
	local kubernetes=${TESTBED_KUBERNETES:-} source="compiled from source (micromamba would save that)" minutes=16
	if [ -z "$kubernetes" ] && [ -e .testbed/run/cluster.json ]; then
		source="as at its last start" minutes=8
		# If bin has been deleted since, this fetches Kubernetes again.
		[ "$(readlink .testbed/run/kubernetes)" != "$PWD/bin/kubernetes/bin" ] || kubernetes=conda-forge
	elif [ -n "$kubernetes" ] || installed micromamba; then
		kubernetes=${kubernetes:-conda-forge}
		source="from $kubernetes" minutes=8
	fi
	announce "the testbed: three nodes on this machine, with Kubernetes $source" \
		"root and 2 GB of memory; installs containerd, runc, CNI plugins, nftables and strace with apt-get" "$minutes minutes"

	if [ "$kubernetes" = conda-forge ] && ! target bin/kubernetes/bin/kubelet; then
		echo "==> conda-forge has failed, so Kubernetes is compiled: about 16 minutes in all"
		kubernetes=
	fi
	echo "==> Starting the testbed"
	target testbed-up TESTBED_KUBERNETES="$kubernetes" TESTBED_ETCD="${ETCD_VERSION:-3.7.5}"
	export KUBECONFIG=$PWD/.testbed/kubeconfig
	target deploy COMMANDS="etcd-operator etcd-launcher kubectl-etcd"
	programs=$programs:$PWD/.testbed/bin
	teardown="make testbed-empty; unset KUBECONFIG"
}

# Each of these prints what this machine lacks for a way, or nothing.
kind_lacks() {
	if ! installed kind || ! installed kubectl; then
		echo "install kind, kubectl, and Docker or Podman"
	elif ! read -r -t 5 _ < <(exec 2>/dev/null; kind get clusters >/dev/null && echo); then
		echo "start Docker or Podman, so that \"kind get clusters\" works"
	fi
}

testbed_lacks() {
	if [ "$(uname -s)" != Linux ] || ! { installed apt-get || installed containerd; }; then
		echo "use Debian 12, or another Linux with the programs in test/testbed/README.md"
	elif [ "$(id -u)" != 0 ]; then
		echo "run this as root"
	fi
}

installed go && installed git || die "install Go 1.27.4 or later, and git"
[[ $namespace =~ ^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$ ]] || die "QUICKSTART_NAMESPACE=$namespace is not a valid name of a namespace"

# After an earlier run, KUBECONFIG may name the testbed or the kind cluster.
if [ "${KUBECONFIG:-}" -ef .testbed/kubeconfig ] || [ "${KUBECONFIG:-}" = "$PWD/.testbed/kubeconfig" ]; then
	use_testbed
elif [ -n "${KUBECONFIG:-}" ] && [ "$KUBECONFIG" != "$PWD/bin/kind.kubeconfig" ]; then
	use_own_cluster
elif for_kind=$(kind_lacks) && [ -z "$for_kind" ]; then
	use_kind
elif for_testbed=$(testbed_lacks) && [ -z "$for_testbed" ]; then
	use_testbed
else
	die "this machine has no way to a Kubernetes yet. Choose one:
  your cluster   set KUBECONFIG, for example to ~/.kube/config
  kind           $for_kind
  the testbed    $for_testbed"
fi

PATH=$programs:$PATH hack/tour.sh "$namespace"

cat <<-TEXT

	Done in $SECONDS s. The cluster keeps running.

	Use it, and go on with docs/tutorial.md:
	  export KUBECONFIG=$(printf %q "${KUBECONFIG#"${pin:-}:"}") PATH=$(printf %q "$programs"):"\$PATH"
	  kubectl etcd -n $namespace status demo
	Remove it:
	  $teardown
TEXT
