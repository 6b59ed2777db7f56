#!/usr/bin/env bats
# An encrypted cluster meets wrong keys, copies of its home, a full disk and damage.  t/kill has kills during rotations.
load bash/helpers
load bash/full_disk
load bash/witness

setup() {
	expect_faults
	witness_begin
}

items() { # FIRST LAST: every fiftieth is large
	seq "$1" "$2" | awk -v seed="$1" 'BEGIN { srand(seed) } {
		printf "{\"id\":%d,\"v\":\"", $1
		for (n = $1 % 50 ? 120 : 4000; n > 0; n--) printf "%08x", rand() * 2 ^ 31
		print "\"}"
	}'
}

add_items() { # FIRST LAST
	items "$1" "$2" | tee -a "$TEMP/items" | ddb load items
}

has_all_items() { # [OPTION...]
	ddb scan items "$@" | jq -cS . | sort | cmp - <(sort "$TEMP/items")
}

start_with_items() { # COUNT [OPTION...]
	cluster_start --encryption-key "$KEYS" "${@:2}"
	ddb create items --key id:N
	add_items 1 "$1"
}

kill_everything() {
	local supervisor pid pids
	supervisor=$(<"$DDB_HOME/ddb.pid")
	kill -STOP "$supervisor"
	mapfile -t pids < <(pgrep -P "$supervisor")
	kill -KILL "${pids[@]}" "$supervisor"
	for pid in "${pids[@]}" "$supervisor"; do
		wait_for is_dead "$pid"
	done
}

drop_old_key() {
	ddb encrypt drop-key --yes "$(ddb encrypt status --json | jq -r '.keys[] | select(.state == "unused") | .key')"
	[ "$(wc -l <"$KEYS")" -eq 1 ]
}

# --- wrong keys

# A start may say in the log why it has failed.
fingerprint() (
	cd "$DDB_HOME" || exit
	find . -path ./log -prune -o -printf '%p %y %m\n' -type f -exec cksum {} + | sort
)

starts_are_refused() { # NODE MESSAGE
	fingerprint >"$TEMP/before"
	run -2 ddb up -d --port "$DDB_PORT" 3>&-
	assert_output --partial "$2"
	run -2 timeout "$WAIT_SECONDS" ddb-node --home "$DDB_HOME" --node "$1"
	assert_output --partial "$2"
	fingerprint | diff "$TEMP/before" -
}

@test "wrong keys: a killed cluster does not start with a wrong key file or with none, changes no byte, and loses nothing" {
	start_with_items 100 --replicas 1
	kill_everything
	mv "$KEYS" "$KEYS.right"
	starts_are_refused a "$KEYS"
	ddb encrypt new-key - | install -m 600 /dev/stdin "$KEYS"
	starts_are_refused a "$KEYS"
	mv "$KEYS.right" "$KEYS"
	up_again
	has_all_items
}

# Leaders keep what the stopped node lacks, and so its key, until their logs exceed the watermark.
others_give_up() { # KEY
	items 1 700 | ddb load filler && refute grep -q "$1" "$DDB_HOME"/node-{a,b}/identity
}

# Node c is stopped while the others rotate.  So only its files need the old key.
# bats test_tags=long
@test "wrong keys: nor does it start without an old key that the files of one node still need" {
	local old rotation
	little_log
	start_with_items 500
	restart_with_runs
	add_items 501 700
	ddb create filler --key id:N
	old=$(ddb encrypt status --json | jq -r '.hosts[0].key')
	kill -STOP "$(pid_of ddb-node c)"
	add_items 801 802
	ddb encrypt new-key "$KEYS"
	ddb encrypt rotate 3>&- &
	rotation=$!
	wait_for others_give_up "$old"
	add_items 701 800
	kill -KILL "$rotation"
	kill_everything
	cp "$KEYS" "$KEYS.right"
	sed -i 2d "$KEYS"
	starts_are_refused c "$old"
	mv "$KEYS.right" "$KEYS"
	up_again
	has_all_items
	ddb encrypt on
	drop_old_key
	kill_everything
	up_again
	has_all_items
	nonces_are_unique 1000
}

# bats test_tags=long
@test "wrong keys: nor with a node's directory from before a rotation, whose key was dropped" {
	local old
	start_with_items 300
	old=$(ddb encrypt status --json | jq -r '.hosts[0].key')
	kill_everything
	cp -a "$DDB_HOME/node-c" "$TEMP/old-c"
	up_again
	ddb encrypt new-key "$KEYS"
	cp "$KEYS" "$KEYS.both"
	ddb encrypt rotate
	add_items 301 400
	wait_for drop_old_key
	kill_everything
	rm -r "$DDB_HOME/node-c"
	mv "$TEMP/old-c" "$DDB_HOME/node-c"
	starts_are_refused c "$old"
	mv "$KEYS.both" "$KEYS"
	up_again
	has_all_items
}

# --- copies

# The copy goes on from the same positions and file numbers, with other items.
# bats test_tags=long
@test "copies: a home and its copy use no nonce twice" {
	start_with_items 300
	restart_with_runs
	add_items 301 400
	kill_everything
	cp -a "$DDB_HOME" "$TEMP/copy"
	cp "$TEMP/items" "$TEMP/copied-items"
	up_again
	add_items 1001 1300
	ddb backup items
	has_all_items
	ddb down
	export DDB_HOME=$TEMP/copy
	mv "$TEMP/copied-items" "$TEMP/items"
	up_again
	add_items 2001 2300
	ddb backup items
	has_all_items
	ddb down
	nonces_are_unique 1000
}

# --- a full disk

all_nodes_say() { # TEXT
	[ "$(grep -l "$1" "$TEMP"/log/node-?.log | wc -l)" -eq 3 ]
}

# In a mount namespace of its own.
rotate_on_full_disk() {
	mount -t tmpfs -o size=400m none "$TEMP/small"
	mkdir "$DDB_HOME" "$TEMP/log"
	ln -s "$TEMP/log" "$DDB_HOME/log"                # which would be full as well
	ddb up -d --port 0 --no-throttle --encryption-key "$KEYS" 3>&-
	trap 'rm -rf "$TEMP/small/fillers"; ddb down' EXIT       # teardown does not see this home
	ddb create items --key id:N
	add_items 1 8000
	ddb down
	ddb up -d --port 0 --no-throttle 3>&-
	ddb encrypt new-key "$KEYS"
	mkdir "$TEMP/small/fillers"
	keep_disk_full "$TEMP/small/fillers" &
	wait_for all_nodes_say 'the disk is full'
	ddb encrypt rotate --wait 5s || echo "the rotation exits with $?"
	ddb encrypt status || echo "the status exits with $?"
	has_all_items
	all_nodes_say 'rewriting the existing files'
	mv "$TEMP/small/fillers" "$TEMP/small/taken"
	wait $!
	rm -r "$TEMP/small/taken"
	timeout "$WAIT_SECONDS" ddb encrypt on
	drop_old_key
	wait_for add_items 20001 20001
	ddb down
	ddb up -d --port 0 3>&-
	has_all_items
}

# bats test_tags=long
@test "a full disk only pauses a rotation" {
	need_root
	unshare -m true 2>/dev/null || skip "needs to mount"
	mkdir "$TEMP/small"
	export DDB_HOME=$TEMP/small/home WAIT_SECONDS
	export -f rotate_on_full_disk keep_disk_full all_nodes_say items add_items has_all_items drop_old_key wait_for
	run -0 unshare -m bash -ec rotate_on_full_disk
	assert_line 'the rotation exits with 3'
	assert_line 'the status exits with 3'
	refute grep -E 'damaged|starting it again' "$TEMP"/log/*.log
	nonces_are_unique 1000
}

# --- damage

# Flips a byte in each page from this offset on, or one in so many bytes as $STRIDE says.
damage() { # FIRST-OFFSET FILE...
	local file
	for file in "${@:2}"; do
		/usr/bin/python3 - "$1" "$file" "${STRIDE:-4001}" <<-'END'
			import sys
			with open(sys.argv[2], "r+b") as f:
			    data = bytearray(f.read())
			    for at in range(int(sys.argv[1]), len(data.rstrip(b"\0")), int(sys.argv[3])):
			        data[at] ^= 255
			    f.seek(0)
			    f.write(data)
		END
	done
}

is_mended() {
	! compgen -G "$DDB_HOME/node-a/store/*.damaged" && ! compgen -G "$DDB_HOME/node-a/store/left-*" && stores_have_all
}

# A rotation reads all files.  Afterwards node a alone must have every item, under the new key.
is_repaired_after_damage() { # FIRST-OFFSET PATTERN MESSAGE
	start_with_items 1500
	restart_with_runs
	add_items 1501 1600
	wait_for stores_have_all
	ddb down
	# shellcheck disable=SC2086
	damage "$1" "$DDB_HOME"/node-a/$2
	up_again
	has_all_items --eventual
	wait_for is_mended
	ddb encrypt new-key "$KEYS"
	rm -rf "$DDB_HOME"/node-a/lost-*
	ddb encrypt rotate --no-wait
	wait_for ddb encrypt status
	grep -E "$3" "$DDB_HOME/log/node-a.log"
	wait_for is_mended
	wait_for drop_old_key
	has_all_items
	ddb down
	ddb-node --check "$DDB_HOME/node-a/store"
	ddb-node --rows "$DDB_HOME/node-a/store" | jq -c 'select(.item.v) | {id: (.item.id.N | tonumber), v: .item.v.S}' |
		sort | cmp - <(sort "$TEMP/items")
	nonces_are_unique 1000
}

# bats test_tags=long
@test "damage: encrypted runs are repaired from the other nodes" {
	is_repaired_after_damage 100000 'store/*.run' 'damaged'
}

# bats test_tags=long
@test "damage: so are runs whose stamps are damaged, too" {
	is_repaired_after_damage 20 'store/*.run' 'damaged'
}

# bats test_tags=long
@test "damage: so are blob files" {
	is_repaired_after_damage 100000 'store/*.blob' 'damaged'
}

# bats test_tags=long
@test "damage: so is the manifest" {
	is_repaired_after_damage 4000 'store/*.db' 'damaged'
}

# bats test_tags=long
@test "damage: so is the log" {
	expect_death 'node-a exit 9' # it gives up its incarnation, and starts again
	# The node can do without the bodies of records, so the damage must be dense enough to hit a header near the end.
	STRIDE=401 is_repaired_after_damage 10000 'wal/*.seg' 'the log has lost records'
}
