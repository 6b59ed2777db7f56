# tour.bash: the tours of README.md and ddb-tour(7): their lines as they stand there, in their order, in one shell.

readme_lines() {
	sed -n '/^## A tour/,/^## /s/^    //p' "$DDB_ROOT/README.md"
}

# A comment before a command goes behind it.
page_lines() { # SECTION
	awk -v s=".Ss $1" '/^\.S[sh]/ { here = $0 == s } /^\.Ed/ { on = 0 }
		on && /^#/ { comment = " " $0; next } on { print $0 comment; comment = "" }
		here && /^\.Bd/ { on = 1 }' "$DDB_ROOT/man/ddb-tour.7"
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
tour() { # [COMMAND that prints the lines]
	local line lines out=$BATS_TEST_TMPDIR/out
	unset "${!AWS_@}"
	export AWS_PAGER=
	[ $# -gt 0 ] || set -- page_lines 'A table and its cluster'
	mapfile -t lines < <("$@")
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
