#!/usr/bin/env bash
# Demonstrates the operator in the cluster of KUBECONFIG or, without that, in the testbed: a local Kubernetes that this script starts. The
# etcd cluster keeps running at the end.
#
# The cluster of KUBECONFIG needs the operator ("make install"). With IMG, this script installs that image.
set -euo pipefail
cd "$(dirname "$0")/.."

namespace=${QUICKSTART_NAMESPACE:-quickstart}
started=$(date +%s)
bold=""; dim=""; plain=""
if [ -t 1 ] && [ -z "${NO_COLOR:-}" ]; then bold=$'\e[1m'; dim=$'\e[2m'; plain=$'\e[0m'; fi

step=0
say() {
	step=$((step + 1))
	printf '\n%s[%d/8] %s%s %s(%d s)%s\n' "$bold" "$step" "$1" "$plain" "$dim" "$(($(date +%s) - started))" "$plain"
}
run() { printf '%s$ %s%s\n' "$dim" "$*" "$plain"; "$@"; }
die() { printf '%s\n' "$*" >&2; exit 1; }

kubectl() { "$kubectl" "$@"; }

# etcdctl runs in the Pod of a voter, and connects to the client Service.
etcdctl() {
	local pod
	pod=$(kubectl -n $namespace get pods -l etcd-operator.cozystack.io/cluster=demo,etcd-operator.cozystack.io/role=voter \
		-o jsonpath='{.items[0].metadata.name}')
	kubectl -n $namespace exec "$pod" -c etcd -- etcdctl --endpoints=demo-client.$namespace.svc:2379 "$@"
}

ready() { run kubectl -n $namespace wait --for=condition=Ready etcdcluster/demo --timeout=180s; }

# scale also waits until the operator has seen the change. Before that, Ready is still True for the old size.
scale() {
	run kubectl -n $namespace scale etcdcluster/demo --replicas="$1"
	local generation
	generation=$(kubectl -n $namespace get etcdcluster/demo -o jsonpath='{.metadata.generation}')
	kubectl -n $namespace wait --for=jsonpath='{.status.observedGeneration}'="$generation" etcdcluster/demo --timeout=30s >/dev/null
	ready
}

identities() {
	kubectl -n $namespace get etcdcluster/demo -o jsonpath='cluster ID {.status.clusterID}{"\n"}'
	kubectl -n $namespace get etcdmembers --sort-by=.metadata.name -o jsonpath='{range .items[*]}{.metadata.name} {.status.memberID}{"\n"}{end}'
}

say "A Kubernetes cluster"
if [ -n "${KUBECONFIG:-}" ]; then
	kubectl=$(type -P kubectl) || die "kubectl is not on your PATH"
	echo "using the cluster of KUBECONFIG"
else
	make --no-print-directory testbed-up
	export KUBECONFIG=$PWD/.testbed/kubeconfig
	kubectl=$PWD/.testbed/bin/kubectl
	own=1
fi
kubectl get nodes
version=3.6.17
[ ! "$KUBECONFIG" -ef .testbed/kubeconfig ] || version=3.6.16 # the testbed has only the images that it builds

say "The operator and its kubectl plugin"
if [ -n "${IMG:-}" ] || [ "$KUBECONFIG" -ef .testbed/kubeconfig ]; then
	make --no-print-directory deploy
elif [ -z "$(kubectl get crd etcdclusters.etcd-operator.cozystack.io --ignore-not-found -o name)" ]; then
	die "this cluster has no operator: run \"make install\" first, or unset KUBECONFIG to use a local testbed"
fi
make --no-print-directory plugin

say "An etcd cluster of three members"
kubectl create namespace $namespace --dry-run=client -o yaml | kubectl apply -f - >/dev/null
kubectl -n $namespace apply -f - <<-YAML
	apiVersion: etcd-operator.cozystack.io/v1alpha2
	kind: EtcdCluster
	metadata:
	  name: demo
	spec:
	  replicas: 3
	  version: ${ETCD_VERSION:-$version}
	  storage:
	    size: 256Mi
YAML
scale 3
run kubectl -n $namespace get etcdclusters,etcdmembers

say "Write and read"
run etcdctl put greeting "hello from $(date -u +%H:%M:%S)"
run etcdctl get greeting

say "Scale from three members to five, and back to three"
scale 5
run bin/kubectl-etcd -n $namespace status demo
scale 3

say "Pause: all members stop, their volumes and identities stay"
before=$(identities)
value=$(etcdctl get greeting --print-value-only)
scale 0
run kubectl -n $namespace get etcdclusters,pods

say "Resume: the same cluster, the same members, the same data"
scale 3
[ "$(identities)" = "$before" ] || die "the cluster resumed with other identities: $(identities)"
[ "$(etcdctl get greeting --print-value-only)" = "$value" ] || die "the cluster resumed without its data"
printf '%s\n' "$before" "greeting is still: $value"

say "The cluster in the kubectl plugin"
run bin/kubectl-etcd -n $namespace status demo
run bin/kubectl-etcd -n $namespace explain demo

cat <<-TEXT

	${bold}Done in $(($(date +%s) - started)) s. The cluster keeps running.${plain}

	Try more:
	  export KUBECONFIG=$KUBECONFIG PATH=\$PWD/bin:${own:+\$PWD/.testbed/bin:}\$PATH
	  kubectl -n $namespace delete pod -l etcd-operator.cozystack.io/cluster=demo --wait=false   # the operator recreates them
	  kubectl etcd -n $namespace status demo --watch
	Remove it:
	  kubectl delete namespace $namespace${own:+
	  make testbed-down}
TEXT
