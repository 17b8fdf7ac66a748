#!/usr/bin/env bash
# Prints the path of a Helm: the pinned one if it is built, else the installed one, else that of conda-forge. Compiling comes last.
set -euo pipefail
cd "$(dirname "$0")/.."

pinned=bin/tools/helm
conda=bin/tools/helm4/bin/helm
recent='^v(3\.(1[7-9]|[2-9][0-9])|[4-9])' # --take-ownership came with 3.17

if [ -x $pinned ]; then
	echo "$PWD/$pinned"
elif [[ $(helm version --short 2>/dev/null) =~ $recent ]]; then
	type -P helm
elif type -P micromamba >/dev/null && make --silent $conda >&2; then
	echo "$PWD/$conda"
else
	echo "==> Compiling Helm, because none from 3.17 on is installed" >&2
	make --silent $pinned >&2
	echo "$PWD/$pinned"
fi
