#!/usr/bin/env bats
# No routine job makes a backup unreadable for a recovery kit that could read it.  Only `key --rewrite` does.
load bash/helpers

setup() {
	temp_dir
	cd "$TEMP" || return
	mkdir repo
}

teardown() {
	local home
	for home in "$TEMP"/*/cluster; do
		[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -v -n 15 "${home%/cluster}/log/archive.log" || :
		ddb down --home "${home%/cluster}" || :
	done
	temp_remove
}

on() { # HOME COMMAND...
	DDB_HOME=$TEMP/$1 "${@:2}"
}

start() { # HOME [OPTION...]
	on "$1" ddb up -d --port 0 --replicas 1 "${@:2}" >/dev/null 2>&1 3>&-
	on "$1" ddb config set archive-heartbeat 300ms
}

production() { # [OPTION...]
	start real "$@"
	on real ddb config set archive "dir:$TEMP/repo"
	on real ddb create notes --key id --provisioned 5:5
	on real ddb user create ann
	FIRST=$(sed -n 's/^cluster //p' real/cluster)
}

# Make a key, save it in the kit N.kit, write the item N into many segments, and make a backup, whose ARN is in N.arn.
generation() { # HOME N
	local i
	on "$1" ddb-archive key --quiet
	on "$1" ddb kit save "$2.kit"
	for i in $(seq "${WRITES:-20}"); do
		on "$1" ddb put notes "{\"id\":\"$2\",\"i\":$i}"
		on "$1" ddb-archive push notes
	done
	on "$1" ddb backup notes >"$2.arn"
}

# A new cluster with only the kit N.kit lists and restores the backups 1 to N.  It works on a copy of the repository.
kit_restores() { # N RECOVER-STATUS
	local n
	mv repo original
	cp -a original repo
	start drill
	on drill ddb kit load "$1.kit"
	run "-$2" on drill ddb-archive recover
	[ "$2" -eq 0 ] || assert_output --partial 'which the key file does not have'
	on drill ddb get notes "$1"
	for n in $(seq "$1"); do
		wait_for -t 30 has_output -F "$(<"$n.arn")" on drill ddb backup --list --json
		on drill ddb restore "$(<"$n.arn")" --as "back$n"
		assert_equal "$(on drill ddb scan "back$n" --consistent | jq -r .id | sort | xargs)" "$(seq "$n" | xargs)"
	done
	on drill ddb down
	rm -r drill repo
	mv original repo
}

# The kits 1 to N, while HOME is stopped.  All but the newest lack a key that the latest times need.
kits_restore() { # HOME N
	local kit
	on "$1" ddb down
	for kit in $(seq "$2"); do
		kit_restores "$kit" $((kit < $2 ? 3 : 0))
	done
	start "$1"
}

segments() {
	find repo -path '*/log/*' -type f | wc -l
}

has_forked() { # HOME
	has_output -F "take-over --cluster $FIRST" on "$1" ddb status
}

@test "kits: an older kit restores its backup after a rotation and a prune" {
	WRITES=1
	production
	generation real 1
	generation real 2
	on real ddb-archive prune --keep-within 1ms
	on real ddb down
	kit_restores 1 3
}

@test "kits: an older kit recovers all writes before the rotation, also without earlier commits" {
	WRITES=2
	production
	on real ddb recovery notes on
	generation real 1
	generation real 2
	generation real 3
	on real ddb down
	find repo -path '*/commit/*' -type f | sort | tail -n +2 | xargs rm
	kit_restores 2 3
}

@test "kits: a kit from before the first key recovers the plain state, and recover names the missing key as the cause" {
	WRITES=1
	production
	on real ddb put notes '{"id":"plain"}'
	on real ddb backup notes
	on real ddb kit save plain.kit
	generation real 1
	on real ddb down
	start drill
	on drill ddb-archive key --quiet
	on drill ddb kit load plain.kit
	run -3 on drill ddb-archive recover
	assert_output --partial "the archive $FIRST has been encrypted with a key that this cluster does not have"
	refute_output --partial 'damaged or missing'
	assert_equal "$(on drill ddb scan notes --consistent)" '{"id":"plain"}'
}

@test "kits: the error about a missing key names the object once" {
	WRITES=1
	production
	generation real 1
	generation real 2
	on real ddb down
	start drill
	on drill ddb kit load 1.kit
	run -5 on drill ddb-archive restore --cluster "$FIRST" --print notes
	assert_output --regexp "ddb-archive: $FIRST/t/[^ ]* is encrypted with the key"
}

@test "kits: a new snapshot of an idle table does not replace what its backup needs" {
	WRITES=1
	production
	generation real 1
	on real ddb-archive key --quiet
	on real ddb-archive snapshot --old-keys
	on real ddb-archive prune --keep-within 1ms
	on real ddb down
	kit_restores 1 3
}

@test "kits: objects that a copy has kept under a retired key need no key" {
	local old
	WRITES=1
	production
	generation real 1
	old=$(on real ddb-archive key --count --json | jq -r 'select(.state == "current").key')
	generation real 2
	cp -a repo before
	on real ddb-archive key --rewrite --quiet
	touch -d '1 hour ago' real/archive.key
	on real ddb-archive key --remove "$old"
	on real ddb key adopt --archive
	on real ddb kit save 2.kit
	cp -an before/. repo || :
	assert_equal "$(on real ddb-archive key --count --json | jq -r .state | grep -v plain)" current
	on real ddb kit check
}

# bats test_tags=long
@test "kits: an older kit restores its backup after new snapshots, but not after a rewrite" {
	production
	generation real 1
	generation real 2
	on real ddb-archive snapshot --old-keys
	on real ddb-archive prune --keep-within 1ms
	on real ddb down
	kit_restores 1 3

	start real
	on real ddb-archive key --quiet
	run -0 on real ddb-archive key --rewrite
	assert_output --partial 'no longer open the archive'
	assert_output --partial 'the last recovery kit is out of date'
	on real ddb kit save 2.kit
	run -0 on real ddb-archive key --rewrite
	refute_output --partial 'out of date'
	on real ddb down
	kit_restores 2 0
	start drill
	on drill ddb kit load 1.kit
	run -5 on drill ddb-archive recover
}

# bats test_tags=long
@test "kits: each restores its backups after merges, a fork, a recovery and take-overs" {
	local before fork
	production
	on real ddb recovery notes on
	generation real 1
	generation real 2
	on real ddb user create bob # the older kit cannot open the users any more
	before=$(segments)
	on real ddb-archive prune
	assert [ "$(segments)" -lt "$before" ]
	kits_restore real 2

	# The machine is restored from a disk snapshot, so the cluster begins a new timeline.
	on real ddb down
	cp -a real copy
	start real
	on real ddb-archive snapshot notes
	on real ddb down
	start copy
	wait_for has_forked copy
	fork=$(<copy/timeline)
	generation copy 3
	on copy ddb-archive take-over --cluster "$FIRST"
	on copy ddb-archive snapshot --old-keys
	on copy ddb-archive prune --keep-within 1ms
	on copy ddb-archive prune --keep-within 1ms
	kits_restore copy 3

	on copy ddb down
	start next
	on next ddb kit load 3.kit
	on next ddb-archive recover
	generation next 4
	on next ddb-archive take-over --cluster "$fork"
	on next ddb-archive take-over --cluster "$FIRST"
	on next ddb-archive prune --keep-within 1ms
	on next ddb-archive prune --keep-within 1ms
	kits_restore next 4
}

# bats test_tags=long
@test "kits: an older kit restores its backup from an archive of format 1, also after the upgrade" {
	production --format-level 10
	generation real 1
	generation real 2
	on real ddb-archive prune
	kits_restore real 2
	on real ddb upgrade finish
	on real ddb-archive snapshot --old-keys
	on real ddb-archive prune
	assert [ -d "repo/$FIRST/commit" ]
	kits_restore real 2
}

# bats test_tags=long
@test "kits: after the upgrade, an older kit restores its backup although it can read nothing of a later table" {
	WRITES=1
	production --format-level 10
	generation real 1
	on real ddb-archive key --quiet
	on real ddb create later --key id
	on real ddb backup later
	on real ddb upgrade finish
	on real ddb backup later
	on real ddb down
	kit_restores 1 3
}
