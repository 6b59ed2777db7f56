# watch.bash: watches for unplanned deaths (README).  A harness calls deaths_begin before it starts anything, and
# deaths_verdict at its end.

DEATHS_SOURCE=$(cd "${BASH_SOURCE[0]%/*}" && pwd)

# Watches the programs that this shell starts from now on.  The library is copied to where other users can read it, too.
deaths_begin() {
	local library=$DEATHS_SOURCE/../../build/rel/t/tools/deaths.so reports
	[ -f "$library" ] || { echo "there is no $library; \`make tools\` builds it" >&2 && return 1; }
	TEST_DEATHS=$(mktemp -d "${DDB_TEST_TMP:-/var/tmp}/ddb-deaths.XXXXXX") && cp "$library" "$TEST_DEATHS" || return 1
	stat -L -c 'namespace %i' /proc/self/ns/pid >"$TEST_DEATHS/journal" || return 1
	chmod 1777 "$TEST_DEATHS" && chmod 755 "$TEST_DEATHS/deaths.so" && chmod 666 "$TEST_DEATHS/journal" || return 1
	DEATHS_OWNED=$TEST_DEATHS # not exported, so that no other shell ends this watch
	reports=log_exe_name=1:log_path=$TEST_DEATHS/report
	# Up to gcc 13, ASan guesses the size of a loaded library's thread-local storage from its address.  At 16 bytes into a page
	# the guess is wrong, and the search for leaks crashes.  That search finds the storage without the guess, too.
	ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}$reports:verify_asan_link_order=0:leak_check_at_exit=0:intercept_tls_get_addr=0
	export TEST_DEATHS ASAN_OPTIONS LD_PRELOAD=$TEST_DEATHS/deaths.so UBSAN_OPTIONS=$reports:print_stacktrace=1 TSAN_OPTIONS=$reports
	deaths_set_env
}

# Sets the array DEATHS_ENV to the variables of the watch.  `env -i "${DEATHS_ENV[@]}" COMMAND` keeps COMMAND watched.
deaths_set_env() {
	local name
	DEATHS_ENV=()
	for name in TEST_DEATHS LD_PRELOAD {A,UB,T}SAN_OPTIONS; do
		DEATHS_ENV+=("$name=${!name:-}")
	done
}

deaths_end() {
	[ -n "${DEATHS_OWNED:-}" ] || return 0
	unset LD_PRELOAD TEST_DEATHS
	rm -rf "$DEATHS_OWNED"
}

# The search for leaks runs in a helper process.  If a daemon is killed during the search, that helper only says that the daemon's threads
# are gone.  This is not a finding.  The journal decides whether the death itself was planned.
has_finding() { # REPORT
	[ ! -s "$1" ] || grep -qvE '==Unable to get registers from thread [0-9]+\.$' "$1"
}

# Prints the unplanned deaths and the reports of sanitizers since the last call, and fails if there are any.
no_deaths() {
	local status=0 report
	awk -f "$DEATHS_SOURCE/judge.awk" "$TEST_DEATHS/journal" || status=1
	for report in "$TEST_DEATHS"/report.*ddb*; do
		[ -f "$report" ] || continue
		if has_finding "$report"; then
			echo "report of a sanitizer: ${report##*/report.}"
			head -n 80 "$report"
			status=1
		fi
		rm "$report"
	done
	return $status
}

# For clusters in containers, which the library does not reach: takes in the deaths that a supervisor or systemd has logged on standard
# input.  It leaves out exit code 0, because the log does not say who has asked a daemon to stop.
deaths_in_log() {
	sed -nE -e 's/(.* )?([a-z][^ ]*) \(pid [0-9]+\) was killed by signal ([0-9]+).*/logged \2 signal \3/p' \
		-e 's/(.* )?([a-z][^ ]*) \(pid [0-9]+\) ended with code ([1-9][0-9]*).*/logged \2 exit \3/p' \
		-e 's/^(ddb[^ ]*): Main process exited, code=(killed|dumped), status=([0-9]+).*/logged \1 signal \3/p' \
		-e 's/^(ddb[^ ]*): Main process exited, code=exited, status=([1-9][0-9]*).*/logged \1 exit \2/p' >>"$TEST_DEATHS/journal"
}

# For a harness that prints "ok" and "not ok" itself.  Calls deaths_end.
deaths_verdict() { # HARNESS
	local found status=0
	found=$(no_deaths) || status=1
	deaths_end
	[ -z "$found" ] || echo "# ${found//$'\n'/$'\n'# }"
	[ $status -eq 0 ] || printf 'not '
	echo "ok $1: no process died unplanned"
	return $status
}

# expect_death PATTERN...: this test causes deaths that match one of these extended regular expressions, such as
# 'node-b exit 9' or 'router SIGKILL'.  The message about an unplanned death begins with the text to match.
expect_death() {
	printf 'expect %s\n' "$@" >>"$TEST_DEATHS/journal"
}

# As the builtin, and declares what the signal causes.  A signal of a crash, such as SIGSEGV, needs expect_death as well.
kill() {
	local signal=TERM word
	local -a targets=("$@")
	case ${1:-} in
	-s) signal=$2 targets=("${@:3}") ;;
	-0 | -l) targets=() ;;
	--) ;;
	-*) signal=${1#-} targets=("${@:2}") ;;
	esac
	for word in "${targets[@]}"; do
		[[ ! $word =~ ^-?[0-9]+$ || ! -d ${TEST_DEATHS:-} ]] || echo "sent $word $signal" >>"$TEST_DEATHS/journal"
	done
	builtin kill "$@"
}

pkill() { # -SIGNAL PGREP-ARGUMENT...
	local pids
	[[ $1 =~ ^-([0-9]+|[A-Z]{3}.*)$ ]] || { echo "pkill: the first argument must be a signal, such as -TERM" >&2 && return 2; }
	pids=$(pgrep "${@:2}") || return
	# shellcheck disable=SC2086
	kill "$1" $pids 2>/dev/null || :         # some may have ended meanwhile
}

deaths_set_env                                   # a bats test inherits the watch of its file
export -f kill expect_death                      # for tests that run a function under `unshare bash`
