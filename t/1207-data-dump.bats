#!/usr/bin/env bats
# ddb dump, and what ddb load makes of it, on a cluster that all tests here share.
load bash/helpers
shared_cluster

setup() {
	T=tab$BATS_TEST_NUMBER
	DIR=$BATS_TEST_TMPDIR
	cd "$DIR" || return
}

# What DescribeTable says of a table, without dates, ids and its name.
described() { # TABLE
	ddb desc "$1" --json | jq -S --arg table "$1" 'walk(if type == "object" then
		with_entries(select(.key | test("DateTime$|Label$|Id$|^ItemCount$|Bytes$|Arn$|^TableName$") | not)) else . end)'
}

@test "dump: a copy has every setting, time to live and tags too" {
	ddb create "$T" --key id --sort n:N --local by-x=x:N --global 'by-y=y/z:N=a,b' --provisioned 5:6
	ddb tag "$T" team=sound empty=
	ddb ttl "$T" expires
	ddb call CreateTable "{\"TableName\":\"$T-b\",\"AttributeDefinitions\":[{\"AttributeName\":\"a\",\"AttributeType\":\"S\"}],
		\"KeySchema\":[{\"AttributeName\":\"a\",\"KeyType\":\"HASH\"}],\"BillingMode\":\"PAY_PER_REQUEST\",
		\"OnDemandThroughput\":{\"MaxReadRequestUnits\":10,\"MaxWriteRequestUnits\":20},\"DeletionProtectionEnabled\":true,
		\"SSESpecification\":{\"Enabled\":true},\"TableClass\":\"STANDARD_INFREQUENT_ACCESS\",\"WarmThroughput\":{\"ReadUnitsPerSecond\":13000,\"WriteUnitsPerSecond\":4000},
		\"StreamSpecification\":{\"StreamEnabled\":true,\"StreamViewType\":\"KEYS_ONLY\"}}" >/dev/null
	wait_for active "$T-b"
	for t in "$T" "$T-b"; do
		ddb dump "$t" | ddb load "$t-copy"
		assert_equal "$(described "$t-copy")" "$(described "$t")"
	done
	assert_equal "$(ddb tag "$T-copy" | sort)" "$(ddb tag "$T" | sort)"
	assert_equal "$(ddb ttl "$T-copy")" "$(ddb ttl "$T")"
	assert_no_output ddb tag "$T-b-copy"
	run -1 ddb ttl "$T-b-copy"
	assert_equal "[$(ddb ttl "$T-b-copy")]" "[$(ddb ttl "$T-b")]"
	run -0 ddb ttl "$T-copy"
	assert_output expires
	# create reads the same line.
	ddb dump "$T" | ddb create "$T-made" - --no-wait
	run -0 ddb ttl "$T-made"
	assert_output expires
}

@test "dump: an old one, without time to live and tags, is loaded whole" {
	ddb load "$T" "$DDB_ROOT/t/golden/dump-v1.jsonl"
	run -0 diff <(tail -n +2 "$DDB_ROOT/t/golden/dump-v1.jsonl" | sort) <(ddb dump "$T" --no-schema | sort)
	run -0 ddb desc "$T"
	assert_line --regexp '^units +5 read, 7 write$'
	assert_line --regexp '^index +by-year: artist \(S\), year \(N\); local, all$'
	assert_line --regexp '^index +label: label \(S\), size \(N\); global, title; ACTIVE$'
}

@test "dump: a name that ends in .gz compresses" {
	ddb create "$T" --key id
	ddb put "$T" '{"id":"a"}'
	ddb dump "$T" plain
	ddb dump "$T" packed.gz
	run -0 cmp plain <(gzip -dc packed.gz)
	run -0 cmp plain <(ddb dump "$T" --gzip | gzip -dc)
	for name in x.zst x.xz x.bz2; do
		run -2 ddb dump "$T" $name
		assert_file_not_exists $name
	done
	assert_output "ddb: x.bz2: only .gz compression is supported; write to standard output and pipe that into bzip2"
}

@test "dump: a file is replaced when the new one is whole, and keeps its permissions" {
	ddb create "$T" --key id
	echo old >file
	chmod 600 file
	ln -s file link
	run -1 ddb dump "$T-none" link
	assert_equal "$(<file)" old
	ddb dump "$T" link
	assert_equal "$(stat -c %a file)" 600
	assert [ -L link ]
	run -0 grep -c DumpVersion file
	run -9 ddb dump "$T" "$DIR"
	assert_output "ddb: $DIR: Is a directory"
	assert_equal "$(echo *)" 'file link'
}

@test "dump: two do not write one file" {
	ddb create "$T" --key id
	exec 7>file.new
	flock 7
	run -6 ddb dump "$T" file
	assert_output "ddb: file.new: another process is writing to it"
	exec 7>&-
	ddb dump "$T" file
	assert_file_not_exists file.new
}

@test "dump: pipes and devices are written as they are" {
	ddb create "$T" --key id
	mkfifo pipe
	ddb dump "$T" pipe 3>&- &
	run -0 grep -c DumpVersion pipe
	wait $!
	assert [ -p pipe ]
	need_root
	mknod full c 1 7 || skip "makes no devices here"
	run -9 ddb dump "$T" full
	assert_output "ddb: full: No space left on device"
	run -9 ddb dump "$T" full --gzip
	assert [ -c full ]
}

@test "dump: a file that cannot grow leaves nothing, and is told" {
	ddb create "$T" --key id
	seq -f '{"id":"%g","x":"0123456789012345678901234567890123456789"}' 1000 | ddb load "$T"
	run -9 bash -c "trap '' XFSZ; ulimit -f 8; ddb dump $T file"
	assert_output "ddb: file: File too large"
	run -153 bash -c "ulimit -f 8; ddb dump $T file"
	assert_equal "$(echo *)" '*'
}

@test "dump: all tables of one home become all tables of another" {
	ddb create "$T" --key id --sort n:N --global 'by-y=y=a,b' --provisioned 5:6
	ddb ttl "$T" expires
	ddb tag "$T" team=sound
	seq -f '{"id":"a","n":%g,"y":"z"}' 300 | ddb load "$T"
	ddb create ".$T" --key id:B
	ddb put ".$T" --typed '{"id":{"B":"AP8="},"s":{"SS":["x"]}}'
	run -0 ddb dump --all all
	assert_output ''
	assert [ -s "all/.$T.jsonl" ]
	run -2 ddb dump --all all
	assert_output --partial 'all: not empty, it contains '
	# Only these two: other tests have left tables, too.
	mkdir some
	cp "all/$T.jsonl" "all/.$T.jsonl" some
	ddb dump "$T" --no-schema | sort >items
	described "$T" >described
	own_cluster
	ddb load --all some
	diff items <(ddb dump "$T" --no-schema | sort)
	diff described <(described "$T")
	[ "$(ddb ttl "$T") $(ddb tag "$T")" = 'expires team=sound' ]
	[ "$(ddb tables | xargs)" = ".$T $T" ]
	[ "$(ddb get ".$T" AP8= --typed)" = '{"id":{"B":"AP8="},"s":{"SS":["x"]}}' ]
}

@test "dump: load --all refuses what is no whole dump" {
	mkdir empty half other
	run -2 ddb load --all empty
	assert_output --partial 'empty: no dumps'
	touch half/a.jsonl half/b.jsonl.new
	run -2 ddb load --all half
	assert_output 'ddb: half: the dump was not finished: it contains b.jsonl.new'
	echo '{"id":"a"}' >other/a.jsonl
	run -2 ddb load --all other
	assert_output "ddb: other/a.jsonl: not a dump: it does not begin with a table's schema"
	run -2 ddb load --all none
	run -2 ddb load --all other --rejects x
	run -2 ddb dump --all other --no-schema
}
