#!/usr/bin/env bash
# Creates, backs up, scales, pauses and resumes the etcd cluster demo in a namespace. Run by hack/quickstart.sh.
set -euo pipefail

namespace=$1
bold="" dim="" plain=""
if [ -t 1 ] && [ -z "${NO_COLOR:-}" ]; then bold=$'\e[1m' dim=$'\e[2m' plain=$'\e[0m'; fi

step=0
say() { printf '\n%s[%d/7] %s%s\n' "$bold" $((++step)) "$1" "$plain"; }
run() { printf '%s$ %s%s\n' "$dim" "$*" "$plain"; "$@"; }
die() { printf 'quickstart: %s\n' "$*" >&2; exit 1; }

# scale also waits until the operator has seen the change. Before that, Ready is still True for the old size.
scale() {
	run kubectl -n "$namespace" scale etcdcluster/demo --replicas="$1"
	local generation
	generation=$(kubectl -n "$namespace" get etcdcluster/demo -o jsonpath='{.metadata.generation}')
	kubectl -n "$namespace" wait --for=jsonpath='{.status.observedGeneration}'="$generation" etcdcluster/demo --timeout=2m >/dev/null ||
		die "the operator does not reconcile namespace $namespace: check its Pods, and its value watchNamespaces"
	run kubectl -n "$namespace" wait --for=condition=Ready etcdcluster/demo --timeout=5m || {
		run kubectl etcd -n "$namespace" status demo
		exit 1
	}
}

identities() {
	kubectl -n "$namespace" get etcdcluster/demo -o jsonpath='cluster ID {.status.clusterID}{"\n"}'
	kubectl -n "$namespace" get etcdmembers --selector etcd-operator.cozystack.io/cluster=demo --sort-by=.metadata.name \
		-o jsonpath='{range .items[*]}{.metadata.name} {.status.memberID}{"\n"}{end}'
}

etcdctl=(kubectl -n "$namespace" exec svc/demo-client -- etcdctl)

say "An etcd cluster of three members, with TLS"
foreign=$(kubectl -n "$namespace" get etcdclusters --field-selector metadata.name=demo --selector '!quickstart' -o name)
[ -z "$foreign" ] || die "the tour would pause your cluster demo in namespace $namespace: set QUICKSTART_NAMESPACE to another namespace"
if ! kubectl -n "$namespace" get etcdcluster/demo >/dev/null 2>&1; then
	retained=$(kubectl -n "$namespace" get pvc --selector etcd-operator.cozystack.io/cluster=demo,etcd-operator.cozystack.io/member -o name)
	[ -z "$retained" ] || die "a deleted cluster demo has left PVCs: see \"kubectl etcd -n $namespace doctor\", or set QUICKSTART_NAMESPACE"
fi
kubectl get namespace "$namespace" >/dev/null 2>&1 || kubectl create namespace "$namespace"
kubectl -n "$namespace" apply -f - <<-YAML
	apiVersion: etcd-operator.cozystack.io/v1alpha2
	kind: EtcdCluster
	metadata:
	  name: demo
	  labels: {quickstart: tour}
	spec:
	  replicas: 3
	  version: ${ETCD_VERSION:-3.7.5}
	  options: {autoCompactionRetention: 30m}
	  tls: {client: {auto: {}}, peer: {auto: {}}}
YAML
scale 3
run kubectl -n "$namespace" get etcdclusters,etcdmembers

say "Write and read"
run "${etcdctl[@]}" put greeting "hello-$(date -u +%H:%M:%S)"
run "${etcdctl[@]}" get greeting

say "Back up on a schedule, and now"
run kubectl etcd -n "$namespace" schedule set demo --every 6h --keep-for 72h
run kubectl etcd -n "$namespace" snapshot create demo --wait

say "Scale from three members to five, and back to three"
scale 5
run kubectl etcd -n "$namespace" members demo
scale 3

say "Pause: all members stop, their volumes and identities stay"
before=$(identities)
value=$("${etcdctl[@]}" get greeting --print-value-only)
scale 0
run kubectl -n "$namespace" get etcdclusters,pods

say "Resume: the same cluster, the same members, the same data"
scale 3
[ "$(identities)" = "$before" ] || die "the cluster resumed with other identities: $(identities)"
[ "$("${etcdctl[@]}" get greeting --print-value-only)" = "$value" ] || die "the cluster resumed without its data"
printf '%s\n' "$before" "greeting is still: $value"

say "The cluster in the kubectl plugin"
run kubectl etcd -n "$namespace" status demo
