#!/usr/bin/env bash
# Copies image and charts of a release to a registry. Run by "make publish VERSION=1.0.0 REGISTRY=registry.example/team".
#
# Log in first, for example with "docker login". PLAIN_HTTP=1 is for a registry without TLS. release/VERSION.published lists what was copied.
set -euo pipefail
cd "$(dirname "$0")/.."

version=${VERSION:-}
version=${version#v}
bin/tools/release --check --version "$version" --registry "${REGISTRY:-}"
files=release/$version
if [ ! -e "$files/checksums.txt" ]; then
	echo "publish: there is no $files: run \"make release\" first" >&2
	exit 1
fi

image=$(mktemp -d)
trap 'rm -rf "$image"' EXIT
tar -xf "$files/etcd-operator-image-$version.tar" -C "$image"

# A published tag is never overwritten: nodes that have the image do not pull it again, so one version would mean different operators.
digest=$(sed -n 's/.*"digest": "\(sha256:[0-9a-f]*\)".*/\1/p' "$image/index.json")
existing=$(bin/tools/crane digest ${PLAIN_HTTP:+--insecure} "$REGISTRY/etcd-operator:$version" 2>/dev/null || true)
if [ -n "$existing" ] && [ "$existing" != "$digest" ]; then
	echo "publish: $REGISTRY/etcd-operator:$version exists already, from another build: choose another version" >&2
	exit 1
fi
if ! grep -q "image: $REGISTRY/etcd-operator:$version\$" "$files/install.yaml"; then
	echo "publish: this release was made for another registry: its charts and manifests do not have the image in $REGISTRY" >&2
fi
bin/tools/crane push ${PLAIN_HTTP:+--insecure} "$image" "$REGISTRY/etcd-operator:$version" >"$files.published"
for chart in "$files"/*.tgz; do
	name=$(basename "${chart%-"$version".tgz}")
	bin/tools/helm push ${PLAIN_HTTP:+--plain-http} "$chart" "oci://$REGISTRY/charts" >/dev/null
	echo "$REGISTRY/charts/$name@$(bin/tools/crane digest ${PLAIN_HTTP:+--insecure} "$REGISTRY/charts/$name:$version")" >>"$files.published"
done
cat "$files.published"
