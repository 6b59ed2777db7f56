# hooks.bash: every bats test is watched for unplanned deaths (README).  helpers.bash loads this file.
#
# bats calls the three functions below, so a file of tests cannot leave the search out.  A file still writes `teardown() {`,
# `setup_file() {` and `teardown_file() {` as usual.  The aliases at the end rename its functions, and these call them.

# shellcheck source=t/deaths/watch.bash
. "${BASH_SOURCE[0]%/*}/watch.bash"

function setup_file {
	deaths_begin
	own_setup_file
}

# The first search comes before the cluster is removed, so that its logs are shown as for any failed test.
function teardown {
	local status=0
	BATS_DEBUG_EXCLUDE_PATHS+=("${BASH_SOURCE[0]%/*}") # bats then reports a failure at its line in own_teardown
	no_deaths || status=1
	# shellcheck disable=SC2034  # own_teardown reads it
	[ $status -eq 0 ] || local BATS_TEST_COMPLETED=
	own_teardown || status=1
	no_deaths || status=1
	echo next >>"$TEST_DEATHS/journal"
	return $status
}

function teardown_file {
	local status=0
	own_teardown_file || status=1
	no_deaths || status=1
	deaths_end
	return $status
}

own_setup_file() {
	:
}

own_teardown_file() {
	:
}

shopt -s expand_aliases
alias setup_file=own_setup_file teardown=own_teardown teardown_file=own_teardown_file
