#!/usr/bin/env bats
# The keys of an archive: a host that encrypts, temporary files, the bytes under each key, rewriting, and recovery.
load bash/helpers
load bash/access_feed
load bash/homes
load bash/s3

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	[ -z "${CHILD:-}" ] || kill -KILL "$CHILD" 2>/dev/null || :
	homes_down
	cluster_stop
	fake_stop
	temp_remove
}

put_song() { # SONG [OPTION...]: put it, and archive it
	ddb put music "{\"song\":\"$1\"}"
	ddb-archive push music "${@:2}"
}

songs() { # OPTION...
	ddb-archive restore music --print --offline "$@" | jq -r .song.S | sort | tr -d '\n'
}

# Three songs: in a plain snapshot, under an old key, and under the current one.  Sets OLD and NEW.
three_keys() { # OPTION...
	ddb create music --key song:S
	put_song 1 "$@"
	ddb-archive backup music "$@" >/dev/null
	OLD=$(ddb-archive key "$@" | cut -d' ' -f2)
	put_song 2 "$@"
	NEW=$(ddb-archive key "$@" | cut -d' ' -f2)
	put_song 3 "$@"
}

states() { # OPTION...
	ddb-archive key --count --json "$@" | jq -r .state | xargs
}

age_keys() {
	touch -d '1 hour ago' "$DDB_HOME/archive.key"
}

objects() { # [FIND-ARGUMENT...]
	find "$DDB_HOME"/archive/????????????????????????????????/ -type f "$@"
}

plain_objects() {
	search_with grep -rLa '^ddb sealed 1$' "$DDB_HOME/archive"
}

counted_sizes() {
	ddb-archive key --count --json | jq -r 'select(.size > 0) | "\(.key) \(.size)"' | sort
}

# The same by the first bytes of each object.
stored_sizes() {
	objects ! -name notes.txt | python3 -c '
import collections, sys
sizes = collections.Counter()
for name in sys.stdin.read().split():
    data = open(name, "rb").read()
    sizes[data[13:21].hex() if data.startswith(b"ddb sealed 1\n") else "none"] += len(data)
for key in sizes:
    print(key, sizes[key])' | sort
}

# The objects of the folder that the bucket has got such requests for, apart from heartbeats of format 1.
requested() { # METHOD WHAT-FOLLOWS-THE-NAME
	sed -En "\|/owner/|d; s|^$1 (/test/x/[0-9a-f]{32}/[^? ]*)$2.*|\1|p" "$FAKE/seen" | sort -u
}

has_metric() { # PATTERN
	has_output -E "^$1" ddb metrics
}

is_sound() { # SONGS OPTION...
	assert_equal "$(songs "${@:2}")" "$1"
	run -0 ddb-archive verify "${@:2}"
	assert_output ''
}

# What a command writes to files without a name.
scratch_of() { # COMMAND...
	strace -f -y -s 100000 -e trace=write,pwrite64 -o "$TEMP/trace" "$@" >"$TEMP/out"
	grep -aE '^[0-9]+ +p?write(64)?\([0-9]+<[^,]*deleted' "$TEMP/trace" || :
}

@test "archive keys: the temporary files of an incremental export and of a drill hold no items" {
	local from
	need strace
	cluster_start
	ddb create music --key song:S
	put_song first
	# Together the items exceed SQLite's cache.
	big() { seq 12 | jq -c --arg v "$1" '{song: "MARKED-KEY-\(.)", v: ($v * 20000)}' | ddb load music; }
	big MARKED-OLD
	ddb-archive push music
	from=$(date +%s.%N)
	big MARKED-NEW
	scratch_of ddb-archive export music --bucket out --incremental-from "$from" >"$TEMP/scratch"
	[ "$(awk '/\/changes\./ { bytes += $NF } END { print bytes }' "$TEMP/scratch")" -ge $((12 * 200000)) ]
	assert_equal "$(grep -c MARKED "$TEMP/scratch")" 0
	assert_equal "$(find "$DDB_HOME/buckets/out" -name '*.json.gz' -exec zcat {} + |
		jq -r '[.OldImage.v.S, .NewImage.v.S | .[:10], length] | @tsv' | uniq -c | xargs)" \
		'12 MARKED-OLD 200000 MARKED-NEW 200000'

	ddb-archive snapshot music
	ddb-archive prune --quiet --keep-within 1ms
	scratch_of ddb-archive drill >"$TEMP/scratch"
	assert_equal "$(grep -c MARKED "$TEMP/scratch")" 0
}

# bats test_tags=long
@test "archive keys: a count shows the bytes under each key, and a rewrite leaves only the first" {
	cluster_start
	run -2 ddb-archive key --rewrite
	assert_output --partial 'archive.key; run `ddb-archive key` to create it'
	refute has_metric ddb_archive_key
	three_keys
	assert_equal "$(states)" 'current old plain'
	ddb down
	echo foreign >"$(echo "$DDB_HOME"/archive/????????????????????????????????)/notes.txt"
	assert_equal "$(counted_sizes)" "$(stored_sizes)"
	objects -name notes.txt -delete
	cluster_start
	has_metric "ddb_archive_key\{.*key=\"$NEW\".* 1$"
	has_metric "ddb_archive_key_bytes\{.*key=\"$OLD\".* [1-9]"
	has_metric 'ddb_archive_key_bytes\{.*key="none".* [1-9]'
	run -1 ddb-archive key --remove "$OLD"
	assert_output --partial 'some objects are still encrypted with it'
	run -1 ddb-archive key --remove "$NEW"
	assert_output --partial 'it is the current key for new objects'
	run -1 ddb-archive key --remove 0123456789abcdef
	assert_output --partial 'does not have it'
	run -2 ddb-archive key --remove 12
	run -2 ddb-archive key --rewrite --count

	ddb-archive key --rewrite --quiet
	assert_no_output plain_objects
	assert_equal "$(stored_sizes | cut -d' ' -f1)" "$NEW"
	assert_equal "$(states)" 'current recent'
	has_metric "ddb_archive_key_bytes\{.*key=\"$OLD\".* 0$"
	run -1 ddb-archive key --remove "$OLD"
	assert_output --partial 'a write may still use it'
	age_keys
	assert_equal "$(states)" 'current unused'
	refute has_metric "ddb_archive_key_bytes\{.*key=\"($OLD|none)\""
	ddb-archive key --remove "$OLD"
	assert_equal "$(wc -l <"$DDB_HOME/archive.key")" 1
	is_sound 123
	ddb-archive drill
	run -0 ddb-archive mend --backups
	assert_output ''
}

# bats test_tags=long
@test "archive keys: no key is removed while the archive is away" {
	cluster_start
	three_keys
	ddb down
	age_keys
	mv "$DDB_HOME/archive" "$TEMP/unmounted"
	mkdir "$DDB_HOME/archive"
	assert_equal "$(states)" 'current unsure'
	run -1 ddb-archive key --remove "$OLD"
	assert_output --partial 'the archive is missing or was replaced'
	assert_equal "$(wc -l <"$DDB_HOME/archive.key")" 2
}

# bats test_tags=long
@test "archive keys: the agent counts by itself, and shows no count of earlier keys" {
	local next
	cluster_start
	three_keys
	wait_for has_metric "ddb_archive_key_bytes\{.*key=\"$NEW\".* [1-9]"
	# While we hold the lock of the count, the agent cannot finish another.
	python3 -c 'import fcntl, sys, time; f = open(sys.argv[1], "a"); fcntl.lockf(f, fcntl.LOCK_EX, 1, 4); print(flush=True); time.sleep(600)' \
		"$DDB_HOME/archive-state/lock" >"$TEMP/locked" 3>&- &
	CHILD=$!
	wait_for test -s "$TEMP/locked"
	next=$(ddb-archive key | cut -d' ' -f2)
	has_metric "ddb_archive_key\{.*key=\"$next\""
	has_metric ddb_archive_key_counting
	refute has_metric ddb_archive_key_bytes
	kill "$CHILD"
	wait_for has_metric "ddb_archive_key_bytes\{.*key=\"$NEW\".* [1-9]"
	refute has_metric ddb_archive_key_counting
	# Damaged files are made anew.
	echo nonsense | tee "$DDB_HOME"/archive-state/key-{usage,cache}-* >/dev/null
	wait_for has_metric "ddb_archive_key_bytes\{.*key=\"$OLD\".* [1-9]"
}

# bats test_tags=long
@test "archive keys: a rewrite that is killed or fails loses nothing, and the next one goes on" {
	local fault
	cluster_start
	three_keys
	for fault in repo.write:kill:3 rewrite.uploaded:kill:1 rewrite.replaced:kill:1 commit.stored:kill:2 commit.stored:kill:9; do
		DDB_FAULT=$fault run -137 ddb-archive key --rewrite
		is_sound 123
		[ "$fault" != rewrite.uploaded:kill:1 ] || ddb-archive key # what it has uploaded is now garbage under an old key
	done
	ddb-archive key
	DDB_FAULT=repo.write:ENOSPC:5 run -9 ddb-archive key --rewrite
	is_sound 123
	ddb down
	ddb-archive key --rewrite
	assert_equal "$(stored_sizes | wc -l)" 1
	assert_no_output plain_objects
	is_sound 123
}

# bats test_tags=long
@test "archive keys: format 1 is rewritten in place, and gets new objects after the upgrade" {
	local before command
	cluster_start --format-level 10
	three_keys
	before=$(objects -path '*/t/*/g/*' | sort)
	DDB_FAULT=rewrite.overwritten:kill:3 run -137 ddb-archive key --rewrite
	is_sound 123
	ddb down
	assert_equal "$(counted_sizes)" "$(stored_sizes)"
	run -2 ddb-archive key --rewrite
	assert_output --partial 'encrypting plain objects requires a running cluster at format level 9'
	cluster_start
	ddb-archive key --rewrite
	assert_equal "$(objects -path '*/t/*/g/*' | sort)" "$before"
	assert_equal "$(stored_sizes | cut -d' ' -f1)" "$NEW"
	is_sound 123

	# Without the key of its objects nothing is repaired, pruned or rewritten.
	cp "$DDB_HOME/archive.key" "$TEMP/keys"
	ddb-archive key
	sed -i 2d "$DDB_HOME/archive.key"
	for command in verify 'mend --backups' 'prune --keep-within 1ms' 'key --rewrite'; do
		# shellcheck disable=SC2086
		run -5 ddb-archive $command
		refute_output --regexp 'damaged|lost'
	done
	assert_equal "$(objects -path '*/t/*/g/*' | sort)" "$before"
	ddb-archive key --add "$TEMP/keys"

	ddb upgrade finish
	put_song 4
	NEW=$(ddb-archive key | cut -d' ' -f2)
	ddb-archive key --rewrite
	assert_no_output comm -12 - <(objects | sort) <<<"$before"
	assert_equal "$(stored_sizes | cut -d' ' -f1)" "$NEW"
	is_sound 1234
	ddb-archive drill
}

# bats test_tags=long
@test "archive keys: a rewrite brings back nothing that is pruned meanwhile" {
	local before
	cluster_start
	three_keys
	ddb backup --delete "$(ddb backup --list --json | jq -r .BackupArn)"
	ddb-archive snapshot music
	DDB_FAULT=rewrite.uploaded:delay=5s:1 ddb-archive key --rewrite >"$TEMP/log" 2>&1 3>&- &
	CHILD=$!
	wait_for grep -q 'fault rewrite.uploaded' "$TEMP/log"
	run -6 ddb-archive key --rewrite
	before=$(archive_rows t/)
	ddb-archive prune --keep-within 1ms
	differs "$before" archive_rows t/
	before=$(archive_rows t/)
	wait "$CHILD"
	assert_equal "$(archive_rows t/)" "$before"
	is_sound 123
}

# bats test_tags=long
@test "archive keys: without a key nothing is repaired, pruned or rewritten, and damage is not hidden" {
	local before command seed segment
	cluster_start
	three_keys
	ddb-archive snapshot music
	cp "$DDB_HOME/archive.key" "$TEMP/both"
	sed -i 2d "$DDB_HOME/archive.key"
	assert_equal "$(states)" 'current plain missing'
	before=$(objects -exec sha256sum {} + | grep -E '/(log|snap|def|backup)/' | sort)
	for command in verify 'mend --backups' 'cat music'; do
		# shellcheck disable=SC2086
		run -5 ddb-archive $command
		refute_output --regexp 'damaged|lost'
	done
	for seed in {1..100}; do # a drill succeeds if it chooses a time that needs no object under that key
		ddb-archive drill --seed "$seed" 2>/dev/null || break
	done
	run -5 ddb-archive drill --seed "$seed"
	refute_output --regexp 'damaged|lost'
	assert_no_output comm -23 - <(objects -exec sha256sum {} + | sort) <<<"${before:?}"
	run -5 ddb-archive key --rewrite
	assert_output --partial "the key $OLD, which the key file does not have"

	(umask 077 && printf '%064d\n' 7 >"$DDB_HOME/archive.key")
	before=$(objects -exec sha256sum {} + | sort)
	for command in verify 'mend --backups' 'prune --keep-within 1ms' drill 'push music' 'backup music'; do
		# shellcheck disable=SC2086
		run -5 ddb-archive $command
		assert_output --partial 'which the key file does not have'
		refute_output --regexp 'damaged|lost'
	done
	assert_no_output comm -23 - <(objects -exec sha256sum {} + | sort) <<<"${before:?}"

	ddb-archive key --add "$TEMP/both"
	is_sound 123
	segment=$(objects -path '*/log/*' | sort | head -n 1)
	printf damage >>"$segment"
	cp "$segment" "$TEMP/damaged"
	run -3 ddb-archive key --rewrite
	assert_output --partial "${segment##*/} is damaged, and stays as it is"
	cmp "$segment" "$TEMP/damaged"
}

encrypting_cluster() { # NAME: with the host key $TEMP/NAME.key
	temp_dir
	ddb encrypt new-key "$TEMP/$1.key"
	cluster_start --encryption-key "$TEMP/$1.key"
}

encryption_is() { # STATE [HOST]
	DDB_HOME=$TEMP/${2:-home} ddb encrypt status --json | jq -e --arg state "$1" '.state == $state'
}

has_archived() { # SONGS
	[ "$(songs)" = "$1" ]
}

status_says() { # TEXT
	{ ddb status 2>&1 || :; } | grep -F "$1"
}

# bats test_tags=long
@test "archive keys: a host that encrypts writes nothing without archive.key, and the agent goes on once it is there" {
	local command
	encrypting_cluster host
	wait_for test -s "$DDB_HOME/archive.key"
	ddb create music --key song:S
	ddb recovery music on
	ddb down
	rm -rf "$DDB_HOME"/archive{,.key,-state}
	ddb up -d --port "$DDB_PORT" 3>&-
	ddb put music '{"song":"MARKED"}'
	run -5 ddb-archive push music
	assert_output --partial "this host encrypts, and $DDB_HOME/archive.key is missing"
	run -5 ddb-archive backup music
	run -5 ddb-archive probe
	wait_for status_says 'cannot be written from'
	assert_no_output search_with find "$DDB_HOME" -path '*/archive/*' -type f

	ddb-archive key
	assert_equal "$(head -n 1 "$DDB_HOME/archive.key")" 'ddb encrypted 1'
	wait_for has_archived MARKED
	assert_no_output plain_objects
	refute any_file_has MARKED "$DDB_HOME"
	assert_no_output search_with find "$DDB_HOME" -name '*MARKED*'
	wait_for ddb status

	mv "$TEMP/host.key" "$TEMP/away.key"
	for command in verify mend prune key; do
		run -2 ddb-archive "$command"
		assert_output --partial 'restore the key, and try again'
	done
	mv "$TEMP/away.key" "$TEMP/host.key"
}

# bats test_tags=long
@test "archive keys: a cluster that is encrypted later is complete only after a rewrite" {
	cluster_start
	ddb create music --key song:S
	ddb put music '{"song":"1"}'
	ddb recovery music on
	wait_for has_archived 1
	ddb encrypt new-key "$TEMP/host.key"
	ddb encrypt on --key-file "$TEMP/host.key"
	refute encryption_is complete
	wait_for status_says 'of the archive are not encrypted'
	ddb status | grep -E '^none +no +[0-9.]+K? +20[0-9-]+T'
	wait_for test -d "$DDB_HOME/archive/key"
	ddb put music '{"song":"2"}'
	ddb-archive key --rewrite
	encryption_is complete
	wait_for has_archived 12
	assert_no_output plain_objects
	is_sound 12
}

# bats test_tags=long
@test "archive keys: recover takes plain or encrypted copies of the lost keys, under another host key" {
	local key backup lost
	encrypting_cluster lost
	wait_for test -s "$DDB_HOME/archive.key"
	ddb create music --key id
	ddb put music '{"id":"1"}'
	key=$(new_key app --read music)
	backup=$(ddb backup music)
	ddb-archive push
	(umask 077 && ddb encrypt cat "$DDB_HOME/archive.key" >"$TEMP/plain.key")
	cluster_stop
	mkdir "$TEMP/safe"
	mv "$DDB_HOME"/{archive,archive.key,access.key} "$TEMP/safe"
	rm -r "$DDB_HOME"
	ddb encrypt new-key "$TEMP/new.key"
	cluster_start --encryption-key "$TEMP/new.key"
	wait_for test -s "$DDB_HOME/archive.key"
	lost=(recover --repo "dir:$TEMP/safe/archive")

	run -5 ddb-archive "${lost[@]}"
	assert_output --partial 'which the key file does not have'
	refute_output --partial damaged
	run -2 ddb-archive "${lost[@]}" --key-file "$TEMP/safe/archive.key"
	assert_output --partial 'set DDB_ENCRYPTION_KEY'
	DDB_ENCRYPTION_KEY=$TEMP/new.key run -2 ddb-archive "${lost[@]}" --key-file "$TEMP/safe/archive.key"
	assert_output --partial 'does not contain that key'
	run -2 ddb-archive "${lost[@]}" --key-file "$TEMP/plain.key" --access-key "$TEMP/safe/access.key"
	assert_output --partial 'set DDB_ENCRYPTION_KEY'
	run -3 ddb-archive "${lost[@]}" --key-file "$TEMP/plain.key" --dry-run
	assert_line --regexp '^music .* planned'
	assert_no_output ddb tables

	DDB_ENCRYPTION_KEY=$TEMP/lost.key ddb-archive "${lost[@]}" --key-file "$TEMP/safe/archive.key" \
		--access-key "$TEMP/safe/access.key"
	assert_equal "$(ddb scan music)" '{"id":"1"}'
	wait_for gets OK "$key"

	# The lost cluster's objects count, and are rewritten, as this one's.
	cp -a "$TEMP"/safe/archive/????????????????????????????????/ "$DDB_HOME/archive"
	assert_equal "$(states)" 'current missing'
	DDB_ENCRYPTION_KEY=$TEMP/lost.key ddb-archive key --add "$TEMP/safe/archive.key"
	run -3 ddb-archive key --rewrite
	assert_output --partial 'take-over --cluster'
	ddb-archive take-over --force --cluster "$(basename "$TEMP"/safe/archive/????????????????????????????????)"
	ddb-archive key --rewrite
	age_keys
	ddb-archive key --remove "$(ddb-archive key --count --json | jq -r 'select(.state == "unused").key')"
	ddb restore "$backup" --as old
	assert_equal "$(ddb scan old)" '{"id":"1"}'
}

# bats test_tags=long
@test "archive keys: hosts with different host keys get an archive, a new key, and a rewrite under it" {
	local host backup new
	temp_dir
	choose_net
	for host in a b c; do
		ddb encrypt new-key "$TEMP/$host.key"
	done
	enrol a init --encryption-key "$TEMP/a.key" >"$TEMP/token"
	for host in b c; do
		enrol "$host" join --token-file "$TEMP/token" --encryption-key "$TEMP/$host.key"
	done
	wait_for at a status
	mkdir "$TEMP/repo"
	at b config set archive "dir:$TEMP/repo"
	at a create music --key song:S
	at a put music '{"song":"1"}'
	backup=$(at c backup music)

	new=$(DDB_HOME=$TEMP/b ddb-archive key | cut -d' ' -f2)
	for host in a b c; do
		assert_equal "$(head -n 1 "$TEMP/$host/archive.key")" 'ddb encrypted 1'
		DDB_HOME=$TEMP/$host has_metric "ddb_archive_key\{.*key=\"$new\""
	done
	DDB_HOME=$TEMP/a ddb-archive key --rewrite
	assert_equal "$(DDB_HOME=$TEMP/c states)" 'current recent'
	at c restore "$backup" --as copy
	assert_equal "$(at a scan copy)" '{"song":"1"}'
	assert_no_output search_with grep -rLa '^ddb sealed 1$' "$TEMP/repo"
	wait_for encryption_is complete c
}

# bats test_tags=long
@test "archive keys: a bucket is counted with few requests, and a rewrite deletes the old versions" {
	local repo
	cluster_start
	fake_start
	repo=(--repo s3://test/x --endpoint "http://127.0.0.1:$(<"$FAKE/port")" --path-style)
	fake_does versions
	three_keys "${repo[@]}"
	: >"$FAKE/seen"
	assert_equal "$(states "${repo[@]}")" 'current old plain'
	refute grep '^GET /test/x/[0-9a-f]*/t/' "$FAKE/seen"
	: >"$FAKE/seen"
	assert_equal "$(states "${repo[@]}")" 'current old plain'
	refute grep '^GET /test/x/' "$FAKE/seen"

	DDB_FAULT=rewrite.replaced:kill:1 run -137 ddb-archive key --rewrite "${repo[@]}"
	ddb-archive key --rewrite "${repo[@]}"
	assert_equal "$(states "${repo[@]}")" 'current recent'
	assert_equal "$(requested 'DELETE' '\?versionId')" "$(requested DELETE ' ')"
	assert_regex "$(requested DELETE ' ')" '/commit/.*/snap/'
	is_sound 123 "${repo[@]}"

	ddb-archive key "${repo[@]}"
	fake_does 'versions locked'
	run -3 ddb-archive key --rewrite "${repo[@]}"
	assert_output --partial 'the bucket rejected the deletion of old versions'
}

# bats test_tags=long
@test "archive keys: in format 1 a second count reads no object, and a killed rewrite leaves no old version" {
	local repo
	cluster_start --format-level 10
	fake_start
	repo=(--repo s3://test/x --endpoint "http://127.0.0.1:$(<"$FAKE/port")" --path-style)
	fake_does versions
	three_keys "${repo[@]}"
	assert_equal "$(states "${repo[@]}")" 'current old plain'
	: >"$FAKE/seen"
	assert_equal "$(states "${repo[@]}")" 'current old plain'
	assert_no_output requested GET ' '

	DDB_FAULT=rewrite.overwritten:kill:2 run -137 ddb-archive key --rewrite "${repo[@]}"
	ddb-archive key --rewrite "${repo[@]}"
	assert_equal "$(states "${repo[@]}")" 'current recent'
	assert_equal "$(requested DELETE '\?versionId')" "$(requested PUT ' ')"
	is_sound 123 "${repo[@]}"
}
