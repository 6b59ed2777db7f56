#!/usr/bin/env bats
# Snapshots of many parts, their compression, and what the threads of one ddb-archive share.
# prepare: t/tools/earlier --all 72cd8ac3
load bash/helpers
load bash/bucket
load bash/versions

load_megabytes() { # NUMBER, into one partition
	ddb create bench --key pk --provisioned 1:1
	ddb bench --items $(($1 * 10)) --size 100000 --compressible --load --duration 0 --connections 4 >/dev/null
}

formats_of() { # PATH-PATTERN
	find "$DDB_HOME/archive" -type f -path "$1" -exec head -qn1 {} + | sort -u | xargs
}

sum_of() { # COMMAND...
	"$@" | sort | cksum
}

restores_whole() {
	ddb-archive restore bench --as copy
	assert_equal "$(sum_of ddb scan copy)" "$(sum_of ddb scan bench)"
}

bucket_has() { # COUNT REGEX
	[ "$(bucket_count "$2")" -ge "$1" ]
}

in_bucket() { # COMMAND ARGUMENT...
	ddb-archive "$1" --repo "$BUCKET_URL" --endpoint "http://127.0.0.1:$(<"$BUCKET/port")" --profile bucket "${@:2}"
}

# Waits until so many of the command's requests hang at once.
overlaps() { # COUNT REGEX COMMAND...
	local pid
	bucket_forget
	bucket_set hold "$2"
	"${@:3}" >/dev/null 3>&- &
	pid=$!
	wait_for bucket_has "$1" "$2"
	bucket_set hold
	wait "$pid"
}

start_earlier() {
	need_release 72cd8ac3
	PATH=$OLD:$PATH cluster_start --replicas 1 --no-throttle
}

@test "threads: a snapshot of several parts has zstd and comes back whole, and its first damaged part is named" {
	cluster_start --replicas 1 --no-throttle
	load_megabytes 14
	ddb-archive push bench
	ddb put bench '{"pk":"later"}'
	restores_whole
	assert_equal "$(formats_of '*/snap/*/0000000?-*')" 'ddb archive 2'
	assert_equal "$(formats_of '*/log/*')" 'ddb archive 2'
	ddb-archive verify
	truncate -s 1000 "$DDB_HOME"/archive/*/t/*/g/*/snap/*/0000000[23]-*
	run -1 ddb-archive restore bench --as damaged
	assert_output --regexp '/00000002-[-0-9a-f]+ is damaged'
	refute_output --partial '/00000003-'
}

# bats test_tags=long
@test "threads: a part that cannot be stored leaves no snapshot, and parts are stored and read side by side" {
	bucket_start
	cluster_start --replicas 1 --no-throttle
	load_megabytes 14
	in_bucket key
	bucket_set refuse 'PUT .*/snap/.*/00000002'
	run -5 in_bucket push bench
	assert_no_output in_bucket list --snapshots --json
	bucket_set refuse
	overlaps 3 'PUT .*/snap/.*/0000000[1-3]' in_bucket push bench
	overlaps 3 'GET .*/snap/.*/0000000[1-3]' in_bucket restore bench --as copy
	assert_equal "$(sum_of ddb scan copy)" "$(sum_of ddb scan bench)"
}

@test "threads: partitions are read side by side, with one key, one test of the server and one rate limit" {
	local began_us bytes
	bucket_start
	cluster_start --replicas 1 --no-throttle
	ddb bench --items 400 --load --duration 0 >/dev/null
	awk -F= -v OFS='"' 'NR == 2 { print "{\"Version\":1,\"AccessKeyId\":", $2, "," } NR == 3 { print "\"SecretAccessKey\":", $2, "}" }' \
		~/.aws/credentials >~/key.json
	rm ~/.aws/credentials
	printf '[profile bucket]\ncredential_process = sh -c "echo >>%s/asked; cat %s/key.json"\n' ~ ~ >~/.aws/config
	overlaps 4 'GET .*/snap/.*/00000000' in_bucket backup bench
	assert_equal "$(wc -l <~/asked)" 1
	assert_equal "$(bucket_count 'PUT .*/_tmp/once')" 2
	assert_equal "$(bucket_count 'LIST .*/key/')" 1
	bytes=$(bucket_repo list | awk '/\/00000000-/ { sum += $1 } END { print sum }')
	began_us=${EPOCHREALTIME/[.,]/}
	in_bucket restore bench --as copy --limit-rate "$bytes"
	assert [ $((${EPOCHREALTIME/[.,]/} - began_us)) -ge 900000 ]
}

@test "threads: without conditional PUT other names are put meanwhile, but an earlier version is kept out" {
	local pid
	bucket_start
	fake_does overwrite
	cluster_start --replicas 1 --no-throttle --format-level 10
	ddb bench --items 100 --load --duration 0 >/dev/null
	bucket_set hold 'PUT .*/snap/'
	in_bucket push bench 3>&- &
	pid=$!
	wait_for bucket_has 4 'PUT .*/snap/'
	run -1 flock --nonblock "$DDB_HOME/archive.turns" true
	bucket_set hold
	wait "$pid"
}

# bats test_tags=long
@test "zstd: waits for the end of an upgrade, and then continues the chain" {
	start_earlier
	load_megabytes 9
	ddb-archive push bench
	ddb down
	cluster_start
	ddb put bench '{"pk":"before"}'
	ddb-archive push bench
	assert_equal "$(formats_of '*/t/*')" 'ddb archive 1'
	assert_equal "$("$OLD/ddb-archive" restore bench --print --offline | wc -l)" 91
	wait_for ddb upgrade finish
	ddb put bench '{"pk":"after"}'
	restores_whole
	assert_equal "$(formats_of '*/log/*')" 'ddb archive 1 ddb archive 2'
	ddb-archive verify
}

# bats test_tags=long
@test "zstd: an idle table gets its snapshot, though an earlier version has left other parts at its slot" {
	start_earlier
	load_megabytes 1
	"$OLD/ddb-archive" push bench
	rm -r "$DDB_HOME"/archive/*/t/*/{floor,reach,g/*/snap/*/end}
	timeout 30 ddb-archive backup bench
	restores_whole
}
