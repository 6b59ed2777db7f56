#!/usr/bin/env bats
# The records of backups: what they cost in a bucket, how listings stay current, and the order of backups.
load bash/helpers
load bash/bucket

begin() { # [OPTION...]
	cluster_start --replicas 1 "$@"
	[ -z "${BUCKET:-}" ] || bucket_use
	ddb create tab --key id
}

names() {
	ddb backup --list --json | jq -r .BackupName | xargs
}

lists() { # NAMES
	[ "$(names)" = "$1" ]
}

rows() { # [OPTION...] PREFIX
	"$DDB_ROOT/build/rel/t/tools/rows" "$@"
}

# The agent has probed the bucket, and stores no heartbeat of its own for 12 s after a commit.
begin_in_quiet_bucket() {
	bucket_start
	begin
	ddb put tab '{"id":"1"}'
	ddb create other --key id
	ddb backup other --name first
	wait_for ddb status
}

@test "listing: neither a start nor a listing waits for the bucket, even behind a request that does" {
	local create
	begin_in_quiet_bucket
	cluster_stop
	bucket_set hold .
	cluster_start
	ddb backup tab --name second 3>&- &
	create=$!
	wait_for has_output -F more=1 "$DDB_ROOT/build/rel/t/tools/say" "$DDB_HOME" tool unix:run/autoadmin.sock 'admin{verb="describe" name="tab"}'
	assert_equal "$(names)" first
	bucket_set hold
	wait "$create"
}

pages_are_stored() {
	ddb-archive backup other >/dev/null
	bucket_saw '^PUT .*/page/'
}

@test "listing: it waits neither for pages after a start, nor for a commit that this home is storing" {
	local count backup
	begin_in_quiet_bucket
	"$DDB_ROOT/build/rel/t/bench/archive_copy" --total 2000
	wait_for pages_are_stored
	count=$(ddb backup --list --json | wc -l)
	cluster_stop
	bucket_set hold '/page/'
	cluster_start
	assert_equal "$(ddb backup --list --json | wc -l)" "$count"
	bucket_forget
	bucket_set hold '^PUT .*/commit/'
	ddb-archive backup tab --name second 3>&- &
	backup=$!
	wait_for bucket_saw '^PUT .*/commit/'
	bucket_set hold '/commit/'
	assert_equal "$(ddb backup --list --json | wc -l)" "$count"
	bucket_set hold
	wait "$backup"
	assert_equal "$(ddb backup --list --json | wc -l)" $((count + 1))
}

@test "listing: the changes of the home's other processes are listed at once, without reading the bucket" {
	local arn
	begin_in_quiet_bucket
	arn=$(ddb backup --list --json | jq -r .BackupArn)
	ddb-archive backup tab --name second
	bucket_forget # a process that lists while a commit is being confirmed has to read it
	assert_equal "$(names) $(bucket_count '^GET .*/commit/')" 'first second 0'
	ddb backup --delete "$arn"
	bucket_forget
	assert_equal "$(names) $(bucket_count '^GET .*/commit/')" 'second 0'
}

@test "listing: it does not depend on the home's copy of the manifest" {
	begin_in_quiet_bucket
	ddb-archive backup tab --name second
	cluster_stop
	truncate -s -1 "$DDB_HOME"/archive-state/commit-*
	cluster_start
	assert_equal "$(names)" 'first second'
}

@test "listing: in format 1 it follows the objects, which an earlier version may change" {
	local record
	begin --format-level 10
	record=$(echo "$DDB_HOME"/archive/*/backup/"$(ddb-archive backup tab --name first)")
	ddb backup tab --name second
	assert_equal "$(names)" 'first second'
	mv "$record" "$TEMP/record"
	assert_equal "$(names)" second
	mv "$TEMP/record" "$record"
	assert_equal "$(names)" 'first second'
	truncate -s -1 "$record/done"
	assert_equal "$(names)" second
}

# bats test_tags=long
@test "listing: an encrypted home has no names of backups in the clear" {
	begin
	ddb backup tab --name telltale
	ddb encrypt new-key "$TEMP/key"
	ddb encrypt on --key-file "$TEMP/key"
	refute any_file_has telltale "$DDB_HOME/archive-state"
	assert_equal "$(names)" telltale
}

# bats test_tags=long
@test "listing: an inherited backup is listed, and deleting it only hides it" {
	local arn
	cluster_start --replicas 1
	ddb config set archive "dir:$TEMP/repo"
	ddb create tab --key id
	arn=$(ddb backup tab --name old)
	cluster_stop
	mv "$DDB_HOME" "$TEMP/lost"
	cluster_start --replicas 1
	ddb config set archive "dir:$TEMP/repo"
	ddb-archive recover
	ddb backup tab --name new
	assert_equal "$(names)" 'old new'
	ddb backup --delete "$arn"
	assert_equal "$(names)" new
	run -1 ddb restore "$arn" --as never
	assert_output --partial BackupNotFoundException
	run -1 ddb backup --delete "$arn"
	rows --home "$TEMP/lost" "backup/${arn##*/}/done"
}

# bats test_tags=long
@test "listing: a distant predecessor of format 1 is not read for each listing" {
	local old
	bucket_start
	begin --format-level 10
	ddb backup tab --name old
	old=$(awk '$1 == "cluster" { print $2 }' "$DDB_HOME/cluster")
	cluster_stop
	mv "$DDB_HOME" "$TEMP/lost"
	cluster_start --replicas 1
	bucket_use
	ddb-archive recover
	cluster_stop
	bucket_set delay 300
	cluster_start
	wait_for lists old
	bucket_set delay
	wait_for refute pgrep -f "ddb-archive mend .*$DDB_HOME" # the check after a start reads the predecessor, too
	ddb backup tab --name new
	bucket_forget
	assert_equal "$(names), $(names)" 'old new, old new'
	assert_equal "$(bucket_count "$old/(backup|lost)/")" 0
}

# The count has the requests of the agent, of the job, and those that the client's polling causes.
takes_few_requests() { # DELAY
	begin_in_quiet_bucket
	bucket_set delay "$1"
	bucket_forget
	ddb backup tab
	cat "$BUCKET/requests"
	[ "$(bucket_count)" -le 20 ]
}

@test "cost: the first backup of one item takes at most 20 requests" {
	takes_few_requests 0
}

@test "cost: it takes no more in a bucket that is 150 ms away" {
	takes_few_requests 150
}

# Send a request for each line of the input, all at once and without any retry.  Prints the responses.
burst() { # OPERATION
	local body pids=() pid
	while read -r body; do
		post_once "$1" "$body" --fail-with-body -o "$TEMP/$1.${#pids[@]}" 3>&- &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do
		wait "$pid" || { cat "$TEMP/$1".* >&2 && return 1; }
	done
	cat "$TEMP/$1".*
}

# bats test_tags=long
@test "cost: bursts of 50 requests succeed in a bucket that is 200 ms away" {
	begin_in_quiet_bucket
	bucket_set delay 200
	seq -f '{"TableName":"tab","BackupName":"burst%g"}' 50 | burst CreateBackup >"$TEMP/created"
	assert_equal "$(names | wc -w)" 51
	jq -c '.BackupDetails | {BackupArn}' "$TEMP/created" | burst DeleteBackup >/dev/null
	assert_equal "$(names)" first
	ddb recovery tab on
	seq -f '{"TableArn":"arn:aws:dynamodb:us-east-1:000000000000:table/tab","S3Bucket":"test","S3Prefix":"out","ClientToken":"t%g"}' 25 |
		sed p | burst ExportTableToPointInTime >"$TEMP/exports"
	assert_equal "$(jq -r .ExportDescription.ExportArn "$TEMP/exports" | sort -u | wc -l)" 25
	assert_equal "$(ddb export --list --json | wc -l)" 25
}

# bats test_tags=long
@test "cost: requests go before the commits of many jobs" {
	local i
	begin_in_quiet_bucket
	for i in {1..24}; do
		ddb create "tab$i" --key id
	done
	bucket_set delay 300
	seq -f '{"TableName":"tab%g","BackupName":"early"}' 24 | burst CreateBackup >/dev/null
	for i in {1..8}; do
		post_once CreateBackup '{"TableName":"tab","BackupName":"late"}' --fail-with-body
	done
}

backup_at() { # CLOCK OFFSET NAME
	clock_set "$1" "$2"
	ddb put tab "{\"id\":\"1\",\"v\":\"$3\"}"
	ddb backup tab --name "$3"
	clock_set "$1" 0
}

newest_is() { # NAME
	ddb restore tab --backup --as "$1"
	assert_equal "$(ddb get "$1" 1 --consistent | jq -r .v)" "$1"
}

@test "order: the last backup is the newest, whatever the agent's clock said" {
	own_clocks
	begin
	backup_at archive +8760h ahead
	backup_at archive 0 right
	newest_is right
	ddb backup --list --json | jq -se 'length == 2 and all(.BackupCreationDateTime <= now)'
	backup_at archive -8760h behind
	newest_is behind
	assert_equal "$(names)" 'ahead right behind'
}

# bats test_tags=long
@test "order: it is the newest for recover too, after all clocks were ahead" {
	own_clocks
	expect_faults
	begin --format-level 10
	backup_at all +8760h ahead
	backup_at all 0 right
	newest_is right
	cluster_stop
	mv "$DDB_HOME" "$TEMP/lost"
	rm -r "$TEMP"/lost/archive/*/t/*/reach
	cluster_start --replicas 1
	run -0 ddb-archive recover --repo "dir:$TEMP/lost/archive" tab
	assert_output --partial backup
	assert_equal "$(ddb get tab 1 --consistent | jq -r .v)" right
}

# bats test_tags=long
@test "order: the backup of a dropped table does not expire early because the agent's clock was behind" {
	own_clocks
	begin
	ddb recovery tab on
	clock_set archive -8760h
	ddb drop tab --yes
	clock_set archive 0
	ddb-archive prune --trust-clock
	ddb backup --list --system | grep AVAILABLE
}

@test "listing: the agent responds and stops while its look at the directory hangs" {
	DDB_FAULT=agent.look:delay=600s cluster_start --replicas 1
	wait_for grep 'fault agent.look' "$DDB_HOME/log/archive.log"
	ddb backup --list
	cluster_stop
}
