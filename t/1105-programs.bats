#!/usr/bin/env bats
# ddb executes ddb-up, ddb-admin, ddb-sync, ddb-bench and ddb-web for their commands.
load bash/helpers

setup() {
	temp_dir
	cd "$TEMP" || return
}

teardown() {
	cluster_teardown
}

@test "programs: one that is missing beside ddb is named, although PATH has it" {
	cp "$DDB_TEST_BIN/ddb" .
	for pair in down:up status:admin sync:sync bench:bench web:web; do
		run -2 ./ddb "${pair%:*}" --help
		assert_output --regexp "^ddb: $TEMP/ddb-${pair#*:}: No such file.*install all programs"
	done
	./ddb get --help
}

@test "programs: ddb under the name of another one does not execute itself for ever" {
	cp "$DDB_TEST_BIN/ddb" .
	cp ddb ddb-admin
	ln -s ddb ddb-up
	for command in status down; do
		run -2 timeout "$WAIT_SECONDS" ./ddb $command --help
		assert_output --partial 'a link to another program, or a copy'
	done
}

@test "programs: through a symbolic link the supervisor has the name and the arguments that were typed" {
	local pid
	ln -s "$DDB_TEST_BIN/ddb" .
	export DDB_HOME=$TEMP/home
	./ddb --home home up -d --port 0 --replicas 1 >greeting 3>&-
	assert_file_contains greeting ' \./ddb down'
	pid=$(<home/ddb.pid)
	assert [ "/proc/$pid/exe" -ef "$DDB_TEST_BIN/ddb-up" ]
	assert_equal "$(<"/proc/$pid/comm")" ddb
	assert_equal "$(xargs -0 <"/proc/$pid/cmdline")" './ddb --home home up -d --port 0 --replicas 1'
}

@test "programs: called by their own names, four are their command, and ddb-admin lists its commands" {
	for c in up sync bench web; do
		assert_equal "$("ddb-$c" --help)" "$(ddb $c --help)"
	done
	run -2 ddb-sync --status
	assert_output --partial 'ddb sync: --state FILE is needed'
	export DDB_HOME=$TEMP/home
	ddb-up -d --port 0 --replicas 1 >greeting 3>&-
	assert_file_contains greeting ' ddb down'
	ddb-admin user add app
	assert_equal "$(ddb-admin --help | awk '/^  [a-z]/ { print $1 }')" \
		"$(awk -F '"' '/^COMMAND.* ADMIN,/ { print $2 }' "$DDB_ROOT/common/grammar/commands.def")"
}

@test "programs: pid, descriptors, and blocked and pending signals reach ddb-up" {
	cp "$DDB_TEST_BIN/ddb" .
	cat >ddb-up <<-'END'
		#!/usr/bin/python3 -SE
		import os, signal
		print(os.getpid(), os.read(7, 4).decode(), *(s.name for s in signal.sigpending()))
	END
	chmod +x ddb-up
	run -0 python3 -SE - 7<<<kept <<-'END'
		import os, signal
		signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
		os.kill(os.getpid(), signal.SIGTERM)
		print(os.getpid(), flush=True)
		os.execl("./ddb", "ddb", "up")
	END
	assert_line --index 1 "${lines[0]} kept SIGTERM"
}

@test "programs: a supervisor whose file was replaced still finds ddb to seed a key" {
	mkdir bin
	cp "$DDB_TEST_BIN"/ddb* bin
	echo '{"TableName": "music", "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
		"AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}' >table.json
	PATH=$TEMP/bin:$PATH cluster_start --replicas 1 --isolate --seed table.json
	cp --remove-destination "$DDB_TEST_BIN/ddb-up" bin
	AWS_ACCESS_KEY_ID=ann run -0 --separate-stderr ddb tables
	assert_output music
}

@test "programs: only ddb links the code of templates and dumps" {
	run -0 nm -A "$PLAIN_BIN"/ddb{,-up,-admin,-sync,-bench}
	assert_equal "$(grep -E ' T (template|loader|dump|seed)_' <<<"$output" | cut -d: -f1 | uniq)" "$PLAIN_BIN/ddb"
}

@test "programs: the supervisor's seeder is not offered, and refuses to guess" {
	run -0 ddb help
	refute_output --partial seed--helper
	run -2 ddb seed--helper
	assert_output --partial 'ddb reset --seed'
}

@test "programs: scripts may stand in their place, although they lose the name ddb" {
	cp "$DDB_TEST_BIN/ddb" .
	for pair in up:up down:up sync:sync bench:bench web:web; do
		printf '#!/bin/sh\nexec "%s" "$@"\n' "$DDB_TEST_BIN/ddb-${pair#*:}" >"ddb-${pair#*:}"
		chmod +x "ddb-${pair#*:}"
		run -0 ./ddb --home none "${pair%:*}" --help
		assert_line --index 0 --partial "usage: ddb ${pair%:*} "
	done
	run -2 ./ddb sync
	assert_output "$(ddb sync 2>&1)"
}
