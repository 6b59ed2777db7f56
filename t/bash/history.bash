# history.bash: gives an archive a history with every kind of object, and checks that history against a model.
#
# The functions use the programs in PATH, so one version can write what another one checks.  They work through commands
# and the API, and know nothing about the names of objects.  The writing functions need only wait_for and TEMP, because
# t/golden/make-archive-v10 calls them without bats.
#
# The model is the directory $MODEL.  It is computed from the requests, and never read from a cluster:
#
#	now/TABLE/ID    an item that the table has now, as typed JSON with sorted fields
#	points          a line "KIND TABLE WHAT" for each backup and time; the file items/N has the items of line N
#	step            a counter that makes all writes differ
#
# KIND is backup, deleted or export with an ARN, or time, gap, pruned or maybe-pruned with microseconds since 1970.
#
# The tables are:
#
#	bank, audit     have point-in-time recovery, and share transactions.  bank is split
#	notes           has only backups
#	short           has recovery, and each round prunes all its earlier times
#	torn            has recovery, and a gap
#	gone-N          had recovery, and were dropped

# --- the model

history_begin() {
	MODEL=$TEMP/model
	mkdir -p "$MODEL"/{now,items}
	: >"$MODEL/points"
	echo 0 >"$MODEL/step"
}

model_items() { # TABLE
	find "$MODEL/now/$1" -type f -exec cat {} + | sort
}

# Gives the model a new version of this item, and prints it.
model_put() { # TABLE ID
	local step=$(($(<"$MODEL/step") + 1))
	echo $step >"$MODEL/step"
	printf '{"bytes":{"B":"AAEC"},"id":{"S":"%s"},"set":{"SS":["x"]},"step":{"N":"%d"}}\n' "$2" $step | tee "$MODEL/now/$1/$2"
}

model_note() { # KIND TABLE WHAT
	echo "$*" >>"$MODEL/points"
	model_items "$2" >"$MODEL/items/$(wc -l <"$MODEL/points")"
}

# --- writing

history_create() { # TABLE [on]
	mkdir "$MODEL/now/$1"
	ddb create "$1" --key id
	history_put "$1" a m z
	[ -n "${2:-}" ] || return 0
	ddb recovery "$1" on
	ddb-archive push "$1"
}

history_put() { # TABLE ID...
	local id
	for id in "${@:2}"; do
		model_put "$1" "$id"
	done | ddb put "$1" --typed -
}

history_delete() { # TABLE ID
	rm "$MODEL/now/$1/$2"
	ddb del "$1" "$2"
}

history_transact() {
	local put='{"Put":{"TableName":"%s","Item":%s}}'
	# shellcheck disable=SC2059
	ddb call TransactWriteItems "$(printf "{\"ClientRequestToken\":\"%s\",\"TransactItems\":[$put,$put,$put]}" "step-$(<"$MODEL/step")" \
		bank "$(model_put bank a)" bank "$(model_put bank z)" audit "$(model_put audit "t$(<"$MODEL/step")")")" >/dev/null
}

history_time() { # TABLE...
	local table time
	time=$(date +%s%6N)
	for table; do
		model_note time "$table" "$time"
	done
}

history_backup() { # TABLE [KIND]
	local arn
	arn=$(ddb backup "$1")
	model_note "${2:-backup}" "$1" "$arn"
	[ -z "${2:-}" ] || ddb backup --delete "$arn"
}

history_drop() {
	local table
	table=gone-$(<"$MODEL/step")
	history_create "$table" on
	history_backup "$table"
	history_delete "$table" m
	history_time "$table"
	ddb-archive push "$table"
	ddb drop "$table" --yes
	rm -r "$MODEL/now/$table"
}

is_later_than() { # MICROSECONDS
	[ "$(date +%s%6N)" -gt "$1" ]
}

# Only the backups of the table keep its earlier snapshots and log.
history_prune() { # [KIND]
	history_put short a m z
	model_note "${1:-pruned}" short "$(date +%s%6N)"
	history_put short a m z
	ddb-archive snapshot short
	history_put short a
	history_backup short
	history_put short a m z
	ddb-archive snapshot short
	wait_for is_later_than $(($(date +%s%6N) + 2000000))
	ddb-archive push short
	wait_for ddb-archive prune --keep-within 1s short
}

# Writes to one partition with a segment each, enough for a merge.
history_segments() {
	for _ in {1..18}; do
		history_put bank a
		ddb-archive push bank
	done
}

history_export() {
	local table arn
	table=$(ddb call DescribeTable '{"TableName":"bank"}' | jq -r .Table.TableArn)
	arn=$(ddb call ExportTableToPointInTime '{"TableArn":"'"$table"'","S3Bucket":"test","S3Prefix":"exports"}' | jq -r .ExportDescription.ExportArn)
	model_note export bank "$arn"
	wait_for is_exported "$arn" "$(model_items bank | wc -l)"
}

is_exported() { # ARN ITEMS
	ddb call DescribeExport '{"ExportArn":"'"$1"'"}' |
		jq -e --argjson n "$2" '.ExportDescription | .ExportStatus == "COMPLETED" and .ItemCount == $n'
}

# What a cluster does over and over.  Each version that runs the cluster adds such a round.
history_round() {
	local id
	id=r$(<"$MODEL/step")
	history_transact
	history_time bank audit
	history_put bank "$id" doomed
	ddb-archive snapshot bank
	history_backup bank
	history_delete bank doomed
	history_backup bank deleted
	history_segments
	history_transact
	history_put notes "$id"
	history_backup notes
	history_drop
	history_prune
	history_time bank audit
	ddb-archive push
	wait_for ddb-archive prune
}

# `ddb metrics` fails because the agent does not respond.
has_deleted_log() {
	{ ddb metrics || :; } | awk '/^ddb_node_log_collected_bytes_total/ { nodes++; idle += $NF == 0 } END { exit nodes == 0 || idle > 0 }'
}

# The nodes delete a write from their logs while the agent is stopped.  Restarts the cluster twice.
history_gap() {
	local bin=$TEMP/little-log plain agent pids
	plain=$(dirname "$(command -v ddb)")
	history_create torn on
	history_time torn
	history_put torn m
	ddb-archive push
	history_stop
	mkdir "$bin"
	cp "$plain"/ddb* "$bin"
	printf '#!/bin/sh\nexec "%s/ddb-node" "$@" --collect 1M --watermark 2M --segment 8M --keep-unarchived 1M\n' "$plain" >"$bin/ddb-node"
	PATH=$bin:$PATH history_start
	ddb-archive push
	agent=$(pgrep -f "ddb-archive agent --home $DDB_HOME ")
	kill -STOP "$agent"
	mapfile -t pids < <(pgrep -P "$agent" || :)
	# The jobs are killed rather than suspended, so that none resumes a round that began before the gap.
	[ "${#pids[@]}" -eq 0 ] || kill -KILL "${pids[@]}"
	# The archive must not learn of this table.  A job that was killed after it had stored the definition would leave a table
	# without a snapshot, which `recover` rightly reports, because format 1 does not record that it was dropped.
	ddb create filler --key pk
	history_put torn lost
	model_note gap torn "$(date +%s%6N)"
	history_put torn a
	ddb bench -t filler -n 20000 --load -d 0 >/dev/null
	wait_for has_deleted_log
	ddb drop filler --yes
	kill -CONT "$agent"
	ddb-archive push
	history_stop
	rm -r "$bin"
	history_start
	history_put torn z
	history_time torn
	ddb-archive push
}

history_start() {
	ddb up -d --port 0 --no-throttle >/dev/null 3>&-
}

history_stop() {
	excuse_released_agents
	ddb down
}

# A new cluster in DDB_HOME, with the archive that the array ARCHIVE describes.  The first releases have no `ddb config`.
history_new_cluster() {
	history_start
	history_stop
	echo "archive ${ARCHIVE[*]}" >>"$DDB_HOME/cluster"
	history_start
	wait_for ddb upgrade finish
	! has_feature timelines || history_hurry
}

# Prune waits for some heartbeats after a start.
history_hurry() {
	ddb config set archive-heartbeat 1s
}

has_feature() {
	[[ " $FEATURES " == *" $1 "* ]]
}

# history_write [FEATURE...]: a new cluster with a whole history, which stays running.
# The features are those that not all releases have: predecessors, acknowledge, timelines.
history_write() {
	FEATURES=$*
	history_begin
	history_new_cluster
	history_create bank on
	history_create audit on
	history_transact
	history_backup bank
	history_time bank audit
	history_put bank m
	ddb-archive push
	if has_feature predecessors; then
		history_stop
		mv "$DDB_HOME" "$TEMP/predecessor"
		history_new_cluster
		ddb-archive recover
		ddb-archive push
	fi
	history_create notes
	history_backup notes
	history_create short on
	history_gap
	! has_feature acknowledge || ddb-archive acknowledge
	ddb-archive key
	history_round
	ddb split bank
	history_export
	history_transact
	history_time bank audit
	history_backup bank
	ddb-archive key
	history_transact
	ddb-archive push
}

# --- checking

is_model() { # FILE
	jq -Sc . | sort | diff "$1" -
}

has_model_items() { # TABLE FILE
	ddb scan "$1" --typed --consistent | is_model "$2"
}

prints_model_items() { # FILE OPTION...
	ddb-archive restore --print "${@:2}" >"$TEMP/printed" || return
	is_model "$1" <"$TEMP/printed"
}

restores_model_items() { # FILE SOURCE [OPTION...]
	local copy
	copy=copy-$(date +%s%6N)
	ddb restore "${@:2}" --as "$copy"
	has_model_items "$copy" "$1"
}

check_point() { # FILE KIND TABLE WHAT
	case $2 in
	backup)
		grep -Fx "$4 AVAILABLE" "$TEMP/backups"
		restores_model_items "$1" "$4"
		;;
	deleted) refute grep -F "$4" "$TEMP/backups" ;;
	export) is_exported "$4" "$(wc -l <"$1")" ;;
	time) prints_model_items "$1" "$3" --to-time "$4" ;;
	gap | pruned)
		ddb-archive list --json "$3" || : # after a failure, this shows how far the table was pruned
		run -8 ddb-archive restore --print "$3" --to-time "$4"
		;;
	maybe-pruned) prints_model_items "$1" "$3" --to-time "$4" || [ $? -eq 8 ] ;;
	*) fail "unknown point: $*" ;;
	esac
}

# The tables are as in the model.  Every backup and time restores to the model's items, unless it is to be rejected.
history_check() {
	local n=0 kind table what
	for table in "$MODEL"/now/*; do
		has_model_items "${table##*/}" <(model_items "${table##*/}")
	done
	ddb call ListBackups '{}' | jq -r '.BackupSummaries[] | "\(.BackupArn) \(.BackupStatus)"' >"$TEMP/backups"
	while read -r kind table what <&4; do
		n=$((n + 1))
		echo "point $n: $kind $table $what"
		check_point "$MODEL/items/$n" "$kind" "$table" "$what"
	done 4<"$MODEL/points"
	assert [ "$n" -gt 0 ]
	# A test with many rounds can take ten minutes on a busy machine, and the runner ends a file that is silent for so long.
	echo "# $n backups and times agree with the model" >&3
}
