#!/usr/bin/env bash
# Repeats parts of "make test" to find tests that fail by chance. Run by "make test-repeat".
#
#   PARTS="contract e2e"   repeats only these parts
#   MINUTES=60             starts no further run after this time; the next call continues the count
#
# test/results/repeats.txt counts how often each part has passed in a row. A failure or a change of the code resets the count.
# Every fifth run gets only one core, which exposes tests that depend on the speed of the machine.
set -euo pipefail
cd "$(dirname "$0")/.."
source hack/test-environment.sh

results=test/results/repeats.txt
logs=.testbed/logs/repeats
declare -A goal=([simulation]=100 [integration]=100 [contract]=100 [e2e]=25)
parts=${PARTS:-simulation integration contract e2e}
code_paths=(. ':!*.md' ':!docs' ':!test/results')

refuse() {
	echo "test-repeat: $1" >&2
	exit 2
}

# code_hash identifies the code that is tested. Changes of docs and recorded results do not reset the count.
code_hash() {
	[ -z "$(git status --porcelain -- "${code_paths[@]}")" ] || refuse "the code has uncommitted changes: commit them first"
	git ls-files --stage -- "${code_paths[@]}" | git hash-object --stdin | cut -c1-12
}

passes() { # part
	awk -v part="$1" -v code="$code" '$1 == part && $2 == code { n = $4 } END { print n + 0 }' "$results"
}

record() { # part, passes
	{
		grep -v "^$1 " "$results" || true
		echo "$1 $code $(date -u +%F) $2 of ${goal[$1]}"
	} | sort >"$logs/results"
	mv "$logs/results" "$results"
}

run() { # part
	local n=$(($(passes "$1") + 1)) start=$SECONDS targets=("test-$1") cores=() log
	[ "$1" != e2e ] || targets=(testbed-empty testbed-up deploy e2e)
	((n % 5 != 2)) || cores=(taskset -c "$(taskset -cp $$ | sed 's/.*: //; s/[,-].*//')")
	log=$logs/$1-$(date -u +%Y%m%d-%H%M%S).log
	printf '%s, run %d of %d%s: ' "$1" "$n" "${goal[$1]}" "${cores:+, on one core}"
	if ! "${cores[@]}" make --no-print-directory "${targets[@]}" UNCACHED=-count=1 >"$log" 2>&1; then
		record "$1" 0
		echo "FAILED; the output is in $log"
		exit 1
	fi
	echo "passed in $((SECONDS - start)) s"
	rm "$log"
	[ "$(code_hash)" = "$code" ] || refuse "the code changed during this run, so the run does not count"
	record "$1" "$n"
}

for part in $parts; do
	[ -n "${goal[$part]:-}" ] || refuse "there is no part \"$part\": use simulation, integration, contract or e2e"
done
[[ ${MINUTES:-1} =~ ^[1-9][0-9]*$ ]] || refuse "MINUTES must be a whole number above 0, not \"$MINUTES\""
code=$(code_hash)
mkdir -p "$logs"
touch "$results"

# The parts take turns, so that a call with little time tests all of them.
for (( ; ; )); do
	unfinished=
	for part in $parts; do
		(($(passes "$part") < goal[$part])) || continue
		[ -z "${MINUTES:-}" ] || ((SECONDS < MINUTES * 60)) || break 2
		unfinished=1
		run "$part"
	done
	[ -n "$unfinished" ] || break
done
for part in $parts; do
	echo "$part: $(passes "$part") of ${goal[$part]} runs passed in a row"
done
