#!/usr/bin/env bats
# The space of a dropped table comes back within a minute, on nodes that have nothing else to do.
load bash/helpers

stream_goes_while_filling() {
	fallocate -l $(($(df -B1 --output=avail "$DDB_HOME" | tail -1) - (30 << 20))) "$(mktemp "$DDB_HOME/filler.XXXXXX")" || :
	ddb events | grep -q 'the streams of deleted tables are removed early: table doomed'
}

# In a mount namespace of its own.  Two tables are written in turns, so that they share all runs.
fill_and_drop() { # [stream]
	local round=0 full
	mount -t tmpfs -o size=400m none "$TEMP/small"
	mkdir "$DDB_HOME" "$TEMP/log"
	ln -s "$TEMP/log" "$DDB_HOME/log"                # which would be full as well
	ddb up -d --port 0 --no-throttle 3>&-
	trap 'ddb down' EXIT                             # teardown does not see this home
	ddb create kept --key id
	ddb create doomed --key id
	[ -z "${1:-}" ] || ddb tail doomed --enable --once
	while items "$round" 5 | ddb load kept --timeout 5s && items "$round" 100 | ddb load doomed --timeout 5s; do
		round=$((round + 1))
		[ $round -lt 100 ]
	done
	grep -q 'the disk is full' "$TEMP"/log/node-?.log
	wait_for settled
	ddb scan kept --consistent | sort >"$TEMP/before"
	full=$(used_mb)
	SECONDS=0
	ddb drop doomed --yes
	if [ -n "${1:-}" ]; then                         # others take the space that the items leave
		wait_for -t 60 stream_goes_while_filling
		rm -f "$DDB_HOME"/filler.*
		wait_for eval "ddb status 2>&1 | grep 'latest loss .*removed early: table doomed'"
	fi
	wait_for -t 60 has_shrunk || du -m "$DDB_HOME"/node-?/*
	echo "$full MB were used, and $(used_mb) MB after $SECONDS s; kept has $(($(wc -c <"$TEMP/before") >> 20)) MB on each of 3 nodes"
	has_shrunk
	ddb down
	ddb up -d --port 0 3>&-
	ddb scan kept --consistent | sort | cmp - "$TEMP/before"
	wait_for ddb put kept '{"id":"after"}' --timeout 2s
}

items() { # ROUND COUNT: of 20 KB each
	seq "$2" | sed "s/.*/{\"id\":\"$1-&\",\"v\":\"$(printf '%020000d' 0)\"}/"
}

settled() {
	ddb status --json | jq -e 'all(.cluster.tables[].partitions[].replicas; map(.committed, .applied) | unique | length == 1)'
}

used_mb() {
	df -m --output=used "$DDB_HOME" | tail -1 | tr -d ' '
}

# What a node always has: two segments of 16 MB, and its reserve.  Beside them only the table that stays, and a quarter more.
has_shrunk() {
	[ "$(used_mb)" -le $((3 * (32 + 13 + 1) + 3 * 5 * $(wc -c <"$TEMP/before") / 4 / 1048576 + 2)) ]
}

on_a_small_disk() { # [stream]
	need_root
	unshare -m true 2>/dev/null || skip "needs to mount"
	temp_dir
	mkdir "$TEMP/small"
	export DDB_HOME=$TEMP/small/home TEMP WAIT_SECONDS
	export -f fill_and_drop stream_goes_while_filling items settled used_mb has_shrunk wait_for
	run unshare -m bash -ec "fill_and_drop ${1:-}"
	assert_success
	echo "# $(grep 'MB were used' <<<"$output")" >&3
	run -1 grep -h 'ended with code\|killed by signal' "$TEMP/log/ddb.log"
}

# bats test_tags=long
@test "space: a disk that a table has filled gets its space back when the table is dropped" {
	on_a_small_disk
}

# bats test_tags=long
@test "space: if the disk stays full, the stream of the dropped table goes, too" {
	on_a_small_disk stream
}
