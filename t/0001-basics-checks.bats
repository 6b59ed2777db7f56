#!/usr/bin/env bats
# The tools that judge the others: the driver of make check, and the fuzz driver.
load bash/helpers

teardown() {
	temp_remove
}

# A tree in which run-checks finds only the families we plant.
empty_tree() {
	temp_dir
	mkdir -p "$TEMP/t"
	cp -r "$DDB_ROOT"/t/{run-checks,runner} "$TEMP/t"
	printf '.DEFAULT:\n\t@true\n' >"$TEMP/Makefile"
	unset CHECK_ALL SOAK QUICK JOBS RESUME MAKE
	cd "$TEMP" || return 1
}

plant() { # FAMILY, script on stdin
	mkdir -p "t/$1"
	cat >"t/$1/run-check"
	chmod +x "t/$1/run-check"
}

@test "nothing to run is a failure" {
	empty_tree
	run -1 t/run-checks bats
	assert_equal "${lines[-1]}" "0 passed, 0 failed, 0 skipped"
	run -1 t/run-checks sim
	assert_output --partial 'cannot start t/sim/run-check'
	run -2 t/run-checks simulator
	assert_output --partial 'there is no family simulator'
}

@test "there is something to run for each family" {
	cd "$DDB_ROOT" || return 1
	run -0 /usr/bin/python3 -B - <<-'END'
		import shutil, sys
		sys.path.insert(0, "t/runner")
		from families import FAMILIES, Depth
		for family in FAMILIES:
		    jobs = family.plan(Depth.SOAK).jobs
		    assert jobs and all(shutil.which(job.command[0]) or job.command[0].startswith("build/") for job in jobs), family.name
	END
}

@test "make check needs no linter and no sanitizer, and check-strict has the other quick families" {
	cd "$DDB_ROOT" || return 1
	run -0 /usr/bin/python3 -B - <<-'END'
		import runpy
		runner = runpy.run_path("t/run-checks")
		quick = runner["Depth"].QUICK
		plain, strict = runner["choose"]([], quick), runner["choose"](["--strict"], quick)
		assert sorted(f.name for f in plain + strict) == sorted(f.name for f in runner["FAMILIES"] if f.least == quick)
		assert not [target for f in plain for target in f.plan(quick).targets if "san/" in target]
		print(*(f.name for f in strict))
	END
	assert_output 'lint unit-asan fuzz-asan regions-asan'
}

@test ".ci/run runs both checks, sums them up, and fails if one fails or does not begin" {
	empty_tree
	cp -r "$DDB_ROOT/.ci" .
	printf 'check:\n\t@$(FIRST)\ncheck-strict:\n\t@$(SECOND)\n' >Makefile
	local good='echo 3 passed, 0 failed, 1 skipped' bad='echo 5 passed, 2 failed, 0 skipped; false'
	FIRST=$good SECOND=$good run -0 .ci/run
	assert_equal "${lines[-1]}" '6 passed, 0 failed, 2 skipped'
	FIRST=$bad SECOND=$good run -1 .ci/run
	assert_equal "${lines[-1]}" '8 passed, 2 failed, 1 skipped'
	FIRST=$good SECOND=false run -1 .ci/run
	assert_equal "${lines[-1]}" '3 passed, 1 failed, 1 skipped'
}

@test "passes, failures and skips are counted in both notations" {
	empty_tree
	plant sim <<-'S'
		#!/bin/sh
		echo "ok one"; echo "ok 2 two # 17 ms"; echo "# why three failed"; echo "not ok three"
		echo "skip four # no root"; echo "ok 5 five # skip no network"
		exit 1
	S
	run -1 t/run-checks sim
	assert_equal "${lines[-1]}" "2 passed, 1 failed, 2 skipped"
	assert_output --partial "why three failed"
	assert_output --partial "no root"
	assert_output --partial "no network"
	refute_output --partial "ok one"
}

@test "a long failure is cut, but its deaths are shown" {
	empty_tree
	plant sim <<-'S'
		#!/bin/sh
		echo "not ok one"; seq -f '# line %g' 300; echo "# unplanned death: router SIGSEGV (pid 7)"
	S
	run -1 t/run-checks sim
	refute_output --partial 'line 300'
	assert_output --partial 'unplanned death: router SIGSEGV'
}

@test "a family that dies without a word has failed" {
	empty_tree
	plant crash <<-'S'
		#!/bin/sh
		echo "ok one"
		kill -9 $$
	S
	run -1 t/run-checks crash
	assert_equal "${lines[-1]}" "1 passed, 1 failed, 0 skipped"
}

@test "families can be selected" {
	empty_tree
	plant sim <<-'S'
		#!/bin/sh
		echo ok sim
	S
	plant crash <<-'S'
		#!/bin/sh
		echo not ok crash
	S
	run -0 t/run-checks sim
	assert_equal "${lines[-1]}" "1 passed, 0 failed, 0 skipped"
	run -1 t/run-checks sim crash
	assert_equal "${lines[-1]}" "1 passed, 1 failed, 0 skipped"
}

@test "simulators run at idle priority beside the jobs that start daemons, but not in a soak" {
	empty_tree
	mkfifo met
	plant sim <<-'S'
		#!/bin/sh
		[ -n "$SOAK" ] || read -r word <met
		touch computed; chrt -p $$ | grep -o 'SCHED_.*' >policy; echo ok sim
	S
	plant kill <<-'S'
		#!/bin/sh
		if [ -n "$SOAK" ]; then [ -e computed ]; else echo kill >met; fi && echo ok kill
	S
	run -0 timeout 60 t/run-checks kill sim
	assert_equal "$(<policy)" SCHED_IDLE
	rm computed
	SOAK=1 run -0 timeout 60 t/run-checks kill sim
	assert_equal "$(<policy)" SCHED_OTHER
}

@test "the longest job begins first and an unknown one last, and the times of tests and jobs are noted" {
	empty_tree
	for family in model sim regions; do
		printf '#!/bin/sh\necho %s >>order; seq 4 | sed "s/.*/ok number &/"\n' $family | plant $family
	done
	# A detached process computes for a second, and the job waits until it is gone.  `ulimit -t` would not be exact: it counts ticks.
	cat >>t/regions/run-check <<-'S'
		pid=$(setsid -f python3 -SEc 'import os, time; print(os.getpid())
		while time.process_time() < 1: pass')
		tail -s 0.05 --pid "$pid" -f /dev/null
	S
	printf '%s\n' 'model 5 5' 'sim 40 40' >t/runner/times
	CHECK_ALL=1 JOBS=1 run -0 t/run-checks model sim regions
	assert_equal "$(xargs <order)" 'sim model regions'
	assert_equal "$(grep -cE '^ +[0-9.]+ s  [a-z]+: number [1-4]$' <<<"$output")" 10
	assert_equal "$(wc -l <build/check/tests)" 12
	grep -xE 'regions [0-9.]+ 1\.[0-9]' build/check/times
}

@test "a check fails if npm cannot install the SDKs" {
	empty_tree
	echo '@test "short" { true; }' >t/1000-some.bats
	mkdir -p t/sdk
	echo 'not a lock file' >t/sdk/package-lock.json
	need npm
	run -1 t/run-checks bats-1
	assert_line --partial 'not ok install # npm cannot install'
	assert_equal "${lines[-1]}" '0 passed, 1 failed, 0 skipped'
}

@test "tests that are tagged long run with CHECK_ALL=1 only" {
	empty_tree
	printf '%s\n' '@test "short" { true; }' '# bats test_tags=figure,long' '@test "long" { true; }' >t/1000-some.bats
	printf '%s\n' '# bats file_tags=long' '@test "also long" { true; }' >t/1001-all.bats
	printf '%s\n' '# bats test_tags=long' '@test "the only one" { true; }' >t/1002-each.bats
	run -0 env -i PATH=/usr/bin:/bin t/run-checks bats-1
	assert_output --partial 'Jobs that start daemons: 1,'
	assert_equal "${lines[-1]}" "1 passed, 0 failed, 0 skipped"
	run -0 env -i PATH=/usr/bin:/bin CHECK_ALL=1 t/run-checks bats-1
	assert_equal "${lines[-1]}" "4 passed, 0 failed, 0 skipped"
}

# Three jobs, which note their names in build/order.  The first passes, the second fails once, and the third sends SIGNAL to the runner once.
# With the signal 0 the third only fails.
interrupted_run() { # SIGNAL
	rm -f build/again
	printf '%s\n' 'model 3 3' 'sim 2 2' 'regions 1 1' >t/runner/times
	printf '#!/bin/sh\necho model >>build/order; echo ok one; echo ok two\n' | plant model
	printf '#!/bin/sh\necho sim >>build/order; [ -e build/again ] && echo ok sim\n' | plant sim
	printf '#!/bin/sh\necho regions >>build/order; [ -e build/again ] && echo ok regions || kill -%s $PPID\n' "$1" | plant regions
	export CHECK_ALL=1 JOBS=1
	run -1 -137 t/run-checks model sim regions
	touch build/again
}

runs_all() {
	rm build/order
	run -0 t/run-checks model sim regions
	assert_equal "${lines[-1]}" "4 passed, 0 failed, 0 skipped"
	assert_equal "$(xargs <build/order)" 'model sim regions'
}

resumes() {
	rm build/order
	RESUME=1 run -3 t/run-checks model sim regions
	assert_equal "${lines[-1]}" "4 passed, 0 failed, 0 skipped; not a pass, because 1 of 3 jobs are from an earlier run"
	assert_equal "$(xargs <build/order)" 'sim regions'
}

@test "an interrupted check-all can be resumed, which does not count as a pass" {
	empty_tree
	interrupted_run KILL
	printf '\n["sim", 1.0, 1.0, ["ok' >>"$(echo build/check/*.journal)"
	resumes
	RESUME=1 runs_all
	interrupted_run TERM
	assert_line 'Interrupted.'
	resumes
}

@test "after a failure a resumed check-all repeats only the jobs that failed, until they pass" {
	empty_tree
	interrupted_run 0
	assert_equal "${lines[-1]}" "2 passed, 2 failed, 0 skipped"
	rm build/again build/order
	RESUME=1 run -1 t/run-checks model sim regions
	assert_equal "$(xargs <build/order)" 'sim regions'
	touch build/again
	resumes
}

@test "check-all runs all jobs without RESUME, and with other settings or other sources" {
	empty_tree
	interrupted_run KILL
	RESUME=1 SIM_FIRST=777 runs_all
	touch new.c
	RESUME=1 runs_all
	rm new.c
	runs_all
}

@test "a failed test shows the output of its command, and so does a wait that ends in vain" {
	empty_tree
	printf '%s\n' '@test "fails" { run expr 6 + 36; false; }' >t/1000-some.bats
	run -1 env -i PATH=/usr/bin:/bin t/run-checks bats-1
	assert_line --regexp '# +42$'
	run -1 wait_for -t 0 sh -c 'expr 6 + 36; false'
	assert_line 42
}

@test "a build that fails is a failure, and no test runs" {
	empty_tree
	printf '.DEFAULT:\n\t@echo "x.c:1: error: no"; false\n' >Makefile
	printf '#!/bin/sh\necho ok sim\n' | plant sim
	run -1 t/run-checks sim
	assert_output --partial 'x.c:1: error: no'
	assert_equal "${lines[-1]}" "0 passed, 1 failed, 0 skipped"
}

@test "tests that disturb a shared cluster, repeat without a cause, or assert by ! or && are found" {
	temp_dir
	cp "$DDB_ROOT/t/bash/helpers.bash" "$TEMP"
	sed 's/^|//; s/NOT/!/; s/AND/\&\&/' >"$TEMP/1000-some.bats" <<-'END'
		|load helpers
		|shared_cluster
		|stop() {
		|	kill -STOP "$(pid_of ddb-node b)"
		|}
		|@test "rude" {
		|	stop
		|}
		|@test "polite" {
		|	expect_faults
		|	own_cluster
		|	stop
		|}
		|@test "patient" {
		|	expect_faults
		|	NOT grep x y
		|	[ -f x ] AND [ -f y ]
		|	[ -f x ] AND [ -f y ] || return 1
		|	[ -f x ] AND [ -f y ]
		|}
	END
	run -1 "$DDB_ROOT/t/isolation" "$TEMP"
	assert_line --index 0 --partial '"rude" reaches for a process of the shared cluster'
	assert_line --index 1 --partial '"patient" calls expect_faults, and causes none'
	assert_line --index 2 --partial '1000-some.bats:16: `! COMMAND` never fails a test'
	assert_line --index 3 --partial '1000-some.bats:17: `A && B` does not fail a test'
	assert_equal "${#lines[@]}" 4
}

@test "a held port refuses connections, and a daemon can listen there" {
	local port
	port=$(held_port)
	run -7 curl -sS "http://127.0.0.1:$port/"
	run -1 /usr/bin/python3 -c "import socket; socket.socket().bind(('127.0.0.1', $port))"
	cluster_start --port "$port"
	curl -fsS "http://127.0.0.1:$port/"
	cluster_stop
}

# A fuzz target with a bug behind the letters "ab".
broken_target() {
	temp_dir
	mkdir "$TEMP/corpus"
	printf 'axx' >"$TEMP/corpus/one"
	cat >"$TEMP/target.c" <<-'C'
		#include <stddef.h>
		#include <stdint.h>
		int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n);
		int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
		{
			return n > 1 && p[0] == 'a' && p[1] == 'b' ? p[n] : 0;
		}
	C
	gcc -D_GNU_SOURCE -g -fsanitize=address,undefined -o "$TEMP/target" "$TEMP/target.c" "$DDB_ROOT/t/fuzz/driver.c"
}

@test "the fuzz driver finds a planted bug and keeps the input" {
	broken_target
	run -1 "$TEMP/target" -seed=1 -runs=200000 -corpus="$TEMP/corpus"
	assert_output --partial "kept in $TEMP/target.crash"
	assert_equal "$(head -c 2 "$TEMP/target.crash")" ab
	cp "$TEMP/target.crash" "$TEMP/found"
	run -1 "$TEMP/target" "$TEMP/found"
	run -0 "$TEMP/target" "$TEMP/corpus/one"
	assert_file_not_exists "$TEMP/target.crash"
}

@test "the fuzz driver does the same for the same seed" {
	broken_target
	run "$TEMP/target" -seed=3 -runs=200000 -corpus="$TEMP/corpus"
	first=$(grep 'kept in' <<<"$output")
	[ -n "$first" ]
	run "$TEMP/target" -seed=3 -runs=200000 -corpus="$TEMP/corpus"
	assert_equal "$(grep 'kept in' <<<"$output")" "$first"
}

# A small tree with its table of layers, in which everything is included as it may be.
house() {
	temp_dir
	cd "$TEMP" || return 1
	mkdir -p t common/{base,net} cmd/{ddb-node/{paxos,replica/rows,service},ddb}
	cat >t/layers <<-'E'
		common
		 base
		 net
		cmd/ddb-node
		 paxos                  exports px.h
		 replica replica/rows
		 service                uses replica
		 .
		cmd/ddb
		 .
	E
	touch common/{base/mem.h,net/net.h} cmd/ddb/ask.h cmd/ddb-node/{node.h,paxos/px{,_lead}.h,replica/{replica{,_impl},rows/overlay}.h,service/service.h}
	echo '#include "paxos/px_lead.h"' >cmd/ddb-node/paxos/px.c
	printf '#include "%s"\n' base/mem.h paxos/px.h replica/rows/overlay.h >cmd/ddb-node/replica/group.c
	echo '#include "replica/replica_impl.h"' >cmd/ddb-node/replica/rows/overlay.c
	printf '#include "%s"\n' replica/replica.h service/service.h >cmd/ddb-node/service/exec.c
	printf '#include "%s"\n' node.h replica/replica.h service/service.h >cmd/ddb-node/node.c
	run -0 "$DDB_ROOT/t/includes" .
	assert_output ""
}

@test "an include that goes the wrong way is found" {
	house
	while read -r file included why; do
		cp "$file" kept
		printf '#include "%s"\n' "$included" >>"$file"
		run -1 "$DDB_ROOT/t/includes" .
		assert_output --regexp "^$file includes $included: .*$why"
		mv kept "$file"
	done <<-'E'
		cmd/ddb-node/replica/group.c service/service.h does not let cmd/ddb-node/replica/ use cmd/ddb-node/service/
		cmd/ddb-node/service/exec.c paxos/px.h does not let cmd/ddb-node/service/ use cmd/ddb-node/paxos/
		cmd/ddb-node/service/exec.c node.h does not let cmd/ddb-node/service/ use cmd/ddb-node/$
		common/base/mem.h net/net.h does not let common/base/ use common/net/
		cmd/ddb-node/service/exec.c replica/replica_impl.h private to cmd/ddb-node/replica/
		cmd/ddb-node/node.c paxos/px_lead.h private to cmd/ddb-node/paxos/
		cmd/ddb-node/paxos/px.c px.h name the header's folder
		cmd/ddb-node/node.c cmd/ddb/ask.h another program
		common/base/mem.h cmd/ddb/ask.h knows no program
	E
	run -0 "$DDB_ROOT/t/includes" .
}

@test "a header that declares a function of another layer is found" {
	house
	printf 'int exec_get(void)\n{\n}\n' >>cmd/ddb-node/service/exec.c
	echo 'int exec_get(void);' >cmd/ddb-node/service/service.h
	run -0 "$DDB_ROOT/t/includes" .
	echo 'int exec_get(void); /* from above */' >cmd/ddb-node/replica/replica.h
	run -1 "$DDB_ROOT/t/includes" .
	assert_output 'cmd/ddb-node/replica/replica.h declares exec_get, which belongs to cmd/ddb-node/service/exec.c'
}

@test "a folder that is too large or not in the table is found, and so is a header that hides another one" {
	house
	touch common/net/more{1..23}.{c,h}
	run -0 "$DDB_ROOT/t/includes" .
	mkdir cmd/ddb-node/base
	touch common/net/more24.c cmd/ddb-node/base/mem.h
	run -1 "$DDB_ROOT/t/includes" .
	assert_line 'common/net/ has 25 modules, more than 24'
	assert_line 'cmd/ddb-node/base/ is not in t/layers'
	assert_line 'cmd/ddb-node/replica/group.c includes base/mem.h: several headers have that name'
}

@test "tests know the cluster that setup_file has started, and never the caller's" {
	run -0 env -u DDB_TESTS DDB_HOME=/callers BATS_TEST_DIRNAME="$BATS_TEST_DIRNAME" bash -c '
		bats_require_minimum_version() { :; }
		bats_load_library() { :; }
		run() { :; }
		. "$DDB_ROOT/t/bash/helpers.bash"
		echo "${DDB_HOME-none}"
		export DDB_HOME=/ours
		. "$DDB_ROOT/t/bash/helpers.bash"
		echo "$DDB_HOME"'
	assert_output $'none\n/ours'
}

@test "jq -e fails without input, and otherwise does what jq does" {
	run -4 jq -e .x </dev/null
	run -4 jq -er '.x // empty' <<<'{}'
	run -1 jq -e .x <<<'{}'
	assert_output null
	run -0 --keep-empty-lines jq -er '.[]' <<<'["a.0",""]'
	assert_output $'a.0\n\n'
	run -0 jq .x </dev/null
	assert_output ""
}

@test "a failure is reported at its line, also in a function, in setup and in teardown" {
	temp_dir
	sed 's/^|//' >"$TEMP/lines.bats" <<-END
		|load $DDB_ROOT/t/bash/helpers
		|inner() {
		|	false
		|	true
		|}
		|setup() { [ \$BATS_TEST_NUMBER != 5 ]; }
		|teardown() { [ \$BATS_TEST_NUMBER != 6 ]; }
		|@test function { inner; }
		|@test library { assert_equal 1 2; }
		|@test run { run -0 false; }
		|@test helper { wait_for -t 0 false; }
		|@test setup { true; }
		|@test "teardown" { true; }
	END
	run -1 bats --tap "$TEMP/lines.bats"
	assert_equal "$(grep -oP 'lines.bats, line \K\d+' <<<"$output" | xargs)" '3 8 9 10 11 6 7'
}

@test "jobs begin while their loads leave room, and a job without a record counts as a whole core" {
	temp_dir
	cd "$TEMP" || return 1
	PYTHONPATH=$DDB_ROOT/t/runner run -0 /usr/bin/python3 -B - <<-'END'
		import os
		from jobs import Job, Kind
		from schedule import Cost, Schedule
		def run(costs, *scripts):
		    all = [Job("f", str(n), ["sh", "-c", f"{script} && echo ok 1 j"], Kind.DAEMONS, silence_seconds=120) for n, script in enumerate(scripts)]
		    Schedule(costs, 1, lambda job: print(job.tests[0].verdict)).run(all)
		os.mkfifo("meet")
		light = {f"f/{n}": Cost(9 - n, 0.3) for n in range(4)}
		run(light, "cat meet", ": >meet", "true", "true")
		first, second = "seq 300000 >new && mv new ended", "rm ended"
		run({}, first, second)
		run({"f/0": Cost(9, 0.9), "f/1": Cost(8, 0.1)}, first, second)
	END
	assert_equal "$(grep -cx ok <<<"$output")" 8
}

@test "the loads of jobs follow the speed of the machine, and a job that did not do its work says nothing about that" {
	PYTHONPATH=$DDB_ROOT/t/runner run -0 /usr/bin/python3 -B - <<-'END'
		from jobs import Job, Kind
		from schedule import Cost, Schedule
		for cpu_seconds in 20, 80, 10, 1:
		    schedule = Schedule({"waits": Cost(100, 0.2), "builds": Cost(100, 2)}, 2, lambda job: None)
		    waits, builds = (Job(name, name, [], Kind.DAEMONS, cpu_seconds=cpu_seconds) for name in ("waits", "builds"))
		    for _ in range(3):
		        schedule.job_ended(waits)
		    print(f"{schedule.load(waits):.2f}/{schedule.load(builds):.2f}", end=" ")
	END
	assert_output '0.20/2.00 0.50/2.00 0.11/2.00 0.20/2.00 '
}

@test "the runner finds the CPU quota of a container, in both versions of cgroups" {
	temp_dir
	cd "$TEMP" || return 1
	mkdir -p none {free,limited}{1/cpu,2}
	echo -1 >free1/cpu/cpu.cfs_quota_us
	echo 50000 >limited1/cpu/cpu.cfs_quota_us
	echo 100000 | tee {free,limited}1/cpu/cpu.cfs_period_us
	echo max 100000 >free2/cpu.max
	echo 200000 100000 >limited2/cpu.max
	PYTHONPATH=$DDB_ROOT/t/runner run -0 /usr/bin/python3 -B -c 'import schedule, pathlib
print(*(schedule.cpu_quota(pathlib.Path(name)) for name in "none free1 free2 limited1 limited2".split()))'
	assert_output 'inf inf inf 0.5 2.0'
}
