#!/usr/bin/env bats
# A node whose log and store are on disks of their own gives up its files, and heals on those disks.
load bash/helpers

setup() {
	expect_faults
	cluster_start
	A=$DDB_HOME/node-a
	MOUNTS=()
	ddb create items --key id:N
	seq 100 | sed 's/.*/{"id":&}/' | ddb load items -
	wait_for applied
	cluster_stop
}

teardown() {
	[ "${#MOUNTS[@]}" -eq 0 ] || { ddb down; umount -l "${MOUNTS[@]}"; }
	cluster_teardown
}

make_link() { # PART
	mv "$A/$1" "$TEMP/$1-disk" && ln -s "$TEMP/$1-disk" "$A/$1"
}

make_mount() { # PART
	need_root
	mv "$A/$1" "$TEMP/$1-files" && mkdir "$A/$1" || return 1
	mount -t tmpfs -o size=400m,mode=700 none "$A/$1" || skip "cannot mount"
	MOUNTS+=("$A/$1")
	mkdir "$A/$1/lost+found" && cp -a "$TEMP/$1-files/." "$A/$1"
}

# The newest segments seem to be missing.
lose_log() {
	expect_death 'node-a exit 9'
	touch "$A/wal/000000000009.seg"
}

has_rejoined() {
	grep -qx 'incarnation 4' "$A/identity" && ddb status && applied
}

items_in() { # PATH
	ddb-node --rows "$1" | jq -s 'map(select(.item.id.N)) | length'
}

notes_nothing() {
	refute has_output -F 'old files' ddb status
}

@test "links stay, and status names the old files until they are deleted" {
	make_link wal
	make_link store
	lose_log
	cluster_start
	wait_for has_rejoined
	assert_equal "$(items_in "$A/store/lost-1-store")" 100
	has_output -F 'old files' ddb status
	rm -r "$TEMP"/wal-disk/lost-1-wal "$TEMP"/store-disk/lost-1-store
	wait_for notes_nothing
	cluster_stop
	ls "$TEMP"/store-disk/*.db "$TEMP"/wal-disk/*.seg
	assert_equal "$(items_in "$A")" 100
}

@test "a link to a disk that is not there costs no incarnation" {
	local part
	for part in wal store; do
		make_link $part
		mv "$TEMP/$part-disk" "$TEMP/away"
		run -9 timeout 60 ddb-node --home "$DDB_HOME" --node a
		assert_output --partial "$part is a link to a missing directory; mount its disk"
		mv "$TEMP/away" "$TEMP/$part-disk"
	done
	cluster_start
	grep -x 'incarnation 1' "$A/identity"
	refute compgen -G "$A/lost-*"
}

# bats test_tags=long
@test "mounts stay, and an old store that is in the way is deleted before the node copies" {
	make_mount wal
	make_mount store
	lose_log
	fallocate -l 300M "$A/store/more-rows"
	cluster_start
	wait_for has_rejoined
	assert_not_exists "$A/store/lost-1-store"
	assert_equal "$(grep -m 1 -oE 'deleting|serves as incarnation 4' "$DDB_HOME/log/node-a.log")" deleting
	ls -d "$A"/{wal,store}/lost+found "$A/wal/lost-1-wal"
	cluster_stop
	assert_equal "$(items_in "$A")" 100
}

# bats test_tags=long
@test "a rescue that is killed at every step keeps mounts and links" {
	make_link wal
	make_mount store
	rm -r "$DDB_HOME"/node-{b,c}
	local kills=0
	while :; do
		DDB_FAULT=rescue.step:kill:2 run -0 -137 ddb rescue --yes # one rename each time
		[ "$status" -ne 0 ] || break
		[ $((++kills)) -lt 30 ]
	done
	[ "$kills" -gt 4 ]
	assert_link_exists "$A/wal"
	ls "$A"/store/before-rescue-*/*.db "$A"/wal/before-rescue-*/*.seg
	refute compgen -G "$A/*/rescue.new"
	cluster_start
	assert_equal "$(ddb scan items --count)" 100
}
