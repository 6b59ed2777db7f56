# t/bench/run: its options, its peers, and what it makes of results.
load bash/helpers

setup() {
	export BENCH_DIR=$BATS_TEST_TMPDIR/bench
}

bench() {
	"$DDB_ROOT/t/bench/run" "$@"
}

# render PROGRAM [BUSY]: from strong gets of 1 KB.  Standard input is an object with each system's rates, by round.
render() {
	jq -c --argjson busy "${2:-0}" '{machine: {version: "1", $busy, memory: 0}},
		(to_entries[] | .key as $system | .value | to_entries[] | {$system, round: .key, per_s: .value, op: "get", size: 1024}),
		{took_s: 1}' >"$BATS_TEST_TMPDIR/reads.jsonl"
	jq -nr -L "$DDB_ROOT/t/bench" -f "$DDB_ROOT/t/bench/$1.jq" "$BATS_TEST_TMPDIR/reads.jsonl"
}

@test "make bench: a target is judged by the median of the ratios within rounds, and never passes unmeasured" {
	run -0 render verdicts <<<'{"ddb": [10, 60, 35], "model": [100, 100, 50]}'
	assert_line '| reads: strong gets of 1 KB, rate of ddb / model | >= 0.55 | 0.60 | PASS |'
	assert_line '| start: ddb-memory, size of an empty home, MB | <= 10 | not measured | - |'
}

@test "make bench: the page computes its sentences, and leaves out those whose figures were not measured" {
	run -0 render report <<<'{"ddb": [50], "model": [900], "etcd": [100], "mongodb": [10]}'
	assert_line --partial 'served 50 strong gets per second, which is 0.50 times the rate of the fastest other database (etcd).'
	refute_output --partial 'Eventual gets of 1 KB ran'
}

@test "make bench: the verdicts are in the output and not on the page, and a missed target is no failure" {
	mkdir -p "$BENCH_DIR/results"
	cp "$DDB_ROOT"/t/bench/results/*.jsonl "$BENCH_DIR/results"
	jq -nc '{machine: {version: "1", busy: 0, memory: 0}}, {line: "a backup      300 MB      target: at most 200  MISSED"}, {took_s: 1}' \
		>"$BENCH_DIR/results/backup.jsonl"
	run -0 bench --page --out "$BATS_TEST_TMPDIR/page.md"
	assert_line '| backup: a backup, MB | <= 200 | 300 | FAIL |'
	run -0 cat "$BATS_TEST_TMPDIR/page.md"
	assert_line '| a backup | 300 MB |'
	refute_output --regexp 'PASS|FAIL|MISSED|wanted|[Tt]arget'
}

@test "make bench --against: the version with the best median counts, and not the best of each round" {
	run -0 render against <<<'{"ddb": [98, 98, 98], "ddb@a": [200, 50, 50], "ddb@b": [100, 100, 140]}'
	assert_line '| reads, ddb, strong get, 1 KB | 98 | 50 | 100 | 0.980 | 0.70 to 0.98 | PASS |'
	run -0 render against <<<'{"ddb": [96], "ddb@a": [100], "ddb@b": [50], "ddb-one": [9], "ddb-one@a": [1]}'
	assert_line --partial '| 0.960 | 0.96 to 0.96 | FAIL |'
	assert_line '| reads, ddb-one, strong get, 1 KB | 9 | 1 | - | not measured |  | - |'
}

@test "make bench: the chart has the replicated peers and the fastest other one, to scale, and marks a busy machine" {
	run -0 render chart <<<'{"ddb": [12345], "mongodb": [24690], "model": [99999], "dynalite-memory": [5], "dynoxide-memory": [6]}'
	assert_equal "$(sed -n 's/.*"plain">\(.*\)<.*/\1/p' <<<"$output" | xargs)" 'MongoDB 24,700 ddb 12,300 Dynoxide 6'
	assert_line --regexp 'width="230" .*"replicated"'
	assert_line --regexp 'width="115" .*"ours"'
	refute_output --partial 'not quiet'
	run -0 render chart 50 <<<'{"ddb": [1]}'
	assert_output --partial 'not quiet'
}

@test "make bench: wrong options are refused before anything starts" {
	run -2 bench --against bin faults
	assert_output --partial 'compares only the parts'
	run -2 bench --against bin --page
	assert_output --partial 'writes no page'
	run -2 bench --quick --against no-such-commit
	assert_output --partial 'neither a directory'
	run -2 bench --quick --against bin --against bin
	assert_output --partial 'twice'
	run -2 bench --rounds 0
	assert_output --partial 'a whole number above 0'
	assert_dir_not_exists "$BENCH_DIR"
}

# bats test_tags=long
@test "make bench --against: the other version takes the place of the peers, and nothing is stored" {
	run -0 bench --quick --against bin reads
	assert_line --regexp '^\| reads, ddb, eventual get, 1 KB \| [0-9,]+ \| [0-9,]+ \| [0-9.]+ \|'
	refute_output --partial model
	assert_no_output search_with find "$DDB_ROOT/t/bench" -newer "$BENCH_DIR/ddb.log"
}

# bats test_tags=long
@test "make bench: the page says why a peer is left out" {
	run -0 --separate-stderr bench --quick --systems nobody reads
	assert_line '- reads: nobody is left out: there is no such system'
}

# bats test_tags=long
@test "make bench: a replica set of MongoDB returns what was written" {
	command -v mongod || [ -e "$DDB_ROOT/build/conda/mongodb/complete" ] || skip 'needs mongod; make bench installs it'
	run -0 --separate-stderr bench --quick --systems mongodb reads
	[[ $stderr != *'this mongod'* ]] || skip 'needs a release build of mongod'
	assert_line --regexp '^\| strong get, 1 KB \| mongodb \| [1-9]'
	assert_line --regexp '^\| eventual get, 1 KB \| mongodb \| [1-9]'
	assert_line 'None.'
}
