#!/usr/bin/env bash
# Installs, upgrades and removes the operator from the files of releases, in every way that the docs describe. Run by "make test-release".
#
# The script empties the testbed first. The nodes then have no image of the operator: they pull it from the testbed's registry, under the
# name that the files of the release use. No etcd member may restart in any step.
set -euo pipefail
cd "$(dirname "$0")/../.."

registry=registry.example/team      # the registry that the files of the release name
address=172.30.0.1:5000             # the testbed's registry, from which nodes pull the images of all registries
work=.testbed/release-test
export KUBECONFIG=$PWD/.testbed/kubeconfig PATH=$PWD/.testbed/bin:$PWD/bin/tools:$PATH
system=(--namespace etcd-operator-system)

section() { printf '\n== %s ==\n' "$*"; }
fail() { echo "FAILED: $*" >&2; exit 1; }

# release makes the release VERSION from a commit, and publishes its image and charts.
release() { # version, commit
	local clone=$work/$1
	if [ "$2" != HEAD ]; then
		git clone --quiet . "$clone"
		git -C "$clone" checkout --quiet "$2"
	else
		clone=.
	fi
	make -C "$clone" --no-print-directory release VERSION="$1" REGISTRY=$registry >"$work/release-$1.log" 2>&1 || { tail "$work/release-$1.log"; exit 1; }
	PLAIN_HTTP=1 make -C "$clone" --no-print-directory publish VERSION="$1" REGISTRY=$address/team >/dev/null
	[ "$clone" = . ] || cp -r "$clone/release/$1" "$work/files-$1"
	[ "$clone" != . ] || cp -r "release/$1" "$work/files-$1"
}

# members prints the UID and the restart counts of each member's Pod, so its output changes whenever a member restarts.
members() {
	kubectl get pods --all-namespaces --selector app.kubernetes.io/component=member --sort-by=.metadata.name \
		-o jsonpath='{range .items[*]}{.metadata.name} {.metadata.uid} {.status.containerStatuses[*].restartCount}{"\n"}{end}'
}

clusters() {
	kubectl get etcdclusters --all-namespaces -o jsonpath='{range .items[*]}{.metadata.namespace}/{.metadata.name} {end}'
}

# serving fails if a cluster does not serve, or a member has restarted since the last call.
before=
serving() {
	local cluster
	for cluster in $(clusters); do
		kubectl exec --namespace "${cluster%/*}" "svc/${cluster#*/}-client" -c etcd -- etcdctl put step "$step" >/dev/null ||
			fail "$cluster does not accept writes after: $step"
	done
	if [ -n "$before" ] && [ "$before" != "$(members)" ]; then
		diff <(echo "$before") <(members) || fail "members have restarted after: $step"
	fi
	before=$(members)
}

# operates waits until an operator of this version has processed a change of each cluster, and checks the members.
operates() { # version
	step=$1
	kubectl rollout status "${system[@]}" deployment/etcd-operator --timeout=3m >/dev/null
	local image cluster generation
	image=$(kubectl get pods "${system[@]}" --selector app.kubernetes.io/name=etcd-operator -o jsonpath='{.items[*].spec.containers[0].image}')
	[[ $image == *:$1* ]] || fail "the operator runs $image, want $1"
	for cluster in $(clusters); do
		kubectl patch etcdcluster "${cluster#*/}" --namespace "${cluster%/*}" --type merge \
			--patch "{\"spec\": {\"progressDeadlineSeconds\": $((600 + SECONDS))}}" >/dev/null
		generation=$(kubectl get etcdcluster "${cluster#*/}" --namespace "${cluster%/*}" -o jsonpath='{.metadata.generation}')
		kubectl wait --for=jsonpath='{.status.observedGeneration}'="$generation" etcdcluster "${cluster#*/}" --namespace "${cluster%/*}" --timeout=2m >/dev/null
	done
	kubectl wait --for=condition=Ready etcdclusters --all --all-namespaces --timeout=5m >/dev/null
	serving
}

section "An empty testbed with a registry"
make --no-print-directory testbed-empty
rm -rf "$work"
mkdir -p "$work"
testbed up --with registry --etcd 3.6.16
for version in v3.6.16 v3.7.5; do
	crane push .testbed/images/etcd_$version.tar $address/coreos/etcd:$version >/dev/null
done

section "Two releases: of this commit, and of ${PREVIOUS:=HEAD~1}"
release 0.9.0 "$PREVIOUS"
release 1.0.0 HEAD
old=$work/files-0.9.0 new=$work/files-1.0.0
make --no-print-directory release VERSION=1.0.0 REGISTRY=$registry >/dev/null
(cd release/1.0.0 && sha256sum --check --quiet "$OLDPWD/$new/checksums.txt") || fail "a second run makes other files"

section "Install with Helm, from the file"
helm install etcd-operator "$old/etcd-operator-0.9.0.tgz" "${system[@]}" --create-namespace --wait >/dev/null
kubectl create namespace shop
kubectl apply --namespace shop -f - <<-YAML
	apiVersion: etcd-operator.cozystack.io/v1alpha2
	kind: EtcdCluster
	metadata: {name: demo}
	spec: {version: 3.6.16, tls: {client: {auto: {}}, peer: {auto: {}}}}
YAML
operates 0.9.0

section "The nodes have pulled the image of etcd, and other tests can still use it under its loaded name"
kubectl run loaded --namespace shop --image localhost/etcd:v3.6.16 --restart=Never -- --version
kubectl wait --namespace shop --for=jsonpath='{.status.phase}'=Succeeded pod/loaded --timeout=2m

section "Upgrade, roll back, and upgrade again"
helm upgrade etcd-operator "$new/etcd-operator-1.0.0.tgz" "${system[@]}" --reset-then-reuse-values --wait >/dev/null
operates 1.0.0
helm rollback etcd-operator "${system[@]}" --wait >/dev/null
operates 0.9.0
helm upgrade etcd-operator oci://$address/team/charts/etcd-operator --plain-http --version 1.0.0 "${system[@]}" --reset-then-reuse-values --wait >/dev/null 2>&1
operates 1.0.0

section "A second release needs another name"
for settings in "" "--set fullnameOverride=other"; do
	# shellcheck disable=SC2086 # settings are arguments
	if refusal=$(helm install etcd-operator "$new/etcd-operator-1.0.0.tgz" --namespace team --create-namespace $settings 2>&1); then
		fail "a second release was installed"
	fi
	grep -q "set .*crds.enabled=false" <<<"$refusal" || fail "Helm gives no advice: $refusal"
done

section "The plugin from its archive, and the programs with Go"
tar -xzf "$new/kubectl-etcd_1.0.0_linux_amd64.tar.gz" -C "$work"
PATH=$PWD/$work:$PATH kubectl etcd status demo --namespace shop
repository=$PWD/$work/repository
git clone --quiet . "$repository"
mkdir "$repository/bin"
ln -s "$PWD/bin/tools" "$repository/bin/tools"
VERSION=1.0.0 REGISTRY=$registry "$repository/hack/tag-release.sh"
GOBIN=$repository/gobin GOPRIVATE=github.com/cozystack GIT_CONFIG_COUNT=1 \
	GIT_CONFIG_KEY_0=url.file://$repository.insteadOf GIT_CONFIG_VALUE_0=https://github.com/cozystack/etcd-operator \
	go -C / install github.com/cozystack/etcd-operator/cmd/{kubectl-etcd,etcd-migrate}@v1.0.0
"$repository/gobin/kubectl-etcd" --version | grep -q "version 1.0.0" || fail "the installed plugin has another version"
"$repository/gobin/etcd-migrate" | grep -q "no clusters of an earlier operator" || fail "the installed etcd-migrate does not work"

section "The example of the README, with that plugin"
readme() { sed -n "/^## Create a cluster/,/^## Features/ { /^\`\`\`$1/,/^\`\`\`\$/ p }" README.md | grep -v '^```'; }
mkdir "$work/readme"
readme yaml >"$work/readme/demo.yaml"
readme sh >"$work/readme/commands.sh"
(cd "$work/readme" && bash -e commands.sh) | grep -x world || fail "the commands of the README do not work"
kubectl wait --for=jsonpath='{.status.readyMembers}'=5 etcdcluster/demo --timeout=5m
PATH=$repository/gobin:$PATH kubectl etcd members demo
kubectl delete -f "$work/readme/demo.yaml"
kubectl wait --for=delete pods --all --timeout=2m

section "Uninstall: clusters go on"
helm uninstall etcd-operator "${system[@]}" --wait >/dev/null
step="helm uninstall" serving

section "Install with the manifest, and with Kustomize from a Git URL"
kubectl apply --server-side --force-conflicts -f "$new/install.yaml" >/dev/null
operates 1.0.0
kubectl delete -f "$new/install.yaml" --selector 'app.kubernetes.io/name,!pod-security.kubernetes.io/enforce' >/dev/null
step="kubectl delete" serving
kubectl kustomize "file://$repository//dist?ref=v1.0.0" | kubectl apply --server-side --force-conflicts -f - >/dev/null
operates 1.0.0

section "A cluster from its chart, with a schedule and a user"
cat >"$work/values.yaml" <<-YAML
	spec: {version: 3.6.16}
	rootPassword: root-secret
	users: {app: {password: app-secret, permissions: [{prefix: /app/, access: ReadWrite}]}}
	schedules: {often: {schedule: "@every 20s", retention: {keepLast: 2}}}
YAML
helm install orders "$new/etcd-cluster-1.0.0.tgz" --namespace orders --create-namespace --values "$work/values.yaml" >/dev/null
kubectl wait --namespace orders --for=condition=Ready etcdcluster/orders --timeout=5m
etcdctl() { kubectl exec --namespace orders svc/orders-client -- etcdctl "$@"; }
etcdctl --user=app:app-secret put /app/greeting hello
if etcdctl --user=app:app-secret put /other hello 2>/dev/null; then fail "the user may write everywhere"; fi
kubectl wait --namespace orders --for=condition=Ready etcdsnapshotschedule/orders-often --timeout=3m
kubectl wait --namespace orders --for=jsonpath='{.status.lastSuccessfulTime}' etcdsnapshotschedule/orders-often --timeout=3m
helm uninstall orders --namespace orders --wait >/dev/null

section "Remove everything"
kubectl delete etcdsnapshotschedules,etcddefragpolicies,etcdsnapshots,etcdclusters --all --all-namespaces --timeout=3m >/dev/null
kubectl wait --for=delete validatingadmissionpolicybinding/etcd-operator-definitions --timeout=1m >/dev/null
# The API server may enforce the deleted policy for another moment, so the deletion is retried.
for _ in {1..10}; do
	kubectl delete -f "$new/install.yaml" --ignore-not-found --timeout=3m >/dev/null && break
	sleep 1
done
if kubectl get crds -o name | grep cozystack; then fail "CustomResourceDefinitions are left"; fi
kubectl delete namespace shop orders >/dev/null

section "Upgrade from 29af9e0"
before=
commit=29af9e0 tree=$work/29af9e0
mkdir "$tree"
git archive $commit | tar -x -C "$tree"
make --no-print-directory image TREE="$tree" IMG=$address/team/etcd-operator:29af9e0 >/dev/null
crane push bin/etcd-operator.tar $address/team/etcd-operator:29af9e0 >/dev/null
helm install etcd-operator "$tree/charts/etcd-operator" "${system[@]}" --create-namespace --wait \
	--set image.repository=$registry/etcd-operator --set-string image.tag=29af9e0 >/dev/null
kubectl create namespace shop
kubectl apply --namespace shop -f - <<-YAML
	apiVersion: etcd-operator.cozystack.io/v1alpha2
	kind: EtcdCluster
	metadata: {name: demo}
	spec: {version: 3.6.16, replicas: 3, storage: {size: 1Gi}}
YAML
kubectl wait --namespace shop --for=condition=Ready etcdcluster/demo --timeout=5m
before=$(members)
helm upgrade etcd-operator "$new/etcd-operator-1.0.0.tgz" "${system[@]}" --reset-then-reuse-values --set-string image.tag=1.0.0 --wait >/dev/null
operates 1.0.0

section "Upgrade from this checkout"
PLAIN_HTTP=1 make --no-print-directory install REGISTRY=$address/team >/dev/null
operates 0.0.0-dev

printf '\nPASSED after %d s\n' $SECONDS
