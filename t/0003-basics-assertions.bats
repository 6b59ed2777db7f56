#!/usr/bin/env bats
# The checks of t/bash/assertions.bash fail when they should, and t/isolation finds the weak forms that they replace.

load bash/helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return 1
	echo word >file
}

exits() { # STATUS
	return "$1"
}

# Commands that fail without reporting an error of their own.
is_killed() {
	sh -c 'kill -KILL $$'
}

times_out() {
	timeout 0.01 tail -f /dev/null
}

is_not_executable() {
	./file
}

ACCIDENTS=(is_killed times_out is_not_executable no-such-command)

# The check fails, and says why.  This does not use the functions that are tested.
is_rejected() { # TEXT CHECK...
	local status=0 BATS_ERROR_SUFFIX=
	"${@:2}" >said 2>&1 || { echo "$BATS_ERROR_SUFFIX" >>said; grep -F -- "$1" said || fail "$(<said)"; return; }
	fail "accepted: ${*:2}"
}

@test "refute: only status 1 is a false condition" {
	refute grep other file
	is_rejected 'expected exit status 1, got 0: grep word file' refute grep word file
	is_rejected 'got 2' refute grep word missing
	for accident in "${ACCIDENTS[@]}"; do
		is_rejected "$accident" refute "$accident"
	done
}

@test "refute: other statuses must be named" {
	refute -3 exits 3
	refute -3 -4 exits 4
	is_rejected 'expected exit status 3 4, got 1' refute -3 -4 exits 1
	is_rejected 'got 1' refute -13 exits 1
}

@test "refute: it works when exported" {
	export -f refute
	bash -ec 'refute false'
	is_rejected 'got 2' bash -ec 'refute grep word missing'
}

@test "run: without a status it accepts errors, but no signal, timeout or command that cannot start" {
	run ! exits 2
	run ! exits 254
	run exits 9
	assert_failure 9
	is_rejected 'expected nonzero' run ! true
	is_rejected 'was killed by signal 9' run ! is_killed
	is_rejected 'timed out' run ! times_out
	is_rejected 'could not be executed' run ! is_not_executable
	is_rejected 'was not found' run ! no-such-command
	is_rejected 'was killed by signal 9' run is_killed
	is_rejected 'was killed by signal 9' run --separate-stderr is_killed
}

@test "run: it accepts the statuses that are named, and passes its options on" {
	run -137 is_killed
	run -127 no-such-command
	run -0 -137 true
	is_rejected 'expected exit code 0 137, got 1' run -0 -137 false
	run -3 --separate-stderr -- sh -c 'echo out; echo error >&2; exit 3'
	assert_equal "$output $stderr" 'out error'
}

@test "assert_no_output: the command must succeed and print nothing" {
	assert_no_output true
	assert_no_output echo
	is_rejected word assert_no_output cat file
	is_rejected 'printed' assert_no_output echo ' 0'
	is_rejected 'exit status 1' assert_no_output false
	for accident in "${ACCIDENTS[@]}"; do
		is_rejected 'exit status 1' assert_no_output "$accident"
	done
}

@test "assert_no_output: it sees a failure inside a pipeline, a function or a substitution" {
	fails_early() {
		exits 4
		true
	}
	assert_no_output eval 'true | sort'
	for command in "eval 'exits 4 | sort'" fails_early "eval 'x=\$(fails_early); true'"; do
		is_rejected 'exit status 4' eval "assert_no_output $command"
	done
	refute shopt -qo pipefail
}

@test "assert_equal: two empty values are not accepted, but assert_empty accepts one" {
	assert_equal '*' '*'
	is_rejected 'values do not equal' assert_equal word '*'
	is_rejected 'values do not equal' assert_equal '' word
	is_rejected 'both values are empty' assert_equal "$(false)" "$(false)"
	assert_empty ''
	is_rejected word assert_empty word
}

@test "search_with: no match and a file that vanishes are no errors, but a missing argument is" {
	assert_no_output search_with grep -r other .
	assert_no_output search_with find . -name other
	assert_no_output search_with find . -name file -exec rm {} \; -exec cksum {} +
	is_rejected 'No such file' search_with grep -r word missing
	is_rejected 'No such file' search_with find missing
	is_rejected 'unknown predicate' search_with find . -wrong
	is_rejected 'exit status 137' search_with exits 137
}

@test "search_with: a file that vanishes does not match a negated test of find, but one that stays does" {
	touch stays
	run -0 search_with find . -type f \( -name stays -o -exec rm {} \; \) ! -uid $((EUID + 1)) -print
	assert_output ./stays
}

@test "any_file_has: it tells a match from none, and from a missing directory" {
	run -0 any_file_has word .
	assert_output ./file
	run -1 any_file_has other .
	run -2 any_file_has word missing
}

@test "has_output: no match counts only if the command has worked" {
	run -0 has_output -F word cat file
	run -0 has_output -E '^w.*d$' sh -c 'echo word >&2; exit 4'
	run -1 has_output -F other cat file
	run -1 has_output -F word false
	run -2 has_output -F word exits 4
	run -2 has_output -E '(' cat file
	for accident in "${ACCIDENTS[@]}"; do
		run -2 has_output -F word "$accident"
	done
}

@test "differs: a command that fails or prints nothing has no other value" {
	differs other cat file
	run -1 differs word cat file
	run -2 differs word true
	run -2 differs word sh -c 'echo other; exit 1'
}

@test "jq: with -e, empty input is neither true nor false" {
	jq -se 'all(. > 0)' <<<'1 2'
	jq -es --arg a 1 --argjson b 2 'def sum: add; sum == ($a | tonumber) + $b' <<<'1 2'
	refute jq -se 'all(. > 1)' <<<'1 2'
	run -4 jq -e 'all(. > 0)' /dev/null
	run -5 jq -se 'all(. > 0)' /dev/null
	assert_output --partial 'the input is empty'
	run -5 jq -se --arg a 1 'any(. == $a)' /dev/null
	assert_equal "$(jq -s length /dev/null)" 0
}

@test "need_installed: only an installer that cannot work on this machine skips the test" {
	local path DDB_ROOT=$PWD
	skip() { echo "skipped: $1" && exit 0; }
	mkdir t
	printf '#!/bin/sh\necho "some text"; exit "$1"\n' >t/installer
	chmod +x t/installer
	need_installed path installer 0
	assert_equal "$path" 'some text'
	run -0 need_installed path installer 3
	assert_output 'skipped: some text'
	is_rejected 'exit status 1: some text' need_installed path installer 1
	is_rejected 'exit status 127' need_installed path missing
}

# The lines on stdin become a test.  They contain ~, which is removed, so that t/isolation does not find them in this file.
isolation_of() {
	mkdir -p tests
	{ echo '@test "some" {' && sed 's/~//g; s/^/\t/' && echo '}'; } >>tests/1000-some.bats
	"$DDB_ROOT/t/isolation" tests
}

@test "isolation: each kind of weak check is found" {
	local line advice
	while IFS=% read -r advice line; do
		rm -rf tests
		run -1 isolation_of <<<"${line//\\n/$'\n'}"
		assert_output --regexp "^tests/1000-some.bats:2: .*$advice"
	done <<-'END'
		assert_no_output%assert_~equal "$(ddb tables)" ''
		assert_no_output%assert_~equal "$(ddb tables | sort)" "" # why
		assert_no_output%assert_~equal '' "$(ddb tables)"
		assert_no_output%[ -~z "$(ddb tables)" ]
		assert_no_output%[[ -~z $(ddb tables) ]]
		assert_no_output%[ "$(ddb tables)" =~ '' ]
		assert_no_output%assert_~empty "$(ddb tables)"
		assert_equal%di~ff <(ddb scan a) <(ddb scan b | sort)
		DDB_TEST_BIN%"$DDB_ROOT/~bin/ddb" tables
		the count%assert_~equal "$(ddb tables | wc -l)" 0
		the count%assert_~equal "$(ddb tables | grep -c x)" 0
		run -0%run ddb tables\nassert_output ''
		run -0%run --separate-stderr ddb tables\nrefute_output
		the count%[ "$(ddb tables | wc -l)" -e~q 0 ]
		run -0%run ddb tables\nrefute_output --partial x
		assert_equal%[ "$(ddb scan a)" =~ "$(ddb scan b)" ]
		differs%[[ $(ddb tables) !~= *x* ]]
		differs%[ "$(pid_of ddb-router)" !~= 7 ]
		empty input%ddb node --json | j~q --slurp -e 'all(.up)'
		has_output%ddb tables | re~fute grep x
		has_output%re~fute grep x <(ddb tables)
		has_output%!~ ddb tables | grep -q x || return 1
		the comparison%re~fute [ "$(ddb tables)" = x ]
		write `refute`%run ~! grep x file
		empty input%sh -c "ddb node --json | j~q -se 'all(.up)'"
		empty input%ddb node --json | j~q -e --arg a b -s 'all(.up)'
		the kill%DDB_~FAULT=rescue.step:kill:2 wait_for ddb rescue
		the kill%DDB_~FAULT=rescue.step:kill:2 ddb rescue || :
		need_release%old=$(t/too~ls/earlier --all 72cd8ac3) || skip 'no history'
		need_installed%cli=$("$DDB_ROOT/t/too~ls/packages" awscli awscli=2) || skip "$cli"
		DEATHS_ENV%env -~i PATH="$PATH" ddb tables
	END
}

@test "isolation: a refuted function that ends with grep in a pipeline is found" {
	mkdir tests
	printf '%s() {\n\tddb events | grep "$1"\n}\n' has_event has_other >tests/1000-some.bats
	run -1 isolation_of <<<$'refute has_event x\nhas_other x'
	assert_output 'tests/1000-some.bats: has_event is also false if the command before its grep fails; write `has_output`'
}

@test "isolation: the strict forms are accepted" {
	assert_no_output isolation_of <<-'END'
		assert_no_output ddb tables
		assert_empty "$stderr"
		assert_equal "$(ddb tables)" "\"a\""
		assert_equal "$(grep -c x file)" 0
		run -0 --separate-stderr ddb tables
		assert_output ''
		run --separate-stderr -2 ddb tables
		refute_output
		items | refute -4 ddb load notes
		refute has_output -F x ddb tables
		ddb node --json | jq -se 'all(.up)'
	END
}
