#!/usr/bin/env bash
# Runs "helm template" with the release name and namespace of dist/install.yaml:
#
#   hack/render-chart.sh [--name-template NAME] [FLAGS OF HELM] CHART
#
# Templates can query a cluster only with --dry-run=server.
helm=$("$(dirname "$0")/find-helm.sh") || exit
exec "$helm" template --name-template etcd-operator --namespace etcd-operator-system --kube-version 1.30.0 "$@"
