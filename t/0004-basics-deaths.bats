#!/usr/bin/env bats
# A process that dies behind a test's back fails that test (t/deaths/README).  Each test here writes a file of tests, and runs it.
load bash/helpers

# Runs the lines on standard input as a bats file, without the | at their beginnings.  `builtin kill` declares nothing there.
run_tests() { # STATUS
	temp_dir
	{
		echo "BATS_TEST_DIRNAME=$DDB_ROOT/t"
		echo "load $DDB_ROOT/t/bash/helpers"
		cat <<-'END'
			is_back() { differs "$1" pid_of "${@:2}" && ddb status -q; }
			secretly() { local pid; pid=$(pid_of "${@:2}"); builtin kill "-$1" "$pid"; wait_for is_dead "$pid"; wait_for is_back "$pid" "${@:2}"; }
			openly() { local pid; pid=$(pid_of "${@:2}"); kill "-$1" "$pid"; wait_for is_dead "$pid"; wait_for is_back "$pid" "${@:2}"; }
		END
		sed 's/^|//'
	} >"$TEMP/inner.bats"
	run "-$1" env -u TEMP -u LD_PRELOAD bats --tap "$TEMP/inner.bats"
}

# The verdicts and the deaths in what run_tests has printed, a line each.
verdicts() {
	sed -nE 's/^((not )?ok) [0-9]+/\1/p; s/^# unplanned death: ([^(]*) \(.*/\1/p' <<<"$output"
}

@test "a node, a router or the archive's agent that dies behind a test's back fails that test, and no other" {
	run_tests 1 <<-'END'
		|shared_cluster
		|setup_file() { cluster_start --replicas 1; }
		|@test crash { secretly ILL ddb-node a; }
		|@test quiet { ddb status -q; }
		|@test kill { secretly KILL ddb-router; }
		|@test stop { secretly TERM 'ddb-archive agent'; }
		|@test declared { openly KILL ddb-node a; openly TERM ddb-router; }
		|@test abort { openly ABRT ddb-router; }
		|@test expected { expect_death 'router SIG(ABRT|BUS)'; openly ABRT ddb-router; }
		|@test afterwards { openly ABRT ddb-router; }
	END
	assert_equal "$(verdicts)" "$(printf '%s\n' 'not ok crash' 'node-a SIGILL' 'ok quiet' 'not ok kill' 'router SIGKILL' 'not ok stop' \
		'archive exit 0' 'ok declared' 'not ok abort' 'router SIGABRT' 'ok expected' 'not ok afterwards' 'router SIGABRT')"
}

@test "a file with a teardown of its own is watched, too, and so are supervisors, commands and exit codes" {
	run_tests 1 <<-'END'
		|setup() { temp_dir; }
		|teardown() { cluster_teardown; }
		|ends() { wait_for is_dead "$1"; wait_for nobody; }
		|@test supervisor { cluster_start --replicas 1; pid=$(<"$DDB_HOME/ddb.pid"); builtin kill -9 "$pid"; ends "$pid"; }
		|@test declared { cluster_start --replicas 1; pid=$(<"$DDB_HOME/ddb.pid"); kill -9 "$pid"; ends "$pid"; }
		|@test command {
		|	mkfifo "$TEMP/pipe"
		|	ddb-wal cat "$TEMP/pipe" &
		|	wait_for grep -q "^begin $!@" "$TEST_DEATHS/journal"
		|	builtin kill -ABRT $!
		|	wait $! || true
		|}
		|@test code { run -2 ddb-memds --ready-fd 1 --no-such-option; }
	END
	assert_equal "$(verdicts)" "$(printf '%s\n' 'not ok supervisor' 'supervisor vanished' 'ok declared' 'not ok command' 'wal SIGABRT' \
		'not ok code' 'memds exit 2')"
}

@test "a daemon that hangs when the teardown stops it fails the test, and so does a supervisor that leaves unasked" {
	run_tests 1 <<-'END'
		|@test hang { cluster_start --replicas 1; builtin kill -STOP "$(pid_of ddb-memds)"; }
		|@test leave { cluster_start --replicas 1; pid=$(<"$DDB_HOME/ddb.pid"); builtin kill "$pid"; wait_for is_dead "$pid"; }
		|@test empty { run -2 env -i "${DEATHS_ENV[@]}" "$DDB_TEST_BIN/ddb-memds" --ready-fd 1 --no-such-option; }
	END
	assert_equal "$(verdicts)" "$(printf '%s\n' 'not ok hang' 'memds SIGKILL' 'not ok leave' 'supervisor exit 0' 'not ok empty' 'memds exit 2')"
	assert_output --partial 'it did not stop in time'
}

judge() { # RECORD...
	printf '%s\n' 'namespace 1' "$@" >"$BATS_TEST_TMPDIR/journal"
	awk -f "$DDB_ROOT/t/deaths/judge.awk" "$BATS_TEST_TMPDIR/journal"
}

@test "a supervisor may kill a daemon that the test has suspended, or at the third request to stop" {
	kills_after() { # RECORD...
		judge 'begin 6@2 5@2 100 ddb-up' 'begin 7@2 6@2 100 ddb-router --ready-fd 3 --life-fd 4' "$@" 'sent 7@2 9 6@2' 'end 7@2 signal 9 6@2'
	}
	assert_no_output kills_after 'sent 7@2 STOP' 'sent 6@2 TERM'
	assert_no_output kills_after 'sent 6@2 TERM' 'sent 6@2 INT' 'sent 6@2 15 8@2'
	run -1 kills_after 'sent 7@2 STOP' 'sent 7@2 CONT' 'sent 7@2 HUP' 'sent 6@2 TERM' 'sent 6@2 TERM'
	assert_output --partial 'unplanned death: router SIGKILL'
}

@test "a pattern with a pid permits the death of only that process" {
	run -1 judge 'begin 7@2 6@2 100 ddb-archive agent --ready-fd 3' 'begin 71@2 6@2 100 ddb-archive agent --ready-fd 3' \
		'expect archive exit 3 of pid 7' 'end 7@2 exit 3' 'end 71@2 exit 3'
	assert_output 'unplanned death: archive exit 3 (pid 71, ddb-archive agent --ready-fd 3)'
}

@test "deaths are found in the logs of a supervisor and of systemd" {
	TEST_DEATHS=$BATS_TEST_TMPDIR deaths_in_log <<-'END'
		node-a (pid 7) was killed by signal 11
		router (pid 8) ended with code 9
		memds (pid 9) ended with code 0
		ddb.service: Main process exited, code=dumped, status=6/ABRT
		ddb-node@b.service: Main process exited, code=exited, status=9/n/a
		cron.service: Main process exited, code=killed, status=9/KILL
	END
	run -1 awk -f "$DDB_ROOT/t/deaths/judge.awk" "$BATS_TEST_TMPDIR/journal"
	assert_output "$(printf 'unplanned death: %s (found in a log)\n' 'node-a SIGSEGV' 'router exit 9' 'ddb.service SIGABRT' 'ddb-node@b.service exit 9')"
}

@test "a search for leaks that was interrupted by a kill fails a test only if it has found something" {
	run_tests 1 <<-'END'
		|report() { printf '%s\n' '==ddb-memds==9==Unable to get registers from thread 8.' "$@" >"$TEST_DEATHS/report.ddb-memds.8"; }
		|@test interrupted { report; }
		|@test leak { report '==ddb-memds==8==ERROR: LeakSanitizer: detected memory leaks'; }
	END
	assert_equal "$(verdicts)" "$(printf '%s\n' 'ok interrupted' 'not ok leak')"
	assert_output --partial 'report of a sanitizer: ddb-memds.8'
}

@test "a failed assertion is reported with its text" {
	temp_dir
	gcc -x c -o "$TEMP/ddb-wrong" - <<<$'#include <assert.h>\nint main(int argc, char **argv) { assert(argc == 7); }'
	run_tests 1 <<<"@test assertion { $TEMP/ddb-wrong || true; }"
	assert_equal "$(verdicts)" $'not ok assertion\nwrong SIGABRT'
	assert_output --partial "main: Assertion \`argc == 7' failed"
}

@test "a process that reuses the id of a killed daemon is not taken for that daemon" {
	local killed=('begin 7@2 6@2 100 ddb-router --ready-fd 3' 'sent 7@2 9')
	assert_no_output judge "${killed[@]}" 'begin 7@2 6@2 200 ddb status' 'end 7@2 exit 1'
	assert_no_output judge "${killed[@]}" 'begin 6@2 5@2 200 ddb-trigger' 'end 7@2 exit 1 6@2'
	run -1 judge "${killed[@]}" 'begin 7@2 6@2 200 ddb-memds --ready-fd 3' 'end 7@2 signal 9'
	assert_output --partial 'unplanned death: memds SIGKILL'

	run -0 sh -c 'echo $$; cut -d " " -f 22 /proc/$$/stat; exec ddb --version'
	grep -E "^begin ${lines[0]}@[0-9]+ [0-9@]+ ${lines[1]} ddb --version$" "$TEST_DEATHS/journal"
}

@test "a harness prints its verdict about deaths" {
	run -1 bash -c '. "$DDB_ROOT/t/deaths/watch.bash"; deaths_begin; ddb-memds --ready-fd 1 --no-such-option 2>/dev/null; deaths_verdict some'
	assert_line --index 0 --partial '# unplanned death: memds exit 2'
	assert_line --index 1 'not ok some: no process died unplanned'
}

@test "the search for leaks does not crash on the thread-local storage of a loaded library" {
	temp_dir
	gcc -x c -shared -fPIC -o "$TEMP/library.so" - <<<'_Thread_local char state[8]; char *locate(void) { return state; }'
	gcc -x c -fsanitize=address -o "$TEMP/loader" - <<-'END'
		#include <dlfcn.h>
		#include <sanitizer/lsan_interface.h>
		#include <stdint.h>
		#include <stdio.h>
		#include <stdlib.h>
		int main(int argc, char **argv)
		{
			char *(*locate)(void) = (char *(*)(void))dlsym(dlopen(argv[1], RTLD_NOW), "locate");

			/* Use up a page, so that the storage becomes the first block of the next one. */
			for (int last = 0; !last;) {
				void *block = malloc(8);

				last = (uintptr_t)block % 4096 == 4096 - 16;
				free(block);
			}
			printf("offset %d\n", (int)((uintptr_t)locate() % 4096));
			return __lsan_do_recoverable_leak_check();
		}
	END
	run -0 "$TEMP/loader" "$TEMP/library.so"
	assert_output 'offset 16'
}
