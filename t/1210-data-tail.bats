#!/usr/bin/env bats
# ddb tail, and ddb load --changes behind it, on a cluster that all tests here share.
load bash/helpers
shared_cluster

setup() {
	T=tab$BATS_TEST_NUMBER
	cd "$BATS_TEST_TMPDIR" || return
}

changed() { # FILE: "INSERT a 1" a line
	jq -r '[.eventName, .dynamodb.Keys.id.S, (.dynamodb.NewImage.v.N // "-")] | join(" ")' "$1"
}

# Starts a tail of $T in the background, and waits until it has noted where it begins.
tail_begin() { # [OPTION...]
	ddb tail "$T" --state state "$@" >out 2>err 3>&- &
	TAIL=$!
	wait_for test -s state
}

ended_by() { # SIGNAL
	local rc=0
	kill -"$1" "$TAIL"
	wait "$TAIL" || rc=$?
	assert_equal "$rc" $((128 + $(kill -l "$1")))
}

@test "tail: prints what changes, and goes on where it was" {
	ddb create "$T" --key id
	run -1 ddb tail "$T"
	assert_output --partial "$T has no stream; use --enable to turn it on"
	ddb put "$T" '{"id":"a","v":0}'
	tail_begin --enable
	ddb put "$T" '{"id":"a","v":1}'
	ddb put "$T" '{"id":"a","v":1}'
	ddb put "$T" '{"id":"b","v":2}'
	wait_for grep -q '"a"' out # the two may be in different shards, so either may come first
	wait_for grep -q '"b"' out
	ended_by INT
	assert_equal "$(changed out | sort)" $'INSERT b 2\nMODIFY a 1'
	ddb del "$T" a
	ddb tail "$T" --state state --once >later 2>err
	assert_no_output cat err
	run -0 changed later
	assert_output 'REMOVE a -'
	run -0 ddb tail "$T" --state state --once
	assert_output --regexp '^[^{]*--state with a pipe: [^{]*ddb sync[^{]*$'
}

# bats test_tags=long
@test "tail: begins at the start, now, or behind a change" {
	ddb create "$T" --key id
	ddb tail "$T" --enable --once
	for i in 1 2 3 4; do
		ddb put "$T" "{\"id\":\"a\",\"v\":$i}"
	done
	four() { ddb tail "$T" --from start --once >all && [ "$(wc -l <all)" -eq 4 ]; }
	wait_for four
	run -0 changed all
	assert_output $'INSERT a 1\nMODIFY a 2\nMODIFY a 3\nMODIFY a 4'
	run -0 ddb tail "$T" --once
	assert_output ''
	ddb tail "$T" --once --from "$(jq -r .dynamodb.SequenceNumber all | sed -n 2p)" >rest
	run -0 changed rest
	assert_output $'MODIFY a 3\nMODIFY a 4'
	run -8 ddb tail "$T" --from 100000000000000000000001
	run -8 ddb tail "$T" --from yesterday
	assert_output --partial '--from takes now, start, or the SequenceNumber'
	run -0 ddb tail "$T" --from start --once --plain
	assert_line --regexp '^\{"eventName":"MODIFY","Keys":\{"id":"a"\},"NewImage":\{"id":"a","v":2\},"OldImage":\{"id":"a","v":1\},"SequenceNumber":"[0-9]+"\}$'
}

@test "tail: ends when nobody reads any more" {
	ddb create "$T" --key id
	ddb tail "$T" --enable --once
	mkfifo pipe
	ddb tail "$T" >pipe 2>err 3>&- &
	TAIL=$!
	head -n 1 <pipe >line &
	HEAD=$!
	one() { ddb put "$T" "{\"id\":\"$RANDOM\"}" && [ -s line ]; }
	wait_for one
	wait "$HEAD"
	refute -$((128 + 13)) wait "$TAIL"
	assert_no_output cat err
}

@test "tail: load --changes applies its lines" {
	items() { ddb dump "$1" --no-schema | sort; }
	ddb create "$T" --key id
	seq 1 50 | sed 's/.*/{"id":"&","v":0,"s":["x"]}/' | ddb load "$T"
	ddb dump "$T" | ddb load "$T-copy"
	tail_begin --enable
	ended_by INT
	seq 1 2 99 | sed 's/.*/{"id":{"S":"&"},"b":{"B":"AAE="},"n":{"NS":["1","2"]}}/' | ddb load "$T" --typed
	for i in 1 2 4; do
		ddb del "$T" $i
	done
	ddb tail "$T" --state state --once >lines
	ddb load "$T-copy" lines --changes
	assert_equal "$(items "$T")" "$(items "$T-copy")"
	assert_equal "$(items "$T-copy" | wc -l)" 72
}

# bats test_tags=long
@test "tail: a file has its lines on the disk before the state passes them" {
	need strace
	ddb create "$T" --key id
	ddb tail "$T" --enable --once
	ddb put "$T" '{"id":"a"}'
	strace -f -o calls -e 'trace=write,fsync,/rename' ddb tail "$T" --from start --state state --once >lines
	assert_regex "$(grep -oE 'write\(1,|fsync\(1\)|rename' calls | xargs)" 'write\(1, fsync\(1\) rename$'
}

@test "load: a line that is no change is refused, and the others are done" {
	ddb create "$T" --key id
	printf '%s\n' '{"eventName":"INSERT","dynamodb":{"Keys":{"id":{"S":"a"}},"NewImage":{"id":{"S":"a"}}}}' '{"id":"b"}' \
		'{"eventName":"MODIFY","dynamodb":{"Keys":{"id":{"S":"c"}}}}' \
		'{"eventName":"INSERT","dynamodb":{"Keys":{"id":{"S":"d"}},"NewImage":{"id":{"S":"d"}}}}' \
		'{"eventName":"REMOVE","dynamodb":{"Keys":{"id":{"S":"a"}}}}' >lines
	run -10 ddb load "$T" lines --changes --rejects refused
	assert_output --partial 'line 2: not a stream record'
	assert_output --partial 'line 3: no new image'
	assert_equal "$(wc -l <refused)" 2
	run -0 ddb scan "$T"
	assert_output '{"id":"d"}'
}
