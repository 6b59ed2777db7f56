# shellcheck shell=bash disable=SC2154
# A small archive for the tests of ddb-archive's commands.  Most of them use a copy of it, in a home of their own without a cluster.
# So the archive does not change by itself, and the damage that one test does cannot affect another.

make_music() { # OPTION...: of the cluster
	local i
	cluster_start "$@"
	ddb create music --key artist:S --sort song:S
	ddb create plain --key k:S
	ddb put plain '{"k":"a"}'
	ddb-archive push plain
	for i in 1 2 3 4 5 6; do
		ddb put music "{\"artist\":\"Bach\",\"song\":\"$i\",\"year\":$((1720 + i))}"
		if [ "$i" = 5 ]; then ddb-archive snapshot music; else ddb-archive push music; fi
		# Take the snapshot between two segments, each of which has a successor.
		[ "$i" != 2 ] || ddb-archive backup music --name second >"$TEMP/backup"
		[ "$i" != 4 ] || date -u +%FT%T.%6NZ >"$TEMP/fourth"
	done
	mkdir "$TEMP/kept"
	cp -r "$DDB_HOME/cluster" "$DDB_HOME/archive" "$TEMP/kept"
}

copy_music() {
	CLUSTER_HOME=$DDB_HOME
	export DDB_HOME=$BATS_TEST_TMPDIR/home
	cp -r "$TEMP/kept" "$DDB_HOME"
	BASE=$(echo "$DDB_HOME"/archive/*/t)
}

on_cluster() { # COMMAND...: with the home of the running cluster
	DDB_HOME=$CLUSTER_HOME "$@"
}

# The objects of music.
objects() {
	find "$BASE/$(basename "$(find "$BASE" -path '*/g/*/log/*' | sort | head -n 1 | sed 's#/g/.*##')")" -type f | sort
}

# The partition of music that has all items, and its segments and snapshots.
partition() {
	dirname "$(dirname "$(dirname "$(objects | grep -E '/snap/.*/00000000(-|$)' | tail -n 1)")")"
}

verify() { # EXPECTED-STATUS WHAT-WAS-DONE
	run --separate-stderr ddb-archive verify
	[ "$status" -eq "$1" ] && [ -z "$output" ] && { [ "$1" -eq 0 ] || [[ ${stderr_lines[0]} == "ddb-archive: verify: table "* ]]; } && return
	echo "$2: exit $status: $stderr"
	return 1
}

# with_each COMMAND...: change each object by COMMAND FILE; each time verify must find that.
with_each() {
	local object n=0
	while read -r object; do
		cp "$object" "$BATS_TEST_TMPDIR/before"
		"$@" "$object"
		verify 1 "$* $object"
		cp "$BATS_TEST_TMPDIR/before" "$object"
		n=$((n + 1))
	done < <(objects)
	[ "$n" -ge 6 ]
	verify 0 'as before'
}

flip() { # FILE: one bit in the middle
	local at byte
	at=$(($(stat -c %s "$1") / 2))
	byte=$(od -An -tu1 -j "$at" -N 1 "$1")
	printf %b "\\x$(printf %x $((byte ^ 4)))" | dd of="$1" bs=1 seek="$at" conv=notrunc status=none
}
