#!/usr/bin/env bash
# Runs the suites of hack/suites.txt, and records in test/results/suites.txt at which commit each one has passed.
#
#   suites.sh change      runs the suites that the changes since BASE need; with DRY=1, only lists them with the reason
#   suites.sh all         runs all suites, or only some, for example with ONLY="heal nodes"
#   suites.sh outdated    lists the suites that have not passed since their paths changed
#
# Each end-to-end suite begins with an empty testbed. KEEP=1 keeps its state.
set -euo pipefail
cd "$(dirname "$0")/.."
source hack/test-environment.sh

results=test/results/suites.txt
base=${BASE:-origin/main}

# test_files prints "|^path$" for each file with an end-to-end test of a suite, to extend the pattern of its paths.
test_files() { # name
	awk -v key="\"$1\":" '/^\t"/ { suite = $1 } suite == key' test/e2e/suites.go | grep -o '"Test[^"]*' | sed 's/"/^func /; s/$/(/' |
		grep -lf - test/e2e/*_test.go | sed 's/.*/|^&$/' | tr -d '\n' || true
}

# suites calls a function for each suite, with its name, command and paths.
suites() { # function
	local name command paths
	while IFS=';' read -r -u 9 name command paths; do
		case $name in '#'* | '') continue ;; esac
		"$1" "$name" "${command# }" "${paths# }$(test_files "$name")"
	done 9<hack/suites.txt
}

is_tree_of() { # commit: reports whether the working tree has exactly the code of the commit
	[ -z "$(git status --porcelain -- . ':!test/results')" ] && git diff --quiet "$1" -- . ':!test/results'
}

record() { # name, line: replaces the result of a suite; without a line, removes it
	mkdir -p "$(dirname "$results")"
	{
		grep -sv "^$1 " "$results" || true
		[ -z "${2:-}" ] || echo "$2"
	} | sort >"$results.new"
	mv "$results.new" "$results"
}

run() { # name, command
	local name=$1 command=$2 start=$SECONDS commit clean=1
	commit=$(git rev-parse --short=12 HEAD)
	is_tree_of "$commit" || clean=
	printf '\n== %s: %s ==\n' "$name" "$command"
	[ -n "$clean" ] || echo "The result will not be recorded, because the tree has uncommitted changes."
	if [[ $command =~ e2e|testbed ]]; then
		[ -n "${KEEP:-}" ] || empty_testbed
		make --no-print-directory testbed-up deploy
	fi
	if ! bash -c "$command"; then
		failed+=" $name"
		[ -z "$clean" ] || record "$name"
		return
	fi
	if [ -z "$clean" ] || ! is_tree_of "$commit"; then
		echo "$name passed; this is not recorded, because the tree had uncommitted changes, or changed during the run"
		return
	fi
	record "$name" "$name $commit $(date -u +%F) $((SECONDS - start)) s"
	echo "$name passed; this is recorded in $results"
}

# paths_since lists the paths that differ from a commit, with untracked files and both names of a renamed file. -z turns off quoting.
paths_since() { # commit
	{ git diff -z --name-only --no-renames "$1" && git ls-files -z --others --exclude-standard; } | tr '\0' '\n'
}

changed() { # name, command, paths: selects the suite if one of its paths has changed
	local why
	why=$(grep -E "$3" <<<"$paths_changed" | head -n 3 | tr '\n' ' ') || true
	[ -n "$why" ] || return 0
	echo "$1 is needed for $why"
	wanted+=" $1"
}

among() { # name, command: runs the suite if it is selected
	case " $wanted " in *" $1 "*) run "$1" "$2" ;; esac
}

named() { wanted+=" $1"; }

outdated() { # name, command, paths
	local commit
	read -r _ commit _ < <(grep "^$1 " "$results" 2>/dev/null) || true
	# grep -q would close the pipe early, and pipefail would count the killed git as a failure.
	if ! git cat-file -e "${commit:-none}" 2>/dev/null || paths_since "$commit" | grep -E "$3" >/dev/null; then
		wanted+=" $1"
	fi
}

failed=
wanted=
case ${1:-} in
change)
	if ! since=$(git merge-base "$base" HEAD 2>/dev/null); then
		echo "test-change: there is no $base to compare with: set BASE to the commit before your changes" >&2
		exit 2
	fi
	paths_changed=$(paths_since "$since")
	[ -z "$paths_changed" ] || suites changed
	[ -n "$wanted" ] || echo "The changes since $base need no suite: \"make test\" is enough."
	[ -z "${DRY:-}" ] || exit 0
	suites among
	;;
all)
	suites named
	for name in ${ONLY:-}; do
		[[ "$wanted " != *" $name "* ]] || continue
		echo "test-full: there is no suite \"$name\": set ONLY to some of these, separated by spaces:$wanted" >&2
		exit 2
	done
	wanted=${ONLY:-$wanted}
	suites among
	;;
outdated)
	suites outdated
	[ -z "$wanted" ] || echo "not passed since their paths changed:$wanted (\"make test-full\" runs them)"
	;;
*)
	sed -n '2,8s/^# \{0,1\}//p' "$0" >&2
	exit 2
	;;
esac
if [ -n "$failed" ]; then
	echo "failed:$failed" >&2
	exit 1
fi
