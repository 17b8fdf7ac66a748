#!/usr/bin/env bash
# Commits the version of a release, and tags it. Run by "make tag VERSION=1.0.0 REGISTRY=registry.example/team".
# Pushing the tag starts the release workflow.
set -euo pipefail
cd "$(dirname "$0")/.."

version=${VERSION:-}
version=${version#v}
registry=${REGISTRY:-}
bin/tools/release --check --version "$version" --registry "$registry"
if [ -n "$(git status --porcelain)" ]; then
	echo "tag: the working tree has changes: commit them first" >&2
	exit 1
fi
if git rev-parse --quiet --verify "refs/tags/v$version" >/dev/null; then
	echo "tag: v$version exists already: push it, or choose another version" >&2
	exit 1
fi
edit() { # file, script; BSD and GNU sed differ in -i
	local edited
	edited=$(sed "$2" "$1")
	printf '%s\n' "$edited" >"$1"
}
edit dist/kustomization.yaml "s|^  newName: .*|  newName: $registry/etcd-operator|; s|^  newTag: .*|  newTag: \"$version\"|"
# The changes in a release candidate stay under Unreleased, so that the notes of the final release have them too.
if [[ $version != *-* ]] && ! grep -q "^## \[$version\]" CHANGELOG.md; then
	edit CHANGELOG.md "/^## \[Unreleased\]$/{G;G;s|\$|## [$version] - $(date -u +%F)|;}"
fi
git diff --quiet || git commit --quiet --all --message "Release $version" # an interrupted run may have committed already
git tag --annotate "v$version" --message "Release $version"
echo "Push it with: git push origin HEAD v$version"
