#!/usr/bin/env bats
# The grammar that ddb(1) describes, over all commands, on a cluster that all tests here share.
load bash/helpers
shared_cluster

setup() {
	T=tab$BATS_TEST_NUMBER
	cd "$BATS_TEST_TMPDIR" || return
}

# A line for each command: its name and its summary.
commands() {
	ddb help | awk '/^Commands/ { on = 1; next } on && /^ /'
}

# Runs a command on a terminal, and types ANSWER there.
answering() { # ANSWER COMMAND...
	script -qefc "$(printf '%q ' "${@:2}")" /dev/null <<<"$1"
}

@test "every command has one summary, and prints its lists as JSON with -j and --json" {
	local seen=0
	while read -r c summary; do
		mapfile -t help < <(ddb "$c" --help </dev/null)
		assert_equal "$c: ${help[1]}" "$c: $summary"
		if [[ "${help[*]}" == *' --json '* || $summary =~ (^|\ )(list|show|describe)[\ ,] ]]; then
			[[ "${help[*]}" == *' -j, --json '* ]] || fail "ddb $c lacks -j or --json"
		fi
		seen=$((seen + 1))
	done < <(commands)
	assert [ $seen -ge 57 ]
}

@test "every verb has its synonyms, and an unknown verb is refused" {
	local -A also=([add]=create [create]=add [show]='desc describe' [remove]='drop delete' [drop]='remove delete'
		[revoke]='remove drop delete' [clear]='remove drop delete' [host]='add create')
	local seen=()
	# Each line fails before it does anything, with a message that names the verb which was understood.
	while read -r c _; do
		usage=$(ddb "$c" --help </dev/null)
		usage=${usage%%$'\n'*}
		[[ $usage == *[[\ ]list[\ \]]* && $c != tag ]] || continue
		words=("$c")
		[[ $usage != *'] TABLE '* ]] || words+=(music)
		surplus=(a b c d)
		[ "$c" != cert ] || surplus=()
		run -2 ddb "${words[@]}" nonsense
		assert_output --regexp 'must be .*list.*, not "nonsense"'
		for verb in $(grep -oE '[a-z]+' <<<"${usage#*]}"); do
			for word in ${also[$verb]:-}; do
				run -2 ddb "${words[@]}" "$word" "${surplus[@]}"
				assert_output --partial "ddb $c: $verb takes "
			done
		done
		seen+=("$c")
	done < <(commands)
	for c in token index replica fault key user role policy node region cert; do
		[[ " ${seen[*]} " == *" $c "* ]] || fail "ddb $c was not tried"
	done
}

@test "synonyms do what their verbs do" {
	ddb create "$T" --key id
	ddb index "$T" create by-x=x:S
	assert_equal "$(ddb index "$T" list -j | jq -r .IndexName)" by-x
	ddb index "$T" remove by-x
	assert_no_output ddb index "$T" list -j
	ddb user add ann
	assert_equal "$(ddb user describe ann)" "$(ddb user show ann)"
	ddb user drop ann
	run -1 ddb user show ann
	ddb tag "$T" add a=1 b=2 c=3
	ddb tag "$T" delete a c
	assert_equal "$(ddb tag "$T" list)" b=2
	assert_equal "$(ddb tag "$T" b=4 -j)" '{"Key":"b","Value":"4"}'
	run -2 ddb tag "$T" remove
	run -2 ddb tag "$T" list b=5
	run -2 ddb node list --zone z
	assert_output --partial '--zone does not apply to list; --zone is for add'
}

@test "list refuses an option that would change something; --no-wait is harmless" {
	ddb create "$T" --key id
	ddb tag "$T" a=1
	run -2 ddb tag "$T" list --remove a
	assert_output --partial 'does not apply to list'
	ddb index "$T" list --no-wait
	ddb node balance --dry-run --no-wait
	assert_equal "$(ddb tag "$T" list)" a=1
}

@test "describe, delete and version" {
	ddb create "$T" --key id
	ddb put "$T" '{"id": "a"}'
	assert_equal "$(ddb describe "$T" -j | jq -r .TableName)" "$T"
	run -2 ddb delete "$T"
	ddb delete "$T" a
	run -1 ddb get "$T" a
	assert_equal "$(ddb help delete)" "$(ddb del --help)"
	assert_equal "$(ddb version)" "$(ddb --version)"
	run -2 ddb version 2
}

@test "the first example of --help works, and the other programs that ddb help names exist" {
	run -0 sh -ec "$(ddb --help | sed -n '/^example: /,/^$/p' | cut -c 10- | grep -v 'ddb up')"
	assert_output '{"song":"Help","year":1965}'
	for program in archive scrub trigger; do
		ddb help | grep -q "\`ddb $program\`"
		ddb $program --version
	done
}

@test "ttl: a word such as off stays the name of an attribute, with a warning" {
	for word in off ON list; do
		ddb create "$T$word" --key id
		run -0 ddb ttl "$T$word" $word </dev/null
		assert_output --regexp "\"$word\" is interpreted as the name of an attribute.* --off "
		assert_equal "$(ddb ttl "$T$word")" $word
	done
	ddb create "$T" --key id
	run -1 ddb ttl "$T" -j
	assert_equal "$(jq -r .TimeToLiveStatus <<<"$output")" DISABLED
	run -0 ddb ttl "$T" off --yes --json
	assert_equal "$(jq -r .AttributeName <<<"$output")" off
}

@test "ttl and cert: on a terminal they ask about such a word, and no changes nothing" {
	need script bsdutils
	ddb create "$T" --key id
	run -1 answering n ddb ttl "$T" off
	assert_output --partial 'Continue? [y/N]'
	run -1 ddb ttl "$T"
	run -0 answering y ddb ttl "$T" off
	assert_equal "$(ddb ttl "$T")" off
	run -1 answering n ddb cert host add b.example
	assert_output --partial '"add" is interpreted as the name of a host'
	run -1 ddb cert list
	assert_output --partial 'has no certificates'
	assert_file_not_exists "$DDB_HOME/tls/ca-key.pem"
}

@test "list in the place of a table leads to --list, unless a table has that name" {
	for c in backup export; do
		run -1 ddb $c list
		assert_output --partial --list
	done
	for c in import bulk; do
		run ddb $c list </dev/null
		assert_output --partial '--list shows'
	done
	ddb create list --key id
	run -0 ddb backup list
	assert_output --regexp '^arn:.*:table/list/backup/[^ ]*$'
}

@test "backup and recovery print JSON" {
	ddb create "$T" --key id
	assert_equal "$(ddb recovery "$T" -j | jq -r .PointInTimeRecoveryDescription.PointInTimeRecoveryStatus)" DISABLED
	assert_equal "$(ddb recovery "$T" on --days 2 --json | jq .PointInTimeRecoveryDescription.RecoveryPeriodInDays)" 2
	run -0 ddb backup "$T" --json
	assert_equal "$(jq -r .BackupDetails.BackupStatus <<<"$output")" AVAILABLE
	arn=$(jq -r .BackupDetails.BackupArn <<<"$output")
	assert_equal "$(ddb backup -lj "$T" | jq -r .BackupArn)" "$arn"
	assert_equal "$(ddb backup --delete -j "$arn" | jq -r .BackupDetails.BackupArn)" "$arn"
	assert_equal "$(ddb backup "$T" --no-wait -j -n second | jq -r .BackupDetails.BackupName)" second
}

@test "--delimiter is --separator, and --limit is --top" {
	ddb create "$T" --key id
	printf 'id:n\na:1\n' | ddb put "$T" --delimiter :
	printf 'id:n\nb:2\n' | ddb load "$T" --delimiter :
	assert_equal "$(ddb scan "$T" | sort)" $'{"id":"a","n":"1"}\n{"id":"b","n":"2"}'
	printf 'id:n\nc:3\n' | ddb import "$T-new" - --key id --delimiter :
	assert_equal "$(ddb scan "$T-new")" '{"id":"c","n":"3"}'
	run -2 ddb import "$T-bad" /dev/null --key id --separator ::
	assert_output --partial 'expected one character, or the word tab'
	run -1 ddb desc "$T-bad"
	run -2 ddb import new s3://bucket/prefix --key id --separator x
	assert_output --partial "'x' at 'inputFormatOptions.csv.delimiter'"
	ddb put "$T" '[{"id": "c", "v": [1, 0]}, {"id": "d", "v": [0, 1]}]'
	ddb index "$T" add near=v --vector
	assert_equal "$(ddb search "$T" '[1, 0]' --limit 1 | jq -r .id)" c
}

@test "sql prints rows: the columns that a SELECT names, or those of the first page" {
	ddb create "$T" --key id --sort n:N
	ddb put "$T" '[{"id": "a", "n": 1, "f": "=1"}, {"id": "a", "n": 2, "x, y": "1,5", "m": {"k": 7}}]'
	run -0 --separate-stderr ddb sql "select n, \"x, y\",id from $T" --csv
	assert_output $'n,"x, y",id\n1,,a\n2,"1,5",a'
	run -0 --separate-stderr ddb sql "SELECT * FROM $T" --csv -n 1
	assert_output $'f,id,n,m,"x, y"\n\'=1,a,1,,'
	run -0 ddb sql "SELECT f FROM $T" --csv=raw -n 1
	assert_output $'f\n=1'
	run -0 --separate-stderr ddb sql "SELECT n, m.k FROM $T" --tsv
	assert_output $'n\tk\n1\t\n2\t7'
	run -0 ddb sql "SELECT n FROM $T WHERE id = 'b'" --csv
	assert_output n
	run -2 --separate-stderr ddb sql "SELECT n FROM $T WHERE" --csv
	assert_output ''
	run -2 ddb sql "SELECT * FROM $T" --csv --typed
}

@test "sql: an attribute that comes after the first page is reported" {
	ddb create "$T" --key id --sort n:N
	jq -nc '(range(4) | {id: "a", n: ., big: ("x" * 390000)}), {id: "a", n: 9, late: 1}' | ddb put "$T"
	run -3 sh -c "ddb sql 'SELECT * FROM $T' --csv >rows"
	assert_output --partial 'late; name the columns after SELECT'
	assert_equal "$(wc -l <rows)" 6
	assert_equal "$(ddb sql "SELECT n, late FROM $T" --csv | tail -1)" 9,1
}
