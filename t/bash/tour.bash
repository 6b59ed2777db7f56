# tour.bash: the commands of ddb-tour(7), as they stand there, in their order, in one shell.

page_lines() { # SECTION
	page_examples ddb-tour.7.md "$1" | sed -n 's/^\$ //p'
}

# What the line has printed, for a line that runs until the user ends it.  A write gives it something to print.
has_printed() {
	ddb put music '{"artist":"Bach","song":"Air","year":1731,"played":'$RANDOM'}' && [ -s "$out" ]
}

play() { # LINE
	local pid
	if [[ $1 != *'ends it' ]]; then
		eval "$1" >"$out" </dev/null
		return
	fi
	eval "exec $1" >"$out" </dev/null 3>&- &
	pid=$!
	wait_for has_printed
	kill "$pid"
	wait "$pid" || :
}

# The cluster of DDB_HOME is running.
tour() {
	local line lines out=$BATS_TEST_TMPDIR/out
	unset "${!AWS_@}"
	export AWS_PAGER=
	mapfile -t lines < <(page_lines 'A table and its cluster')
	[ "${#lines[@]}" -gt 10 ]
	for line in "${lines[@]}"; do
		[ -z "${QUICK:-}" ] || line=${line/--duration 10s/--duration 200ms --items 100}
		echo "\$ $line"
		: >"$out"
		play "$line"
		case $line in
		*' get '* | *' query '* | *' sql '* | 'aws '* | *' tail '*) grep -q '"Air"' "$out" ;;
		*' restore '*) [ "$(ddb scan music3 --count)" = 1 ] ;;
		*' import '*) [ "$(ddb scan music4 --count)" = 1 ] ;;
		*' dump '*) [ "$(ddb scan music2 --count)" = 1 ] ;;
		*' split '*) ddb status --json | jq -e '.cluster.tables[] | select(.name == "music") | .partitions | length == 5' ;;
		esac
	done
	run -4 ddb tables --home "$DDB_HOME"
}
