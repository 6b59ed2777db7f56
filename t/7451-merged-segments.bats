#!/usr/bin/env bats
# prune merges small segments, and all that reads the log understands them.  t/unit/ddb-archive/prune/merge.c has the races.
# prepare: t/tools/conda garage garage && t/tools/conda seaweedfs weed
load bash/helpers
load bash/bucket

write() { # NUMBER...: a segment each
	local i
	for i; do
		ddb put things "{\"id\":$i}"
		ddb-archive push things
	done
}

# One partition with 20 segments or more.  MIDDLE is a time after the tenth item.
begin() {
	bucket_start
	cluster_start --replicas 1
	ddb config set archive-heartbeat 200ms
	cluster_stop # `ddb config` would refuse Garage
	echo "archive ${BUCKET_ARCHIVE[*]}" >>"$DDB_HOME/cluster"
	cluster_start --replicas 1
	[ -z "${KEYED:-}" ] || ddb-archive key
	ddb create things --key id:N --provisioned 5:5
	write 1
	ddb recovery things on
	write 2
	BACKUP=$(ddb backup things)
	write {3..10}
	MIDDLE=$(date +%s.%N)
	write {11..22}
}

objects() { # of the log
	bucket_repo list | grep -c /log/
}

# The first slots of the segments that have ten entries or more.
merged() {
	ddb-archive list things --segments --json | jq -s '[.[].slot] | range(length - 1) as $i | select(.[$i + 1] - .[$i] >= 10) | .[$i]'
}

ids() {
	jq -r .id.N | sort -n | xargs
}

restores() { # LAST [OPTION...]
	assert_equal "$(ddb-archive restore things --print "${@:2}" | ids)" "$(seq "$1" | xargs)"
}

quiet() { # COMMAND...
	run -0 "$@"
	assert_output ''
}

is_sound() { # LAST
	restores "$1"
	restores 10 --to-time "$MIDDLE"
	quiet ddb-archive verify
	quiet ddb-archive verify --quick
	quiet ddb-archive drill
	quiet ddb-archive mend --backups
	quiet ddb-archive list --gaps
}

merges() {
	local all later
	all=$(ddb-archive cat things)
	later=$(ddb-archive cat things --from-time "$MIDDLE")
	quiet ddb-archive prune
	assert_equal "$(merged | wc -l)" 1
	assert [ "$(objects)" -le 4 ]
	assert_equal "$(ddb-archive cat things)" "$all"
	assert_equal "$(ddb-archive cat things --from-time "$MIDDLE")" "$later"
	write 23
	is_sound 23
}

@test "merge: segments are read ahead, and after prune there are few, with the same writes" {
	begin
	bucket_set hold '^GET .*/log/'
	bucket_forget
	ddb-archive cat things >/dev/null 3>&- &
	wait_for bucket_saw '^GET .*/log/.* 1[0-9]$'
	bucket_set hold
	wait $!
	merges
}

# bats test_tags=long
@test "merge: in Garage" {
	S3_SERVER=garage s3_start
	begin
	merges
}

# bats test_tags=long
@test "merge: in SeaweedFS" {
	S3_SERVER=seaweedfs s3_start
	begin
	merges
}

# bats test_tags=long
@test "merge: scrub and an incremental export read an encrypted merged segment, and a backup keeps it" {
	local slot
	KEYED=true begin
	merges
	quiet ddb-scrub run --level reference
	ddb-archive export things --bucket test --prefix out --incremental-from "$MIDDLE"
	BUCKET_URL=s3://test/out run -0 bucket_repo list
	assert_equal "$(BUCKET_URL=s3://test/out bucket_repo get "$(grep -o '[^ ]*manifest-summary.json$' <<<"$output")" | jq .itemCount)" 13
	write {24..43}
	ddb-archive prune
	ddb-archive snapshot things
	assert [ "$(objects)" -le 4 ]
	slot=$(merged)
	ddb-archive prune --keep-within 1ms
	assert_equal "$(ddb-archive list things --segments --json | jq -s 'last.slot')" "$slot"
	quiet ddb-archive verify
	ddb restore "$BACKUP" --as copy
	assert_equal "$(ddb scan copy | jq .id | sort | xargs)" '1 2'
}

@test "merge: a recovery kit reads after a prune all that it could read before" {
	KEYED=true begin
	cp "$DDB_HOME/archive.key" "$TEMP/old.key"
	ddb-archive key
	write {23..42}
	quiet ddb-archive prune
	assert_equal "$(merged | wc -l)" 2
	restores 10 --to-time "$MIDDLE" --offline --key-file "$TEMP/old.key"
	restores 42

	# The manifest moves on to the new key when nothing is left that the kit could read.
	ddb-archive snapshot things
	ddb-archive prune --keep-within 1ms
	run -0 ddb-archive list --key-file "$TEMP/old.key"
	ddb-archive prune --keep-within 1ms --delete-backup "$BACKUP"
	wait_for is_closed_to_old_key
}

is_closed_to_old_key() {
	ddb user create "user$RANDOM" && ddb-archive flush && ddb-archive prune --keep-within 1ms || return
	! ddb-archive list --key-file "$TEMP/old.key"
}

# bats test_tags=long
@test "merge: prune is killed before each step, and the next run goes on" {
	local step
	begin
	for step in '^GET .*/log/' '^PUT .*/log/' '^DELETE .*/log/.*[0-7]( |$)'; do
		bucket_forget
		bucket_set hold "$step"
		ddb-archive prune 3>&- &
		wait_for bucket_saw "$step"
		kill -KILL $!
		wait $! || :
		bucket_set hold
		is_sound 22
	done
	quiet ddb-archive prune
	assert_equal "$(merged | wc -l)" 1
	assert [ "$(objects)" -le 4 ]
	is_sound 22
}

# bats test_tags=long
@test "merge: a restore goes on when the segments that it has listed are gone" {
	local reader
	begin
	bucket_forget
	bucket_set hold '^GET .*/log/'
	ddb-archive restore things --print --offline >"$TEMP/items" 3>&- &
	reader=$!
	wait_for bucket_saw '^GET .*/log/.* 1[0-9]$'
	ddb-archive prune --endpoint "http://127.0.0.1:$BUCKET_SERVER_PORT"
	assert_equal "$(merged | wc -l)" 1
	bucket_set hold
	wait "$reader"
	assert_equal "$(ids <"$TEMP/items")" "$(seq 22 | xargs)"
}

# bats test_tags=long
@test "merge: verify finds a merged segment that is damaged, and mend makes the table restorable again" {
	local name
	begin
	ddb-archive prune
	name=$(bucket_repo list | grep -o "[^ ]*/log/$(printf %016x "$(merged)")-.*")
	bucket_repo delete "$name"
	echo rot | bucket_repo put "$name"
	run -1 ddb-archive restore things --print
	run -1 ddb-archive verify
	assert_output --partial "$name is damaged"
	run -8 ddb-archive restore things --print
	run -0 ddb-archive mend
	assert_output --partial 'are lost'
	restores 22
}
