#!/usr/bin/env bash
# Runs the suites of hack/suites.txt.
#
#   suites.sh change      runs the suites that the changes since BASE need; with DRY=1, only lists them with the reason
#   suites.sh all         runs all suites, or only some, for example with ONLY="heal nodes"
#   suites.sh table       prints what each suite proves, as Markdown
#
# Each end-to-end suite begins with an empty testbed. KEEP=1 keeps its state.
set -euo pipefail
cd "$(dirname "$0")/.."
source hack/test-environment.sh

base=${BASE:-origin/main}

# test_files prints "|^path$" for each file with an end-to-end test of a suite, to extend the pattern of its paths.
test_files() { # name
	awk -v key="\"$1\":" '/^\t"/ { suite = $1 } suite == key' test/e2e/suites.go | grep -o '"Test[^"]*' | sed 's/"/^func /; s/$/(/' |
		grep -lf - test/e2e/*_test.go | sed 's/.*/|^&$/' | tr -d '\n' || true
}

# suites calls a function for each suite, with its name, command, paths and purpose.
suites() { # function
	local name command paths purpose
	while IFS=';' read -r -u 9 name command paths purpose; do
		case $name in '#'* | '') continue ;; esac
		"$1" "$name" "${command# }" "${paths# }$(test_files "$name")" "${purpose# }"
	done 9<hack/suites.txt
}

run() { # name, command
	local name=$1 command=$2 start=$SECONDS profile=fast
	case $name in production | year) profile=production ;; esac
	printf '\n== %s: %s ==\n' "$name" "$command"
	if [[ $command =~ e2e|testbed ]]; then
		[ -n "${KEEP:-}" ] || empty_testbed
		TESTBED_PROFILE=$profile make --no-print-directory testbed-up deploy
	fi
	if bash -c "$command"; then
		echo "$name passed in $((SECONDS - start)) s"
	else
		failed+=" $name"
	fi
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

row() { # name, command, paths, purpose
	[ -n "$4" ] || { echo "hack/suites.txt does not say what the suite $1 proves" >&2; exit 1; }
	echo "| \`$1\` | $4 |"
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
table)
	printf '%s\n' '| Suite | A pass shows |' '|---|---|'
	suites row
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
