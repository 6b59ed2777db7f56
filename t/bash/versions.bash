# versions.bash: for tests with the programs of two versions.  A cluster that runs from $TEMP/bin can have its programs replaced there.

# OLD is then the directory with all programs of commit 97854d98, whose format level is 8, and NEW that with today's.
need_release() { # [another COMMIT]
	export OLD NEW=$DDB_TEST_BIN
	need_installed OLD tools/earlier --all "${1:-97854d98}"
}

# Earlier versions started their clusters at a low level, which rises when a feature needs that.  These two functions make such clusters
# with today's programs.  This one writes the cluster file that such a version left in $TEMP/home when its first start did not finish.
old_cluster_file() { # NODE...
	local node n=0
	temp_dir
	mkdir -p "$TEMP/home"
	{
		printf '%s\n' 'format 1' 'cluster 5e0c4d1b8a0f4f0c9a51e2a7d3f1b604' 'region us-east-1'
		for node; do
			n=$((n + 1))
			echo "node $n $node zone zone-$node addr unix:run/node-$node.sock incarnation $n"
		done
		printf '%s unix:run/%s.sock\n' {memds,autoadmin,router}{,}
	} >"$TEMP/home/cluster"
}

# As `enrol HOST init` of bash/homes, at level 7.  A first start that fails leaves such a home, apart from the file keep-level.
old_init() { # HOST ARG...
	run -2 enrol "$1" init --format-level 7 --credentials "$TEMP/missing" "${@:2}"
	rm "$TEMP/$1/keep-level" || return
	enrol "$1" init "${@:2}"
}

with() { # DIR COMMAND...
	PATH=$1:$PATH "${@:2}"
}

# Call this before a shutdown.  The agent of a released version waits for its jobs without a limit, so it exits with 3 if one of them is
# slow.  Today's agent kills such a job, and is not excused.
excuse_released_agents() {
	local pid
	for pid in $(pgrep -f "ddb-archive agent --home $TEMP/"); do
		cmp -s "/proc/$pid/exe" "$DDB_TEST_BIN/ddb-archive" || [ $? -ne 1 ] || expect_death "archive exit 3 of pid $pid"
	done
}

install_all() { # DIR
	temp_dir
	mkdir "$TEMP/bin"
	cp "$1"/ddb* "$TEMP/bin"
}

install_from() { # DIR PROGRAM...
	local dir=$1 p
	for p in "${@:2}"; do
		cp "$dir/$p" "$TEMP/bin/$p.new"
		mv "$TEMP/bin/$p.new" "$TEMP/bin/$p"
	done
}

# The supervisor starts it again, as the program that is there now.
restart() { # PROGRAM [NODE]
	local before
	before=$(pid_of "$@")
	kill -TERM "$before"
	wait_for differs "$before" pid_of "$@"
}

# replace DIR PROGRAM [NODE]: a node only when the others can do without it.
replace() {
	install_from "$1" "$2"
	[ -z "${3:-}" ] || wait_for "$DDB_TEST_BIN/ddb" node safe "$3"
	restart "$2" ${3:+"$3"}
}

level() { # JQ-FILTER
	"$DDB_TEST_BIN/ddb" upgrade check --json | jq -e "$1" >/dev/null
}
