#!/usr/bin/env bash
# Installs or upgrades the operator from this tree, as a Helm release in the cluster of kubectl's current context. Run by "make install".
#
# hack/push.sh describes REGISTRY, KIND and ARCHITECTURES. CHART_ARGS are more arguments for Helm, for example "--set replicas=1".
set -euo pipefail
cd "$(dirname "$0")/.."

refuse() {
	echo "install: $1" >&2
	exit 1
}

[ -n "${REGISTRY:-}${KIND:-}" ] ||
	refuse "set REGISTRY to a registry that your nodes can pull from, such as registry.example/team, or KIND to the name of a kind cluster"
type -P kubectl >/dev/null || refuse "kubectl is not on your PATH"

# The context is read once, because the user may choose another one while Go compiles.
context=${KIND:+kind-$KIND}
context=${context:-$(kubectl config current-context)}
if [ -z "${ARCHITECTURES:-}" ]; then
	ARCHITECTURES=$(kubectl --context "$context" get nodes -o jsonpath='{range .items[*]}{.status.nodeInfo.architecture}{"\n"}{end}' | sort -u) ||
		refuse "cannot read the nodes of context $context: check your access, or set ARCHITECTURES to amd64, arm64 or both"
fi

echo "==> Building the tools for an installation into context $context"
helm=$(hack/find-helm.sh)
image=$(ARCHITECTURES=$ARCHITECTURES make --no-print-directory --silent push)

echo "==> Installing the operator, and waiting until it runs"
# shellcheck disable=SC2086 # CHART_ARGS is a list of arguments
"$helm" upgrade etcd-operator charts/etcd-operator --install --kube-context "$context" \
	--namespace etcd-operator-system --create-namespace --reset-then-reuse-values --wait \
	--set-string "image.repository=${image%:*},image.tag=${image##*:},image.digest=" ${CHART_ARGS:-}
