#!/usr/bin/env bash
# Unpacks the source of a commit once, and prints its folder.
set -euo pipefail
cd "$(dirname "$0")/.."

commit=$(git rev-parse --quiet --verify "$1^{commit}") || { echo "this checkout has no commit $1" >&2; exit 1; }
tree=.testbed/releases/$commit
if [ ! -d "$tree" ]; then
	rm -rf "$tree.new"
	mkdir -p "$tree.new"
	git archive "$commit" | tar -x -C "$tree.new"
	mv "$tree.new" "$tree"
fi
echo "$tree"
