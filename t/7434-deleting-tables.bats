#!/usr/bin/env bats
# Tables that stay DELETING until their backups are stored: what clients and operators see meanwhile.
load bash/helpers
load bash/bucket

begin() { # [OPTION OF ddb create...]
	ddb create tab --key id "$@"
	ddb recovery tab on
	ddb put tab '{"id":"1"}'
}

# As if another process took a snapshot of the table.
stall_backups() {
	exec {LOCK}>"$DDB_HOME/run/push-tab.lock"
	flock "$LOCK"
}

resume_backups() {
	flock -u "$LOCK"
}

delete_table() {
	assert_equal "$(ddb call DeleteTable '{"TableName":"tab"}' | jq -r .TableDescription.TableStatus)" DELETING
}

is_deleting() {
	[ "$(ddb desc tab --json | jq -r .TableStatus)" = DELETING ]
}

is_gone() {
	ddb tables >"$TEMP/tables" && ! grep -qx tab "$TEMP/tables"
}

system_backups() {
	ddb call ListBackups '{"BackupType":"SYSTEM"}' | jq -r '.BackupSummaries[] | .BackupName + " " + .BackupStatus'
}

final_backup_has() { # ITEM...
	assert_equal "$(system_backups)" "tab\$DeletedTableBackup AVAILABLE"
	ddb restore tab --backup --as copy
	assert_equal "$(ddb scan copy --consistent | sort)" "$(printf '%s\n' "$@")"
}

status_in_one_line() {
	ddb status 2>&1 | tr -s ' \n' ' '
	return "${PIPESTATUS[0]}"
}

status_says() { # REGEX
	has_output -E "$1" status_in_one_line
}

@test "deleting: clients are rejected, the name stays in use, and the table goes after its final backup" {
	local drop
	cluster_start --replicas 1
	begin --global by-x=x
	stall_backups
	delete_table
	is_deleting
	run -1 ddb put tab '{"id":"2"}'
	run ddb call GetItem '{"TableName":"tab","Key":{"id":{"S":"1"}}}'
	assert_output --partial ResourceNotFoundException
	run ddb call UpdateTable '{"TableName":"tab","DeletionProtectionEnabled":true}'
	assert_output --regexp 'ResourceInUseException.*being deleted'
	run ddb call CreateBackup '{"TableName":"tab","BackupName":"late"}'
	assert_output --partial TableInUseException
	run -1 ddb create tab --key id
	ddb status
	ddb drop tab --yes 2>"$TEMP/said" 3>&- &
	drop=$!
	wait_for grep 'until its final backup is stored.*backup --abandon tab' "$TEMP/said"
	resume_backups
	wait "$drop"
	final_backup_has '{"id":"1"}'
	ddb create tab --key id
	ddb put tab '{"id":"new"}'
}

# bats test_tags=long
@test "deleting: the deletion survives a crash of the cluster, and leaves one backup" {
	cluster_start --replicas 1
	begin
	stall_backups
	delete_table
	wait_for has_output -F CREATING system_backups
	kill -KILL "$(<"$DDB_HOME/ddb.pid")"
	wait_for nobody
	resume_backups
	cluster_start
	wait_for is_gone
	final_backup_has '{"id":"1"}'
}

# Each transaction writes to both tables.  Prints the ids of those that are acknowledged.
write_until_rejected() { # PREFIX
	local i=0 item
	while item="{\"id\":{\"S\":\"$1$((++i))\"}}" && ddb call TransactWriteItems \
		"{\"TransactItems\":[{\"Put\":{\"TableName\":\"tab\",\"Item\":$item}},{\"Put\":{\"TableName\":\"other\",\"Item\":$item}}]}" \
		>/dev/null 2>&1; do
		echo "{\"id\":\"$1$i\"}"
	done
}

# bats test_tags=long
@test "deleting: the final backup has every acknowledged write of clients that go on writing" {
	local writers=() w
	cluster_start --replicas 1
	begin --warm-write 4000
	ddb create other --key id
	for w in a b c; do
		write_until_rejected $w >"$TEMP/acknowledged-$w" 3>&- &
		writers+=($!)
	done
	wait_for grep -q c5 "$TEMP/acknowledged-c"
	ddb drop tab --yes
	wait "${writers[@]}"
	mapfile -t items < <({ echo '{"id":"1"}' && cat "$TEMP"/acknowledged-*; } | sort)
	final_backup_has "${items[@]}"
}

# bats test_tags=long
@test "deleting: the stream stays readable before and after the table is gone" {
	local arn shard iterator
	cluster_start --replicas 1
	begin
	ddb call UpdateTable '{"TableName":"tab","StreamSpecification":{"StreamEnabled":true,"StreamViewType":"KEYS_ONLY"}}'
	ddb put tab '{"id":"2"}'
	arn=$(ddb desc tab --json | jq -r .LatestStreamArn)
	shard=$(ddb call DescribeStream "{\"StreamArn\":\"$arn\"}" | jq -r '.StreamDescription.Shards[0].ShardId')
	iterator=$(ddb call GetShardIterator "{\"StreamArn\":\"$arn\",\"ShardId\":\"$shard\",\"ShardIteratorType\":\"TRIM_HORIZON\"}")
	has_record() {
		[ "$(ddb call GetRecords "$iterator" | jq -r '.Records[].dynamodb.Keys.id.S')" = 2 ]
	}
	wait_for has_record
	stall_backups
	delete_table
	has_record
	resume_backups
	wait_for is_gone
	has_record
	final_backup_has '{"id":"1"}' '{"id":"2"}'
}

# bats test_tags=long
@test "deleting: status names the table and the cause while the bucket rejects writes, and the deletion then goes on" {
	bucket_start
	cluster_start --replicas 1
	bucket_use
	begin
	bucket_set refuse '^PUT'
	delete_table
	wait_for status_says 'table tab stays DELETING until its final backup is stored, which is delayed: .*backup --abandon tab'
	run -1 ddb status
	is_deleting
	bucket_set refuse
	wait_for is_gone
	final_backup_has '{"id":"1"}'
	refute status_says DELETING
}

# bats test_tags=long
@test "deleting: a table with 64 partitions is deleted at the first attempt while the bucket is 50 ms away" {
	local items
	bucket_start
	cluster_start --replicas 1
	bucket_use
	begin --warm-write 64000
	assert_equal "$(ddb status --json | jq '.cluster.tables[] | select(.name == "tab").partitions | length')" 64
	mapfile -t items < <(printf '{"id":"%s"}\n' {1..1000} | sort)
	printf '%s\n' "${items[@]:0:500}" | ddb load tab
	ddb-archive push tab
	fake_is 'delay 50'
	printf '%s\n' "${items[@]:500}" | ddb load tab
	run -0 post_once DeleteTable '{"TableName":"tab"}' --fail-with-body # `ddb call` would retry
	assert_equal "$(jq -r .TableDescription.TableStatus <<<"$output")" DELETING
	wait_for is_gone
	final_backup_has "${items[@]}"
}

@test "deleting: --abandon works although the repository cannot be opened" {
	cluster_start --replicas 1
	begin
	wait_for break_archive
	delete_table
	wait_for status_says 'which is delayed: dir:[^;]*Not a directory'
	ddb-archive backup --abandon tab
	wait_for is_gone
}

# bats test_tags=long
@test "deleting: DeleteTable returns while the bucket hangs, and --abandon deletes the table" {
	bucket_start
	cluster_start --replicas 1
	bucket_use
	begin
	bucket_set hold .
	delete_table
	is_deleting
	ddb-archive backup --abandon tab
	wait_for is_gone
	ddb events | grep -F 'an operator has abandoned'
	refute status_says DELETING
}

# bats test_tags=long
@test "deleting: without an agent the table waits, and status says so" {
	local agent
	cluster_start --replicas 1
	begin
	agent=$(pgrep -f "ddb-archive agent .*$DDB_HOME")
	kill -STOP "$agent"
	run delete_table
	wait_for status_says 'table tab stays DELETING.*no host runs the agent' || { kill -CONT "$agent" && false; }
	kill -CONT "$agent"
	assert_success
	wait_for is_gone
	final_backup_has '{"id":"1"}'
}

# bats test_tags=long
@test "deleting: a reset returns only when the tables are gone" {
	cluster_start --replicas 1 --any-key
	begin
	ddb reset --drop
	is_gone
	final_backup_has '{"id":"1"}'
}

# bats test_tags=long
@test "deleting: a cluster below level 11 leaves final backups too, and has the state once its upgrade is finished" {
	cluster_start --replicas 1 --format-level 10
	begin
	delete_table
	is_gone
	final_backup_has '{"id":"1"}'
	ddb upgrade finish
	begin
	stall_backups
	wait_for ddb drop tab --yes --no-wait
	is_deleting
	resume_backups
	wait_for is_gone
}

# bats test_tags=long
@test "deleting: a split that is under way loses no item of the final backup" {
	DDB_FAULT=autoadmin.split.noted:delay=1s cluster_start --replicas 1
	begin
	seq 2 200 | sed 's/.*/{"id":"&"}/' | ddb load tab
	ddb split tab 3>&- &
	wait_for grep 'fault autoadmin.split.noted' "$DDB_HOME/log/autoadmin.log"
	ddb drop tab --yes
	wait $! || : # the table may go before the split ends
	mapfile -t items < <(seq 200 | sed 's/.*/{"id":"&"}/' | sort)
	final_backup_has "${items[@]}"
}
