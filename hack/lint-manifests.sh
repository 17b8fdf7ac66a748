#!/usr/bin/env bash
# Checks charts, manifests and the examples in the docs against the schemas of a real kube-apiserver, and lints the GitHub workflows. Run by
# "make lint-manifests".
set -euo pipefail
cd "$(dirname "$0")/.."

tools=bin/tools
schemas=.testbed/schemas
# These kinds belong to other operators, so the API server has no schemas for them. "make test-alerts" evaluates the alerts.
others=HelmRelease,PodMonitor,PrometheusRule,Certificate,DataStore,VerticalPodAutoscaler
conform=("$tools/kubeconform" -strict -summary -skip "$others"
	-schema-location "$schemas/{{.Group}}_{{.ResourceKind}}_{{.ResourceAPIVersion}}.json")

# examples prints the complete manifests that it finds in the given Markdown files.
examples() {
	awk '
		/^ *```/ {
			if (inside && text ~ /(^|\n)apiVersion:/ && text ~ /(^|\n)kind:/) print "---\n" text
			inside = /```yaml/; indent = index($0, "`") - 1; text = ""
			next
		}
		inside { text = text substr($0, indent + 1) "\n" }' "$@"
}

# The schemas are generated again when the version of Kubernetes, the CustomResourceDefinitions or their generator have changed.
stamp=$(cat test/testbed/modules/kube/go.mod charts/etcd-operator/templates/crds/*.yaml test/kubeschemas/main.go | sha256sum)
if [ "$(cat "$schemas/stamp" 2>/dev/null)" != "$stamp" ]; then
	rm -rf "$schemas"
	mkdir -p "$schemas"
	hack/render-chart.sh --show-only 'templates/crds/*' charts/etcd-operator >"$schemas/crds.yaml"
	KUBEBUILDER_ASSETS=$PWD/.testbed/bin go run ./test/kubeschemas "$schemas" "$schemas/crds.yaml"
	echo "$stamp" >"$schemas/stamp"
fi

"$tools/helm" lint --strict --quiet charts/*
{
	cat dist/install.yaml
	hack/render-chart.sh --values hack/testdata/operator-values.yaml charts/etcd-operator
	hack/render-chart.sh charts/etcd-cluster
	hack/render-chart.sh --values hack/testdata/cluster-values.yaml charts/etcd-cluster
	examples README.md docs/*.md docs/*/*.md charts/*/README.md
} | "${conform[@]}"
"$tools/actionlint" -shellcheck= -pyflakes= .github/workflows/*.yaml
