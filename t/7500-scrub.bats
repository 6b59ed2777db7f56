#!/usr/bin/env bats
# ddb-scrub: what is planted is found, with the right verdict, and nothing else is.  SOAK=1 flips 1,000 bits, and writes for a minute.
load bash/helpers

plant_row() { # NODE OLD NEW
	"$DDB_ROOT/build/rel/t/tools/plant_row" "$DDB_HOME/node-$1/store" "$2" "$3"
}

again() {
	ddb up -d --port "$DDB_PORT" >/dev/null 2>&1 3>&-
}

# Nodes write what rests in memory when they stop, and apply what is in the log only when they start.
into_runs() {
	ddb down
	again
	wait_for stores_have_all
	ddb down
	again
	wait_for runs_rest
}

runs_rest() {
	[ "$(ddb metrics | grep -c '^ddb_store_merging.* 0$')" -eq 3 ]
}

fill() { # ITEMS
	ddb create items --key id:N
	ddb index items add by-v=v:S
	seq "$1" | sed "s/.*/{\"id\":&,\"v\":\"v&\",\"text\":\"$(printf '%0400d' 0)\"}/" | ddb load items
}

# A node that lagged when it stopped has its items in several runs, so their number in a run varies.
damage_middle_item() { # RUN
	local at
	mapfile -t at < <(grep -abo text "$1" | cut -d: -f1)
	printf X | dd of="$1" bs=1 seek="${at[${#at[@]} / 2]}" conv=notrunc status=none
}

quiet() { # COMMAND...: succeeds without a word
	run "$@"
	assert_success
	assert_output ''
}

findings() { # JQ-FILTER [OPTION]
	ddb-scrub findings --json "${@:2}" | jq -r "$1" | sort
}

# Until $TEMP/busy is gone.
writes() {
	while [ -e "$TEMP/busy" ]; do
		seq 3000 | shuf -n 1000 | sed "s/.*/{\"id\":&,\"v\":\"v$RANDOM\",\"text\":\"$(printf '%0400d' 0)\"}/" | ddb load items
		ddb del items $((RANDOM % 3000))
	done
}

# bats test_tags=long
@test "scrub: a sound cluster has no findings, while writes go on" {
	local seconds=4 end writer
	[ -z "${SOAK:-}" ] || seconds=60
	temp_dir
	cluster_start
	fill 3000
	run -0 ddb-scrub status --level reference
	assert_line --partial 'the scrub has never run at this level; `ddb-scrub run --level reference'
	ddb-archive push items
	touch "$TEMP/busy"
	writes 2>/dev/null 3>&- &
	writer=$!
	quiet ddb-scrub run --level reference --limit-rate 1G
	end=$((SECONDS + seconds))
	while [ "$SECONDS" -lt "$end" ]; do
		quiet ddb-scrub run --level sums --limit-rate 1G
	done
	quiet ddb-scrub run --limit-rate 1G --metrics "$TEMP/metrics"
	rm "$TEMP/busy"
	wait "$writer"
	quiet ddb-scrub findings --all
	run -0 cat "$TEMP/metrics"
	assert_line 'ddb_scrub_last_exit_code 0'
	assert_line 'ddb_scrub_verified_ratio 1'
	assert_line 'ddb_scrub_open_findings 0'
	run -0 ddb-scrub status
	refute_output --partial 'never run'
	run -0 ddb-scrub status --json
	assert_equal "$(jq '.verified_parts == .parts and .parts > 10 and .findings == 0' <<<"$output")" true
}

# bats test_tags=long
@test "scrub: partitions that are split meanwhile have no findings, nor has their archive" {
	cluster_start
	fill 1000
	ddb-archive push items
	for _ in 1 2; do
		ddb split items --no-wait
		quiet ddb-scrub run --level sums --limit-rate 1G
		seq 300 | sed "s/.*/{\"id\":&,\"v\":\"v$RANDOM\"}/" | ddb load items
		ddb split items
		ddb-archive push items
		quiet ddb-scrub run --level reference --limit-rate 1G
	done
	quiet ddb-scrub findings --all
}

# Change one random bit in each of N places, and print file and byte of each.  Small runs have what nodes read all the time.
flip_bits() { # N
	local files sizes=() i n at byte
	mapfile -t files < <(find "$DDB_HOME" -name '*.run' -size +500k)
	for i in "${!files[@]}"; do
		sizes[i]=$(stat -c %s "${files[i]}")
	done
	for ((n = 0; n < $1; n++)); do
		i=$((RANDOM % ${#files[@]}))
		at=$(((RANDOM << 15 | RANDOM) % sizes[i]))
		byte=$(od -An -tu1 -j "$at" -N 1 "${files[i]}")
		printf "\\x$(printf %02x $((byte ^ (1 << RANDOM % 8))))" | dd of="${files[i]}" bs=1 seek="$at" conv=notrunc status=none
		echo "${files[i]} $at"
	done | sort -u
}

# bats test_tags=long
@test "scrub: every flipped bit is found in one pass, and no node stops" {
	local bits=50 lives file at
	expect_faults
	[ -z "${SOAK:-}" ] || bits=1000
	temp_dir
	cluster_start
	fill 6000
	into_runs
	# A node replaces its file as soon as it meets a flipped bit itself, for example when it helps to repair another node.
	# The delay keeps each damaged file in place until the scrub has read it.
	ddb down
	DDB_FAULT=store.publish:delay=5s:1 again
	wait_for runs_rest
	ddb put items '{"id":0}'                         # a new key makes each node read the summaries of its runs, once
	wait_for applied
	lives=$(cat "$DDB_HOME"/log/node-?.log | grep -c 'serves as incarnation')
	SEED=${SEED:-${SOAK:+$RANDOM}}
	SEED=${SEED:-1}
	echo "SEED=$SEED"
	RANDOM=$SEED
	flip_bits "$bits" >"$TEMP/flips"
	run -1 ddb-scrub run --limit-rate 1G
	assert_equal "$(cat "$DDB_HOME"/log/node-?.log | grep -c 'serves as incarnation')" "$lives"
	findings 'select(.file) | "\(.verdict) \(.file) \(.from) \(.to)"' >"$TEMP/found"
	while read -r file at; do
		awk -v file="$file" -v at="$at" '$1 == "media" && $2 == file && $3 <= at && at < $4 { found = 1 } END { exit !found }' "$TEMP/found" ||
			fail "the bit at $at of $file is not found"
	done <"$TEMP/flips"
	# Nothing but the disks is blamed.
	assert_equal "$(findings .verdict | uniq)" media
	quiet ddb-scrub pause
	quiet ddb-scrub run
	quiet ddb-scrub resume
}

# The node has got all its rows from the others.
mended() { # NODE
	! "$DDB_ROOT/build/rel/t/tools/say" "$DDB_HOME" tool "unix:run/node-$1.sock" 'node_status{}' >"$TEMP/state" && return 1
	! grep -qE '^group_state\{.* (role=2 |damage=[12])' "$TEMP/state"
}

# bats test_tags=long
@test "scrub: a node repairs the file that the scrub has found damaged" {
	local file
	expect_faults
	temp_dir
	cluster_start
	fill 3000
	into_runs
	# The name of an attribute is in rows only, not in the index over them.
	file=$(grep -l text "$DDB_HOME"/node-a/store/*.run | head -1)
	damage_middle_item "$file"
	run -1 ddb-scrub run --level sums --limit-rate 1G
	assert_equal "$(findings 'select(.file) | .file')" "$file"
	assert_equal "$(findings 'select(.table) | "\(.verdict) \(.node)"' | sort -u)" 'media a'
	run -0 ddb-scrub explain "$(findings 'select(.file) | .id')"
	assert_output --partial 'The node repairs the file by itself'
	assert_file_not_exist "$file"
	wait_for ddb status -q
	wait_for mended a
	quiet ddb-scrub run --limit-rate 1G
	quiet ddb-scrub findings
}

@test "scrub: a wrong value under right checksums is found, in a replica and in the archive" {
	local id node
	expect_faults
	temp_dir
	cluster_start
	fill 500
	ddb put items '{"id":7001,"v":"GOODVALUE"}'
	ddb put items '{"id":7002,"v":"OTHERGOOD"}'
	into_runs
	# The archive gets its wrong value from the replicas, which have it only while the snapshot is taken.
	ddb down
	for node in a b c; do plant_row "$node" OTHERGOOD OTHER_BAD; done
	again
	ddb-archive push items
	ddb down
	for node in a b c; do plant_row "$node" OTHER_BAD OTHERGOOD; done
	plant_row b GOODVALUE BAD_VALUE
	again
	run -1 ddb-scrub run --level reference --limit-rate 1G
	assert_equal "${#lines[@]}" 2
	assert_equal "$(findings '"\(.verdict) \(.node) \(.key.id)"')" "$(printf '%s\n' 'archive null 7002' 'diverged b 7001')"
	id=$(findings 'select(.verdict == "diverged") | .id')
	assert_equal "$(findings 'select(.id == "'"$id"'") | .values[] | "\(.node) \(.item.v.S)"')" "$(printf '%s\n' 'a GOODVALUE' 'b BAD_VALUE' 'c GOODVALUE')"
	run -0 ddb-scrub explain "$id"
	assert_output --partial 'node b differs from the other replicas'
	assert_output --partial BAD_VALUE
	run -1 ddb-scrub explain 12345678

	# The same damage is the same finding, and new writes mend both.
	run -1 ddb-scrub run --level reference --limit-rate 1G
	assert_equal "$(findings .id | wc -l)" 2
	ddb put items '{"id":7001,"v":"NEW"}'
	ddb put items '{"id":7002,"v":"NEW"}'
	quiet ddb-scrub run --level reference --limit-rate 1G
	quiet ddb-scrub findings
	assert_equal "$(ddb-scrub findings --all | wc -l)" 2
}

# bats test_tags=long
@test "scrub: ddb up has the data verified by itself, and says when something is wrong" {
	local file
	expect_faults
	temp_dir
	cluster_start
	fill 1000
	into_runs
	ddb down
	ddb up -d --port "$DDB_PORT" --scrub 1s >/dev/null 2>&1 3>&-
	# A node that has just started may read the block by itself, and mend it before the scrub comes.
	wait_for eval '[ "$(ddb-scrub status --json | jq .verified_parts)" -ge 1 ]'
	wait_for runs_rest
	file=$(grep -l text "$DDB_HOME"/node-c/store/*.run | head -1)
	damage_middle_item "$file"
	wait_for grep -q 'ddb-scrub findings --home' "$DDB_HOME/log/ddb.log"
	# The scrub finds the block in the file, or while it reads the rows, whichever part is due first.
	# The node repairs the block, so the next run may already have resolved the finding.
	assert_equal "$(findings '"\(.verdict) \(.node)"' --all | uniq)" 'media c'
	run -0 ddb down
	refute pgrep -f "ddb-scrub.*$DDB_HOME"
}

began() {
	ddb-scrub status --json | jq .began_ms
}

# bats test_tags=long
@test "scrub: a run that ends early goes on where it was, also after kill -9" {
	local pid first
	temp_dir
	cluster_start
	fill 3000
	run -3 ddb-scrub run --level sums --max-time 1ms
	ddb-scrub run --level sums --limit-rate 400K 3>&- &
	pid=$!
	wait_for eval '[ "$(ddb-scrub status --json | jq .verified_parts)" -ge 3 ]'
	run -6 ddb-scrub run
	kill -9 "$pid"
	refute -137 wait "$pid"
	first=$(began)
	run -0 ddb-scrub status --json
	assert_equal "$(jq '.verified_parts >= 3 and .ended_ms < .began_ms' <<<"$output")" true
	quiet ddb-scrub run --level sums --limit-rate 1G
	assert_equal "$(began)" "$first"
	assert_equal "$(ddb-scrub status --json | jq '.verified_parts == .parts and .ended_ms >= .began_ms')" true
	# Everything is verified, so within the interval nothing is due.
	quiet ddb-scrub run --level sums --target-interval 7d
	assert_equal "$(began)" "$first"
}

# bats test_tags=long
@test "scrub: a replica that is away is not taken for verified" {
	local pid
	expect_faults
	temp_dir
	cluster_start
	ddb create items --key id:N
	pid=$(pid_of ddb-node c)
	kill -STOP "$pid"
	run -4 ddb-scrub run --level sums
	kill -CONT "$pid"
	assert_output --partial 'cannot be compared now'
	quiet ddb-scrub findings
}

@test "scrub: a finding about the files of a node is resolved when the node has left the cluster" {
	local node
	cluster_start
	mkdir -p "$DDB_HOME/scrub/findings"
	touch "$DDB_HOME/node-a/store/x.run"
	for node in a f; do
		jq -nc --arg node "$node" '{id: "0000000\($node)", verdict: "media", scope: "store/\($node)", first_us: 1, last_us: 1,
			node: $node, file: "x.run", from: 0, to: 65536}' >"$DDB_HOME/scrub/findings/0000000$node.json"
	done
	quiet ddb-scrub run --level sums --limit-rate 1G
	assert_equal "$(findings .node)" a
	assert [ -f "$DDB_HOME/scrub/resolved/0000000f.json" ]
}

catalogue_is_on() { # NODES
	ddb status --json | jq -e --arg nodes "$1" '.cluster.catalogue.replicas | map(.node) | sort | join(" ") == $nodes'
}

@test "scrub: the catalogue is found on the last three of twelve nodes" {
	local node
	cluster_start
	ddb node balance off
	for node in d e f g h i; do ddb node add $node --zone zone-a; done
	for node in d e f g h i; do ddb node drain $node; done
	for node in a b c; do ddb node add "last-$node" --zone zone-$node; done
	for node in a b c; do ddb node drain $node; done
	wait_for catalogue_is_on 'last-a last-b last-c'
	assert_equal "$(grep '^node ' "$DDB_HOME/cluster" | sed -n '10,$p' | cut -d ' ' -f 3 | xargs)" 'last-a last-b last-c'
	quiet ddb-scrub run --level sums --limit-rate 1G
}
