# tour.bash: the tour of README.md: its lines as they stand there, in their order, in one shell.

tour_lines() {
	sed -n '/^## A tour/,/^## /s/^    //p' "$DDB_ROOT/README.md"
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

# The current directory has bin/ddb, and the cluster of DDB_HOME is running.
tour() {
	local line lines out=$BATS_TEST_TMPDIR/out
	unset "${!AWS_@}"
	export AWS_PAGER=
	mapfile -t lines < <(tour_lines)
	[ "${#lines[@]}" -gt 20 ]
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
