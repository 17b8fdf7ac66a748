#!/usr/bin/env bash
# Builds the operator's image from this tree, puts it where nodes find it, and prints its name. Run by "make push".
#
#   REGISTRY=registry.example/team   pushes it there; log in first, or set PLAIN_HTTP=1 for a registry without TLS
#   KIND=kind                        loads it into the kind cluster of that name instead
#   ARCHITECTURES="amd64 arm64"      the processors of the nodes; both by default
set -euo pipefail
cd "$(dirname "$0")/.."

registry=${REGISTRY:-${KIND:+kind.local}}
architectures=${ARCHITECTURES:-amd64 arm64}
bin/tools/release --check --version 0.0.0 --registry "$registry"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

for architecture in $architectures; do
	echo "==> Compiling the operator for $architecture" >&2
	CGO_ENABLED=0 GOOS=linux GOARCH=$architecture \
		go build -ldflags "-s -w" -o "$work/linux_$architecture/" ./cmd/etcd-operator ./cmd/etcd-launcher
done

# The tag follows the programs, because nodes do not pull a tag again that they have.
version=0.0.0-dev-$(cat "$work"/linux_*/* | git hash-object --stdin | cut -c1-12)
image=$registry/etcd-operator:$version
archive=$work/etcd-operator-image-$version.tar
bin/tools/release --image-only --architectures "$architectures" --version "$version" --registry "$registry" \
	--commit "$(git rev-parse HEAD)" --date "$(git log -1 --format=%cI)" --programs "$work" --out "$work"

if [ -n "${KIND:-}" ]; then
	echo "==> Loading $image into the nodes of $KIND" >&2
	kind load image-archive "$archive" --name "$KIND" >&2
else
	echo "==> Pushing $image" >&2
	mkdir "$work/image"
	tar -xf "$archive" -C "$work/image"
	bin/tools/crane push ${PLAIN_HTTP:+--insecure} "$work/image" "$image" >/dev/null
fi
echo "$image"
