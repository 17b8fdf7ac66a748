#!/usr/bin/env bash
# Installs the operator from the chart. Run by "make deploy".
#
#   KUBECONFIG unset: installs into the testbed, which must be running, with an image built from this tree.
#   KUBECONFIG set:   installs into that cluster, with the image IMG, which its nodes must be able to pull.
#                     It refuses if Helm manages the operator.
#
# CHART_ARGS are additional arguments for the chart, for example "--set replicas=1".
# RELEASE is a commit whose operator and chart are installed into the testbed instead. Use it to test an upgrade to this tree.
set -euo pipefail
cd "$(dirname "$0")/.."

namespace=etcd-operator-system
testbed_config=.testbed/kubeconfig
config=${KUBECONFIG:-$testbed_config}
image=${IMG:-}
settings=(--set createNamespace=true)

tree=.
if [ -n "${RELEASE:-}" ]; then
	RELEASE=$(git rev-parse --verify "$RELEASE^{commit}")
	tree=$(hack/unpack-release.sh "$RELEASE")
fi

kubectl=.testbed/bin/kubectl
[ -x "$kubectl" ] || kubectl=kubectl

if [ -z "${KUBECONFIG:-}" ] || [ "$config" -ef "$testbed_config" ]; then
	if [ ! -e "$testbed_config" ]; then
		echo "deploy: the testbed is not running: run \"make testbed-up\", or set KUBECONFIG and IMG" >&2
		exit 1
	fi
	image=${image:-localhost/etcd-operator:dev}
	echo "==> Building $image from ${RELEASE:-this tree} and loading it into the testbed's nodes"
	make --no-print-directory image TREE="$tree" IMG="$image"
	.testbed/bin/testbed load-image bin/etcd-operator.tar
	# The nodes of the testbed also have the etcd images. The tag of the operator image never changes, so the annotation with its digest is
	# needed to start new Pods for a new image.
	settings+=(--set etcdImageRepository=localhost/etcd
		--set-string "podAnnotations.image-digest=$(sha256sum <bin/etcd-operator.tar | cut -c1-16)")
	domain=$(sed -n 's/.*"domain":"\([^"]*\)".*/\1/p' .testbed/run/network.json 2>/dev/null || true)
	[ -z "$domain" ] || settings+=(--set "clusterDomain=$domain")
	# End-to-end tests need these values, which the charts of earlier releases lack.
	[ -n "${RELEASE:-}" ] || settings+=(--set networkPolicy.forClusters=true --set allowCustomization=true)
elif [ -z "$image" ]; then
	echo "deploy: set IMG to an image of the operator that the nodes of this cluster can pull, or run \"make install\"" >&2
	exit 1
else
	# The apply below would force the chart's defaults over the values of a release. Only Helm sets this annotation.
	releases=$(KUBECONFIG=$config "$kubectl" get deployments --all-namespaces --selector app.kubernetes.io/name=etcd-operator \
		-o jsonpath='{.items[*].metadata.annotations.meta\.helm\.sh/release-name}')
	if [ -n "$releases" ]; then
		echo "deploy: this would overwrite the settings of the Helm release $releases: use \"make install\" or \"helm upgrade\"" >&2
		exit 1
	fi
fi
case ${image##*/} in
*@*) settings+=(--set "image.repository=${image%@*}" --set "image.digest=${image##*@}") ;; # a tag before @ stays in the repository
*:*) settings+=(--set "image.repository=${image%:*}" --set-string "image.tag=${image##*:}") ;;
*) settings+=(--set "image.repository=$image" --set image.tag=latest) ;;
esac

# Unlike "helm install", "helm template" does not discover the API by which the chart detects OpenShift.
openshift=security.openshift.io/v1
served=$(KUBECONFIG=$config "$kubectl" api-versions)
if grep -qxF $openshift <<<"$served"; then
	settings+=(--api-versions "$openshift")
fi

echo "==> Installing the operator into namespace $namespace"
manifest=$(mktemp)
trap 'rm -f "$manifest"' EXIT
# Without --take-ownership, Helm 4 refuses to render objects that an earlier run has applied.
# shellcheck disable=SC2086 # CHART_ARGS is a list of arguments
KUBECONFIG=$config hack/render-chart.sh --dry-run=server --take-ownership --namespace "$namespace" "${settings[@]}" ${CHART_ARGS:-} \
	"$tree/charts/etcd-operator" >"$manifest"
KUBECONFIG=$config "$kubectl" apply --server-side --force-conflicts --field-manager=etcd-operator-deploy -f "$manifest" >/dev/null
KUBECONFIG=$config "$kubectl" --namespace "$namespace" rollout status deployment/etcd-operator --timeout=3m
