#!/usr/bin/env bash
# Generates all generated files from their sources. Run by "make generate", which builds the required tools.
set -euo pipefail
cd "$(dirname "$0")/.."

tools=bin/tools
chart=charts/etcd-operator
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

go test ./internal/reasons -run TestGeneratedFilesAreUpToDate -rewrite
"$tools/controller-gen" object paths=./api/...
"$tools/controller-gen" crd paths=./api/... output:crd:dir="$scratch/crds"
go -C hack/tools/codegen run ./crd-compat "$scratch"/crds/*.yaml
"$tools/controller-gen" rbac:roleName=manager paths=./internal/... output:rbac:dir="$scratch/rbac"

# The CRDs are templates of the chart, so that an upgrade of the release also upgrades them. The annotations keep Helm, Argo CD and
# Flux from deleting them, and all clusters with them.
keep='\n    helm.sh/resource-policy: keep'
keep+='\n    argocd.argoproj.io/sync-options: Prune=false,Delete=false'
keep+='\n    kustomize.toolkit.fluxcd.io/prune: disabled'
rm -f "$chart"/templates/crds/*.yaml
for crd in "$scratch"/crds/*.yaml; do
	if grep -q '{{' "$crd"; then
		echo "generate: $crd contains {{, which Helm would interpret as a template" >&2
		exit 1
	fi
	plural=${crd##*_}
	{
		echo '{{- if .Values.crds.enabled }}'
		sed -e '/^---$/d' -e "s|^  annotations:\$|&$keep|" "$crd"
		echo '{{- end }}'
	} >"$chart/templates/crds/$plural"
done

# The chart uses these rules for the ClusterRole, and for the Roles if the operator watches only some namespaces.
sed -n '/^rules:$/,$p' "$scratch/rbac/role.yaml" >"$chart/generated/manager-rules.yaml"

# All subcharts of a parent chart share one set of template names, so the copy of the alerts for etcd-cluster needs its own names.
sed 's/"etcd-operator\.alerts/"etcd-cluster.alerts/' "$chart/templates/_alerts.tpl" >charts/etcd-cluster/templates/_alerts.tpl
"$tools/chart-docs" "$chart" charts/etcd-cluster

mkdir -p dist docs/reference
hack/render-chart.sh --set createNamespace=true "$chart" >dist/install.yaml

# Helm renders only YAML, so the page of runbooks is one indented string in a copy of the chart.
cp -r "$chart" "$scratch/chart"
cp hack/runbooks.tpl "$scratch/chart/templates/runbooks.yaml"
hack/render-chart.sh --set podMonitor.members=true --show-only templates/runbooks.yaml "$scratch/chart" >"$scratch/runbooks.yaml"
sed -e '1,/^page: |$/d' -e 's/^  //' "$scratch/runbooks.yaml" >docs/reference/alerts.md

# The table of suites ends test/README.md.
page=$(sed '/^<!-- Generated from hack\/suites.txt/q' test/README.md && echo && hack/suites.sh table)
printf '%s\n' "$page" >test/README.md

go -C hack/tools/codegen run ./api-reference "$PWD/api/v1alpha2" >"$scratch/api-reference.yaml"
"$tools/crd-ref-docs" --source-path=api --config="$scratch/api-reference.yaml" --renderer=markdown \
	--output-path=docs/reference/api.md --log-level=ERROR
# crd-ref-docs prints some markers as Go structs, and leaves placeholders such as <cluster> to be taken for HTML tags.
page=$(sed -E -e "s/items:XValidation: [^<]*'\)? ([^<]*[^ ]) +<nil>../\1/g" \
	-e 's/(Optional|Required): \\\{\\\}/\1/g' -e 's/<([a-z]+)>/\&lt;\1>/g' docs/reference/api.md)
printf '%s\n' "$page" >docs/reference/api.md
