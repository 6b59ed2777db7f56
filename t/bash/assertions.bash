# assertions.bash: checks that something fails, or that something is absent.  helpers.bash loads this file.
#
# Such a check passes too easily.  A program that crashes has "failed", and a command that is misspelled prints nothing.  So the functions
# here accept only the failure that the test means:
#
#	refute grep -q secret log           a condition is false: the exit status is 1.  A missing file is status 2
#	refute -3 systemctl is-active ddb   a condition that is false with another status
#	run -2 ddb scan                     a command ends with this status
#	run ! ddb scan missing              a command reports an error of any kind, and ends by itself
#	assert_no_output ddb tables         a command succeeds and prints nothing
#	assert_empty "$stderr"              a variable is empty
#
# pipefail is off in tests.  With it, `COMMAND | grep -q WORD` fails whenever grep leaves before COMMAND has written everything.  It would
# also make `refute` accept `ddb status | grep WORD` although WORD is there, since status exits with 1 when it reports a problem.
# assert_no_output does turn it on: a filter that has printed nothing has no reason to leave early.
#
# A function that a test runs may use the test's variables.  So the local variables here have names that no test would choose.

# refute [-N]... COMMAND...: COMMAND ends with status 1, or with one of the statuses N.  This replaces the refute of bats-assert, which
# accepts any failure.  It calls no other function, so that a test can export it.
refute() {
	local refute_wanted='' refute_status=0
	while [[ $1 == -[0-9]* ]]; do
		refute_wanted+=" ${1#-}"
		shift
	done
	"$@" || refute_status=$?
	[[ "${refute_wanted:- 1} " != *" $refute_status "* ]] || return 0
	echo "refute: expected exit status${refute_wanted:- 1}, got $refute_status: $*" >&2
	return 1
}

# Prints why a command with this exit status has not ended by itself.  Fails if it has.  The AWS CLI reports errors with 252 to 255.
abnormal_end() { # STATUS
	case $1 in
	124) echo 'timed out' ;;
	125 | 126) echo 'could not be executed' ;;
	127) echo 'was not found' ;;
	*) (($1 > 128 && $1 <= 128 + 64)) && echo "was killed by signal $(($1 - 128))" ;;
	esac
}

# The run of bats stays available as bats_run.  This file may be read twice.
if ! declare -F bats_run >/dev/null; then
	eval "bats_$(declare -f run)"
fi

# run [! | -N...] [OPTION...] COMMAND...: the run of bats, with two differences.  Several statuses may be given, as in `run -0 -137`.
# If none is given, a command that has not ended by itself fails the test.  That covers `run !`, and an assert_failure or a refute_output
# that follows a plain run.
# shellcheck disable=SC2034,SC2154 # bats sets status and prints BATS_ERROR_SUFFIX
run() {
	local run_wanted='' run_options=()
	while [[ $1 == '!' || $1 == -?* && $1 != -- ]]; do
		if [[ $1 == -[0-9]* ]]; then run_wanted+=" ${1#-}"; else run_options+=("$1"); fi
		shift
	done
	# Any status in place of none keeps bats from warning about an expected 127.
	[[ $run_wanted != ' 127' ]] || run_options+=(-127)
	bats_run "${run_options[@]}" "$@" || return 1
	if [ -n "$run_wanted" ]; then
		[[ "$run_wanted " != *" $status "* ]] || return 0
		BATS_ERROR_SUFFIX=", expected exit code$run_wanted, got $status"
	else
		abnormal_end "$status" >/dev/null || return 0
		BATS_ERROR_SUFFIX=", the command $(abnormal_end "$status") (exit code $status)"
	fi
	return 1
}

# assert_no_output COMMAND...: COMMAND succeeds, and prints nothing but newlines on stdout.  If it is a function, then every command in it
# must succeed, also inside a pipeline.  A pipeline by itself is written as `assert_no_output eval 'A | B'`.  Bash discards the status of
# <(COMMAND), so write such input to a file first.  Under wait_for, `if` or `||`, bash ignores `set -e`, so only the last pipeline of a
# function counts.
assert_no_output() {
	local no_output_result
	# The status is passed as text, because bash ignores `set -e` in a command whose status is tested with || or if.
	no_output_result=$(
		trap - ERR
		set +e
		(
			set -e -o pipefail
			shopt -s inherit_errexit
			"$@"
		)
		echo " $?"
	)
	if [ "${no_output_result##* }" != 0 ]; then
		fail "assert_no_output: exit status ${no_output_result##* }: $*"$'\n'"${no_output_result% *}"
	elif [[ ${no_output_result% *} == *[^$'\n']* ]]; then
		fail "assert_no_output: $* printed:"$'\n'"${no_output_result% *}"
	fi
}

# assert_equal ACTUAL EXPECTED: this replaces the function of bats-assert, which accepts two empty values.  They are what two commands
# print that have both failed.
assert_equal() {
	[ -n "$1$2" ] || fail 'assert_equal: both values are empty; if that is expected, write assert_no_output or assert_empty' || return 1
	[ "$1" = "$2" ] || batslib_print_kv_single_or_multi 8 expected "$2" actual "$1" | batslib_decorate 'values do not equal' | fail
}

assert_empty() { # VALUE
	[ -z "$1" ] || fail "assert_empty: the value is: $1"
}

# search_with grep|find ARG...: runs the command, and fails only if the search could not be done.  It is no error that nothing matches, or
# that a daemon deletes a file while its directory is searched.  It is an error that a file or directory among the ARGs is missing.
# find prints such a file if its test is a negation, as in `! -uid 0`, because the failed stat makes `-uid 0` false.  That line is dropped.
search_with() {
	local found errors line argument gone=() status=0 vanished="^[a-z0-9]+: (‘|')?([^’']+)(’|')?: No such file or directory$"
	found=$(mktemp)
	errors=$("$@" 2>&1 >"$found") || status=$?
	[ -z "$errors" ] || while IFS= read -r line; do
		[[ $line =~ $vanished ]] && gone+=(-e "${BASH_REMATCH[2]}") || status=3
		for argument; do
			[ "$argument" != "${BASH_REMATCH[2]:-}" ] || status=3
		done
	done <<<"$errors"
	if [ ${#gone[@]} -eq 0 ]; then
		cat "$found"
	else
		grep -avxF "${gone[@]}" "$found" || :
	fi
	rm "$found"
	[ "$status" -gt 2 ] || return 0
	echo "search_with: $*: ${errors:-exit status $status}" >&2
	return 2
}

# any_file_has GREP-ARG...: `grep -r` for directories in which daemons work.  Prints the names of the files that match.
any_file_has() {
	local files
	files=$(search_with grep -rla "$@") && grep . <<<"$files"
}

# has_output GREP-OPTION PATTERN COMMAND...: `COMMAND 2>&1 | grep PATTERN` for a condition that a test also refutes.  If no line matches,
# the status is 1 only if COMMAND has worked, which means that it ended with 0 or with 1, ddb's negative answer.  Otherwise it is 2.
has_output() {
	local has_output_text has_output_status=0
	has_output_text=$("${@:3}" 2>&1) || has_output_status=$?
	grep "$1" -e "$2" <<<"$has_output_text" && return 0
	[ $? -eq 1 ] && [ "$has_output_status" -le 1 ] && return 1
	echo "has_output: exit status $has_output_status: ${*:3}: $has_output_text" >&2
	return 2
}

# differs VALUE COMMAND...: COMMAND succeeds, and prints something, but not VALUE.  The status is 2 if it fails or prints nothing.
differs() {
	local differs_output
	differs_output=$("${@:2}") && [ -n "$differs_output" ] || return 2
	[ "$differs_output" != "$1" ]
}

# gojq starts in a tenth of the time of jq 1.6.  But it always sorts the keys of objects.  So jq itself gets the calls with -c and without
# -S, -e or -n: they show a response as it is.  Other filters that depend on the order of keys say `command jq`.
#
# With -e, empty input is an error, because that is what a failed command prints.  gojq does this by itself, except with -s, where it
# would run the filter on [], for which `all(...)` is true.  So the filter then gets a guard.  -s and -e must be among the first options.
jq() {
	local flags='' variables=()
	while [[ ${1:-} == -[a-zA-Z]* ]]; do
		flags+=${1#-}
		shift
	done
	if [[ $flags == *s* && $flags == *e* ]]; then
		while [[ $1 =~ ^--(arg|argjson|slurpfile|rawfile)$ ]]; do
			variables+=("${@:1:3}")
			shift 3
		done
		set -- "${variables[@]}" "if length == 0 then error(\"the input is empty\") else . end | $1" "${@:2}"
	fi
	if [[ $flags == *c* && $flags != *[Sen]* ]]; then
		command jq "-$flags" "$@"
	else
		gojq "-M${flags//S/}" "$@"
	fi
}
