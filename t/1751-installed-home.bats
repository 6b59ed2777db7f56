#!/usr/bin/env bats
# Commands that would find no cluster: those that read use /var/lib/ddb, and the others name the option for it.
load bash/helpers
load bash/commands

USING='note: using the installed home, /var/lib/ddb'
GIVE='note: for the installed cluster, give --home /var/lib/ddb'

setup_file() {
	temp_dir
	DDB_HOME_WANTED=$TEMP/lib/ddb cluster_start --replicas 1
	ddb create music --key song
}

teardown_file() {
	cluster_teardown
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	commands_files
	installed true || skip "needs mount namespaces"
}

teardown() {
	:
}

# installed [VARIABLE=VALUE...] COMMAND...: on a machine whose service has this cluster, for a user without any settings.
installed() {
	local map=-r
	[ "$EUID" -ne 0 ] || map=
	# shellcheck disable=SC2016
	unshare -m $map sh -c 'mount --bind "$0" /var/lib && exec "$@"' "$TEMP/lib" \
		env -i "${DEATHS_ENV[@]}" PATH="$PATH" HOME="$PWD" TMPDIR="$PWD" AWS_EC2_METADATA_DISABLED=true "$@" </dev/null 3>&-
}

@test "every command has a line in effects.def, and every command and verb is in the table of these tests" {
	local c verb
	while read -r c; do
		assert grep -qE "^(READS|READS_IF|CHANGES)\(\"$c\"" "$DDB_ROOT/common/grammar/effects.def"
	done < <(commands_built_in)
	for c in $(commands_built_in) archive scrub wal; do
		assert grep -qE "^[a-z]+ +[0-9,]+ +$c( |$)" "$COMMANDS"
		for verb in $(commands_verbs "$c"); do
			assert grep -qE " $c (music )?$verb( |$)" "$COMMANDS"
		done
	done
}

@test "a command that only reads uses the installed home, and says so once on standard error" {
	local line
	while read -r _ _ line; do
		eval "run --separate-stderr installed ddb $line"
		assert_equal "$line: $(grep -c "$USING" <<<"$stderr")" "$line: 1"
		refute_output --partial "$USING"
	done < <(grep '^reads' "$COMMANDS")
	run -0 --separate-stderr installed ddb tables
	assert_output music
	run -0 installed env -u HOME ddb status
	run -0 installed env -u HOME ddb tables
}

@test "a command that changes something fails, and names the option" {
	local line
	while read -r _ _ line; do
		eval "run installed ddb $line"
		assert_regex "$line: $status $output" ": [1-9] .*$GIVE"
		refute_output --partial "$USING"
	done < <(grep '^changes' "$COMMANDS")
	assert_equal "$(ddb tables)" music
	run -2 installed ddb-gac
	assert_output --partial "$GIVE"
	run -0 installed ddb put music '{"song": "Help"}' --home /var/lib/ddb
}

@test "a command that has a home or a server keeps it" {
	elsewhere() {
		run ! installed "$@"
		refute_output --partial /var/lib/ddb
	}
	elsewhere ddb status --home other
	elsewhere DDB_HOME=other ddb status
	elsewhere DDB_HOME=other ddb tables
	elsewhere ddb tables --profile other
	elsewhere ddb tables --endpoint "http://127.0.0.1:$(held_port)"
	run -0 installed ddb env --unset
	refute_output --partial /var/lib/ddb
	mkdir .aws
	for setting in 'credential_process = false' 'sso_session = work'; do
		printf '[default]\n%s\n' "$setting" >.aws/config
		run installed ddb tables
		assert_failure
		refute_output --partial "$USING"
	done
	rm -r .aws
	run -0 installed ddb config set log-level debug
	assert_output --partial "works on $PWD/.ddb, which has no cluster, and not on the installed service"
	assert_output --partial "$GIVE"
	run -0 --separate-stderr installed ddb config get log-level
	assert_output debug
	cp "$DDB_HOME/cluster" .ddb
	elsewhere ddb status
	elsewhere ddb tables
	mv .ddb/{cluster,started}
	elsewhere ddb status
}
