# tracing.bash: bats notes the call stack before every command, so that it can name the line of a failure.  That is half of the time
# that bash needs for a test.  This file limits it to the functions that are defined after it: those of bats, of its libraries and of
# helpers.bash are left out.  A failure in one of these is reported at the line that called it.  `bats --trace` traces everything.

# Runs whenever a file has been read, until that was the file of the test.
trace_new_functions() {
	local all
	declare -F "$BATS_TEST_NAME" >/dev/null || return 0
	all=$(compgen -A function)
	# shellcheck disable=SC2086
	declare -ft $all && declare -f +t $UNTRACED
	# A function is traced only if its caller is.  These lead to the test, to setup and to teardown, or end the tracing.
	declare -ft bats_{perform_test,test_begin,teardown_trap,error_trap,check_status_from_trap} setup teardown own_teardown 2>/dev/null || :
	set +T
	trap - RETURN
}

if [ -n "${BATS_TEST_NAME:-}" ] && [ "${BATS_TRACE_LEVEL:-0}" = 0 ]; then
	UNTRACED=$(compgen -A function)
	trap trace_new_functions RETURN
fi
