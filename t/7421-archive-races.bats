#!/usr/bin/env bats
# The agent, its jobs and the commands of ddb-archive under ThreadSanitizer.
# prepare: make -s TSAN=1 build/tsan/bin/ddb-archive
# bats file_tags=long
load bash/helpers
load bash/bucket
load bash/versions

write_both() { # ID
	post TransactWriteItems "$(jq -nc --arg id "$1" '{ TransactItems: [("one", "two") | { Put: { TableName: ., Item: { id: { S: $id } } } }] }')"
}

has_archived() { # ID
	ddb-archive restore two --offline --print | grep "$1"
}

@test "races: rounds, backups, restores, exports, merges and a flush have none" {
	local i backup
	make -s -C "$DDB_ROOT" TSAN=1 build/tsan/bin/ddb-archive
	bucket_start
	install_all "$DDB_TEST_BIN"
	install_from "$DDB_ROOT/build/tsan/bin" ddb-archive
	mkdir "$TEMP/races"
	# libuv closes its pipes by a raw system call.  The sanitizer misses that, and blames the next thread that gets the descriptor.
	echo 'race:^uv_pipe$' >"$TEMP/suppressions"
	export PATH=$TEMP/bin:$PATH TSAN_OPTIONS="log_path=$TEMP/races/report exitcode=0 atexit_sleep_ms=0 suppressions=$TEMP/suppressions"
	cluster_start --replicas 1
	ddb config set archive-heartbeat 200ms
	ddb create one --key id
	ddb create two --key id
	ddb create bench --key pk --provisioned 1:1
	ddb bench --items 140 --size 100000 --compressible --load --duration 0 >/dev/null
	bucket_use
	ddb-archive key
	for i in first second; do
		write_both $i
		wait_for has_archived $i
	done
	for i in {1..18}; do
		write_both same
		ddb-archive push one two
	done
	for i in one bench; do
		backup=$(ddb backup $i)
		ddb restore "$backup" --as "copy-$i"
	done
	ddb-archive export one --bucket test --prefix out
	i=$(ddb-archive list two --segments --json | wc -l)
	ddb-archive prune
	[ "$(ddb-archive list two --segments --json | wc -l)" -lt "$i" ]
	ddb-archive verify
	ddb-archive mend --backups
	write_both last
	ddb down
	has_archived last
	run -0 find "$TEMP/races" -type f -exec cat {} +
	assert_output ''
}
