# examples.bash: runs the examples of a page as a reader would type them, in one shell.  t/HACKING, "The manual", has the rules.

# A page starts its clusters at the default port and in the default home.  Tests run side by side, so these get a port of their own.
with_own_port() { # COMMAND
	if [[ $1 =~ ddb\ (up|local)( |$) && $1 != *-port\ * ]]; then
		echo "${1/"${BASH_REMATCH[0]}"/ddb ${BASH_REMATCH[1]} --port $(held_port) }"
	else
		echo "$1"
	fi
}

# The output is what a page shows, in which "..." stands for any text.  Blanks at the ends of lines do not count.
assert_shown() { # SHOWN OUTPUT
	local pattern
	pattern=$(sed 's/ *$//; s/[][\\*?()|@!+]/\\&/g; s/\.\.\./*/g' <<<"$1")
	pattern=${pattern//$'\n*\n'/$'\n*'}
	pattern=${pattern/%$'\n*'/*}
	pattern=${pattern/#$'*\n'/*}
	# shellcheck disable=SC2053 # it is a pattern
	[[ $(sed 's/ *$//' <<<"$2") == $pattern ]] || fail "the page shows:"$'\n'"$1"$'\n'"but the output is:"$'\n'"$2"
}

# The command runs in the test's shell, so that its variables and its directory stay.
example() { # EXIT-CODE COMMAND SHOWN
	local example_status=0 example_out=$BATS_TEST_TMPDIR/out example_err=$BATS_TEST_TMPDIR/err
	echo "\$ $2"
	set -o pipefail
	eval "$(with_own_port "$2")" >"$example_out" 2>"$example_err" </dev/null 3>&- || example_status=$?
	set +o pipefail
	cat "$example_err"
	assert_equal "exit code $example_status" "exit code $1" || return
	[ "$1" -ne 0 ] || : >"$example_err"
	[ -z "$3" ] || assert_shown "$3" "$(cat "$example_err" "$example_out")"
}

# The page has a running cluster, unless it starts one itself.
run_examples() { # PAGE, from the top of the project
	local script=$BATS_TEST_TMPDIR/script
	"$DDB_ROOT/t/examples" script "$DDB_ROOT/$1" >"$script"
	temp_dir
	mkdir "$TEMP/work"
	cd "$TEMP/work" || return
	export HOME=$TEMP DDB_HOME=$TEMP/.ddb
	unset "${!XDG_@}"
	grep -qE "^example [0-9]+ '(bin/)?ddb (up|local)[ ']|^[^']*\<(cluster|regions)_start\>" "$script" || DDB_HOME_WANTED=$DDB_HOME cluster_start
	# shellcheck source=/dev/null
	. "$script"
}
