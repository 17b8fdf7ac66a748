#!/usr/bin/env bash
# Generates all files again, and fails if one of them was outdated. The tree then contains the new files: check and commit them.
set -euo pipefail
cd "$(dirname "$0")/.."

generated=(api charts dist docs/reference internal/reasons test/README.md)
before=$(mktemp -d)
trap 'rm -rf "$before"' EXIT

cp -r --preserve=timestamps --parents "${generated[@]}" "$before"
hack/generate.sh
for path in "${generated[@]}"; do
	if ! diff -ru "$before/$path" "$path"; then
		echo "verify-generate: $path was outdated; it is up to date now: commit it" >&2
		exit 1
	fi
done

# Nothing has changed, so restore the modification times. Otherwise Go's test cache repeats every test that reads a generated file.
find "${generated[@]}" -exec touch -r "$before/{}" {} \;
