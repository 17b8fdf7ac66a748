#!/usr/bin/env bash
# Makes all files of a release in release/VERSION. Run by "make release VERSION=1.0.0 REGISTRY=registry.example/team".
#
#   etcd-operator-image-*.tar           the image for amd64 and arm64, as an OCI archive
#   etcd-operator-*.tgz                 the chart of the operator; etcd-cluster-*.tgz is the chart of a cluster
#   install.yaml, crds.yaml             the operator without Helm, and its CustomResourceDefinitions alone
#   kustomize-references.yaml           tells Kustomize which fields name other objects
#   kubectl-etcd_*, etcd-migrate_*      the programs for Linux, macOS and Windows; krew-etcd.yaml is the manifest for krew
#   sbom.cdx.json, notes.md, checksums.txt
#
# REPOSITORY is the URL of the repository on GitHub that has the tag. Without it, alerts, charts and notes get no links to the manual.
# "make publish" copies image and charts to the registry. Two runs for the same commit result in the same files.
set -euo pipefail
cd "$(dirname "$0")/.."

if [ "${CGO_ENABLED:-}" != 0 ]; then
	echo "release: run \"make release\", which also sets how to compile: the image has no C library" >&2
	exit 1
fi
version=${VERSION:-}
version=${version#v}
bin/tools/release --check --version "$version" --registry "${REGISTRY:-}" --repository "${REPOSITORY:-}"
commit=$(git rev-parse HEAD)
changes=$(git status --porcelain --untracked-files=normal) # untracked files would be built into the release, too
if [ -n "$changes" ]; then
	printf 'release: the working tree has changes that are not committed, so the commit is marked as dirty:\n%s\n' "$changes" >&2
	commit=$commit-dirty
fi
date=$(TZ=UTC git log -1 --date=format-local:%Y-%m-%dT%H:%M:%SZ --format=%cd)

if git tag --points-at HEAD | grep -qx "v$version" && ! grep -q "newTag: \"$version\"" dist/kustomization.yaml; then
	echo "release: dist/kustomization.yaml does not have version $version: make the tag with \"make tag\"" >&2
	exit 1
fi

out=release/$version
programs=bin/release/$version
rm -rf "$out" "$programs"
mkdir -p "$out" "$programs"

package=github.com/cozystack/etcd-operator/internal/version
stamp="-X $package.version=$version -X $package.commit=$commit -X $package.date=$date"
compile() { # platform, programs...
	echo "==> Compiling ${*:2} for $1"
	GOOS=${1%_*} GOARCH=${1#*_} go build -buildvcs=false -ldflags "-s -w -buildid= $stamp" -o "$programs/$1/" "${@:2}"
}
for platform in linux_amd64 linux_arm64; do
	compile $platform ./cmd/etcd-operator ./cmd/etcd-launcher ./cmd/kubectl-etcd ./cmd/etcd-migrate
done
for platform in darwin_amd64 darwin_arm64 windows_amd64; do
	compile $platform ./cmd/kubectl-etcd ./cmd/etcd-migrate
done

echo "==> Packing $out"
bin/tools/release --version "$version" --registry "$REGISTRY" --repository "${REPOSITORY:-}" \
	--commit "$commit" --date "$date" --programs "$programs" --out "$out"
chart=$out/etcd-operator-$version.tgz
hack/render-chart.sh --set createNamespace=true "$chart" >"$out/install.yaml"
hack/render-chart.sh --show-only 'templates/crds/*' "$chart" >"$out/crds.yaml"
cp dist/kustomize-references.yaml "$out"
(cd "$out" && sha256sum -- * >../checksums.txt && mv ../checksums.txt .)
ls -l "$out"
