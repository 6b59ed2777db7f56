#!/usr/bin/env bats
# ddb rescue accepts the loss of what damage has taken from the last copy, and of no more.
load bash/helpers
load bash/damage

setup() {
	expect_faults
	temp_dir
	cd "$TEMP" || return
}

up() {
	ddb up -d --port "$DDB_PORT" --no-throttle 3>&-
}

items() { # [OPTION...]
	ddb scan items "$@" | jq -Sc . | sort
}

has_items() { # FILE [OPTION...]
	items "${@:2}" | cmp - "$1"
}

logs_are_trimmed() {
	! compgen -G "$DDB_HOME/node-*/wal/000000000001.seg" >/dev/null
}

has_applied() {
	ddb metrics | awk '/^ddb_node_unapplied_entries/ { n++; sum += $NF } END { exit n == 0 || sum > 0 }'
}

# Three items have one partition key.  Their rows hardly compress.
put_round() { # ROUND
	head -c 450000 /dev/urandom | base64 -w 1000 |
		awk -v r="$1" '{ printf "{\"id\":%d,\"n\":%d,\"year\":\"y%d\",\"town\":\"t%d\",\"pad\":\"R%dN%d-%s\"}\n", NR / 3, NR, r, NR, r, NR, $0 }' |
		ddb load items
}

fill() { # [OPTION...]
	little_log
	daemon_options ddb-autoadmin --one-partition
	cluster_start "$@"
	ddb create items --key id:N --sort n:N --local by-year=year --global by-town=town
	put_round 0
	ddb split items
	ddb tail items --enable --once
}

trim_and_stop() {
	for round in {1..4}; do
		put_round "$round"
	done
	wait_for logs_are_trimmed
	items --consistent >before
	wait_for has_applied
	ddb down
}

# In the table, its indexes and its stream.
hurt() { # NODE ITEM
	grep -q "R4N$2-" "$DDB_HOME/node-$1"/store/*.run
	sed -i "s/R4N$2-/R4X$2-/g" "$DDB_HOME/node-$1"/store/*.run
}

has_change() { # TEXT
	ddb tail items --state position --once --quiet | grep -c "$1"
}

# Leaves the items in `after`.  None is outdated, the report counts them, and the indexes have the same.
works_with_what_is_left() {
	up
	wait_for ddb put items '{"id":-1,"n":0}'
	ddb del items -- -1 0
	items --consistent >after
	assert_no_output comm -13 before after
	assert_equal "$(wc -l <after)" "$(jq '.tables[0].items' report)"
	has_items after --index by-year --consistent
	wait_for has_items after --index by-town
	ddb tail items --state position --once --quiet
	put_round 5
	wait_for has_change R5N300-
	items --consistent >again
	has_items again --index by-year --consistent
	wait_for ddb-scrub run --limit-rate 1G
}

only_a_range_is_lost() {
	run -3 ddb rescue --yes
	assert_line --partial 'LOST key ranges'
	ddb rescue --yes --accept-loss --json >report
	jq -e '.lost[0].table == "items" and (.tables[0].whole | not)' report
	works_with_what_is_left
	refute grep -q R4N300- after
	assert [ "$(wc -l <after)" -gt 570 ]
}

# bats test_tags=long
@test "rescue: the only replica loses a damaged range, which a scan has met, and keeps the rest" {
	fill --replicas 1
	trim_and_stop
	hurt a 300
	up
	run ddb dump items
	assert_failure
	assert_output --partial 'ddb rescue'
	refute_output --partial quorum
	ddb down
	run -9 --separate-stderr ddb-node --rows "$DDB_HOME/node-a"
	assert_regex "$stderr" 'rows are missing from [0-9]+ damaged key range'
	only_a_range_is_lost
}

# bats test_tags=long
@test "rescue: three replicas lose only the range that none of them has" {
	fill
	trim_and_stop
	hurt a 100
	hurt b 100
	hurt a 200
	hurt c 200
	run -1 ddb rescue --dry-run
	for node in a b c; do
		hurt "$node" 300
	done
	only_a_range_is_lost
	assert_equal "$(grep -cE 'R4N(100|200)-' after)" 2
}

# bats test_tags=long
@test "scrub: a run in which nothing is due fails if it finds the damage again" {
	fill --replicas 1
	trim_and_stop
	hurt a 300
	up
	run -1 ddb-scrub run --limit-rate 1G
	run -1 ddb-scrub run --limit-rate 1G --target-interval 1000h
}

hurt_definitions() {
	local file at
	for file in "$DDB_HOME"/node-a/store/*.run; do
		for at in $(LC_ALL=C grep -aboP '\x06\x00\x00\x00[\x02-\x09]\x00i' "$file" | cut -d : -f 1); do
			flip_bit "$file" "$at"
		done
	done
}

# bats test_tags=long
@test "rescue: partitions whose system rows are lost learn their indexes and their stream again" {
	fill --replicas 1
	trim_and_stop
	hurt_definitions
	ddb rescue --yes --accept-loss --json >report
	works_with_what_is_left
	assert [ "$(wc -l <after)" -gt 540 ]
	assert_equal "$(ddb tail items --from start --once | wc -l)" $((5 * 600 + 2))
}

# bats test_tags=long
@test "rescue: an open transaction changes the local index of a partition that has lost its definition" {
	fill --replicas 1
	trim_and_stop
	little_log --lock 10m
	DDB_FAULT=tx.committed:EIO:1 up
	post_once TransactWriteItems "$(jq -nc '{ TransactItems: [range(1; 21) | { Put: { TableName: "items",
		Item: { id: { N: "\(.)" }, n: { N: "\(3 * .)" }, year: { S: "moved" } } } }] }')" | grep InternalServerError
	ddb down
	hurt_definitions
	ddb rescue --yes --accept-loss
	up
	wait_for active items
	items --consistent >after
	grep -q moved after
	has_items after --index by-year --consistent
}

fills_log_beyond() { # SEGMENT
	[ -n "$1" ] && put_round 1 && [ ! -e "$1" ]
}

# Node b has only round 0, knows no stream, and cannot catch up from a log.  Node a is damaged, and node c is lost.
rescue_with_lagging_replica() { # OPTION OF THE TABLE...
	little_log
	daemon_options ddb-autoadmin --one-partition
	cluster_start
	ddb create items --key id:N --sort n:N --global by-town=town "$@"
	put_round 0
	wait_for stores_have_all
	ddb down
	cp -a "$DDB_HOME/node-b" older
	up
	ddb tail items --enable --once
	put_round 1
	wait_for fills_log_beyond "$(grep -l R1N "$DDB_HOME"/node-a/wal/*.seg | tail -n 1)"
	trim_and_stop
	up
	wait_for ddb put items '{"id":100,"n":300,"year":"y5","town":"t300","pad":"R5N300-"}'
	wait_for stores_have_all
	ddb down
	rm -r "$DDB_HOME"/node-{b,c}
	mv older "$DDB_HOME/node-b"
	hurt_definitions
	hurt a 300
	sed -i -E 's/(R[0-4])N301-/\1X301-/g' "$DDB_HOME"/node-a/store/*.run # so only node b has a version of this item
	run -3 ddb rescue --yes
	assert_line --partial 'only writes after'
	ddb rescue --yes --accept-loss --json >report
	jq -e '(.lost | length > 0 and all(.until)) and (.tables[0] | .items == 600 and (.whole | not))' report
	ddb-node --rows "$DDB_HOME/node-a" | grep -a '"items"' | jq -r '.item.definition.B // empty' | base64 -d |
		grep -aP 'TableStatus.{1,5}CREATING'
	up
	wait_for active items
	items --consistent >after
	wait_for has_items after --index by-town
	ddb tail items --state position --once --quiet
	ddb put items '{"id":-1,"n":0,"pad":"afterwards"}'
	wait_for has_change afterwards
}

# bats test_tags=long
@test "rescue: rows from a replica that lags are a loss, and replace no newer ones" {
	rescue_with_lagging_replica
	grep -q R0N301- after
	grep -q R5N300- after
}

# bats test_tags=long
@test "rescue: rows from a replica that lags fit their local index" {
	rescue_with_lagging_replica --local by-year=year
	has_items after --index by-year --consistent
}

is_only_on() { # NODE TABLE
	ddb status --json | jq -e --arg n "$1" --arg t "$2" '[.cluster.tables[] | select(.name == $t) | .partitions[].replicas[].node] == [$n]'
}

status_says() { # PATTERN
	{ ddb status 2>&1 || true; } | grep "$1"
}

# bats test_tags=long
@test "rescue: a drain also moves a partition that has lost items, and the new node can be rescued" {
	fill --replicas 1
	ddb create sound --key id
	trim_and_stop
	hurt a 300
	up
	ddb node add b --zone zone-a 3>&-
	timeout "$WAIT_SECONDS" ddb node drain a
	is_only_on b sound
	ddb node remove a
	wait_for status_says 'index by-town of table items are damaged.*delete the index'
	ddb down
	only_a_range_is_lost
}

store_alone_is_rescued() { # NAME
	run -3 ddb rescue --yes
	assert_line --partial 'LOST logs'
	ddb rescue --yes --accept-loss --json >report
	assert_equal "$(jq -r '.lost_logs[].file, .lost[]' report)" "$1"
	works_with_what_is_left
	cmp before after
	wait_for ddb status -q
}

@test "rescue: a lone node that has lost its log goes on from its store" {
	fill --replicas 1
	items --consistent >before
	wait_for has_applied
	ddb down
	rm -r "$DDB_HOME/node-a/wal"
	store_alone_is_rescued store
}

# bats test_tags=long
@test "rescue: so it does from a store within a mount, if its written segment was deleted" {
	expect_death 'node-a exit 9'
	fill --replicas 1
	items --consistent >before
	wait_for has_applied
	wait_for compgen -G "$DDB_HOME/node-a/wal/*02.seg"
	ddb down
	mv "$DDB_HOME/node-a/store" disk
	ln -s "$TEMP/disk" "$DDB_HOME/node-a/store"
	rm "$DDB_HOME"/node-a/wal/*01.*
	run -4 ddb up -d --port 0 --wait 3s
	ddb down || true
	store_alone_is_rescued store/lost-1-store
}

# bats test_tags=long
@test "rescue: so it does after it has set an encrypted store aside" {
	ddb encrypt new-key key
	fill --replicas 1 --encryption-key "$TEMP/key"
	trim_and_stop
	rm "$DDB_HOME"/node-a/wal/*.seg
	run -4 ddb up -d --port 0 --wait 3s
	ddb down || true
	store_alone_is_rescued lost-0-store
}
