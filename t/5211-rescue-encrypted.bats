#!/usr/bin/env bats
# ddb rescue in a home that encrypts, and whose zones b and c are lost.
load bash/helpers

setup() {
	expect_faults
	temp_dir
	cd "$TEMP" || return
}

put_many() { # FIRST LAST
	seq "$1" "$2" | jq -c '{ id: "MARKED-\(.)", v: "MARKED" }' | ddb put music -
}

# Node a has 30 items in its store, and 30 more that may be only in its log.
lose_quorum() {
	cluster_start
	ddb create music --key id
	put_many 1 30
	ddb encrypt new-key "$TEMP/key"
	ddb encrypt on --key-file "$TEMP/key"
	put_many 31 60
	wait_for applied
	OLD=$(sed -n 's/^key //p' "$DDB_HOME/encryption")
	ddb down
	rm -r "$DDB_HOME"/node-[bc]
}

files() {
	find "$DDB_HOME" -type f ! -name ddb.pid -exec cksum {} + | sort
}

refuses() { # MESSAGE
	files >before
	run -2 ddb rescue --yes
	assert_output --partial "$1"
	refute_output --partial damaged
	files | diff before -
}

serves_all() {
	ddb up -d --port "$DDB_PORT" 3>&-
	assert_equal "$(ddb scan music --consistent | grep -c MARKED)" 60
}

has_metric() { # LABELS
	ddb metrics | grep -F "$1"
}

# bats test_tags=long
@test "rescue: it needs the host key, and writes no item and no secret unencrypted" {
	local saved
	lose_quorum
	mv key right
	refuses "$TEMP/key"
	(umask 077 && printf '%064d\n' 1 >key)
	refuses "$OLD"
	mv right key
	mv "$DDB_HOME/encryption" .
	refuses 'encryption is missing'
	mv encryption "$DDB_HOME"

	ddb rescue --yes --json >report
	assert_equal "$(jq .tables[0].items report)" 60
	run -1 grep -rlE 'MARKED|PRIVATE KEY|old_cluster' "$DDB_HOME"
	saved=$(cd "$DDB_HOME" && echo before-rescue-*)
	ddb encrypt cat "$DDB_HOME/$saved/report.json" | cmp - report
	assert_equal "$(ddb-node --rows "$DDB_HOME/node-a/$saved" | grep -c MARKED)" 60
	serves_all
	run -1 grep -rl MARKED "$DDB_HOME"
}

# bats test_tags=long
@test "rescue: during a change of the key it needs both, and its old files keep the old one" {
	local new
	lose_quorum
	new=$(python3 -c 'import hmac; print(hmac.digest(bytes(31) + b"\1", b"id", "sha256")[:8].hex())')
	mv key old
	(umask 077 && printf '%064d\n' 1 >key)
	sed -i "s/^key .*/key $new/" "$DDB_HOME/encryption"
	refuses "$OLD"
	cat old >>key

	ddb rescue --yes
	grep -x "keys $OLD $new" "$DDB_HOME/node-a/identity"
	serves_all
	wait_for grep -x "keys $new" "$DDB_HOME/node-a/identity"
	wait_for has_metric "key=\"$OLD\",kind=\"leftovers\""
	run -3 ddb encrypt on
	assert_output --partial "delete $DDB_HOME/node-*/{lost-*,before-rescue-*,rescue.new},"
	rm -r "$DDB_HOME"/node-*/before-rescue-*
	ddb encrypt on
	wait_for ddb encrypt status
}
