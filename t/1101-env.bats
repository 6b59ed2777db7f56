#!/usr/bin/env bats
# ddb env: what a shell gets, in every shell that is here; and ddb itself: commands, help, completion.
load bash/helpers

setup() {
	temp_dir
	unset "${!AWS_@}"
	export DDB_HOME="$TEMP/it's a \\home" HOME=$TEMP
	mkdir -p "$DDB_HOME" "$TEMP/bin"
	printf 'format 1\ncluster 000102030405060708090a0b0c0d0e0f\nregion eu-north-1\n' >"$DDB_HOME/cluster"
	install -m 600 /dev/null "$DDB_HOME/credentials"
	printf '[default]\naws_access_key_id = AKIA\naws_secret_access_key = a+b/c=\n' >"$DDB_HOME/credentials"
	echo 12345 >"$DDB_HOME/port"
	# An aws that says how it was called.
	printf '#!/bin/sh\nprintf "%%s|" "$@"\necho\nexit 7\n' >"$TEMP/bin/aws"
	chmod +x "$TEMP/bin/aws"
	PATH=$TEMP/bin:$PATH
}

teardown() {
	temp_remove
}

shells() {
	local s
	for s in sh dash bash zsh ksh busybox; do
		[ "$s" = busybox ] || ! command -v "$s" >/dev/null || echo "$s"
	done
}

in_shell() { # SHELL TEXT
	"$1" -c 'eval "$(ddb env)"; '"$2"
}

@test "env: every variable is there, quoted for any shell" {
	for s in $(shells); do
		run -0 in_shell "$s" 'env'
		assert_line "AWS_ENDPOINT_URL=http://127.0.0.1:12345"
		assert_line "AWS_ENDPOINT_URL_DYNAMODB=http://127.0.0.1:12345"
		assert_line "AWS_ACCESS_KEY_ID=AKIA"
		assert_line "AWS_SECRET_ACCESS_KEY=a+b/c="
		assert_line "AWS_REGION=eu-north-1"
		assert_line "AWS_DEFAULT_REGION=eu-north-1"
		assert_line "AWS_EC2_METADATA_DISABLED=true"
		assert_line "DDB_HOME=$DDB_HOME"
	done
}

@test "env: a shell that stops at errors and at unset variables survives it" {
	for s in $(shells); do
		run -0 "$s" -c 'set -eu; eval "$(ddb env)"; eval "$(ddb env --unset)"; echo "${AWS_REGION-none} ${DDB_HOME-none}"'
		assert_output "none none"
	done
}

@test "env: what leads to another account or endpoint goes, and --unset leaves nothing" {
	export AWS_{PROFILE,DEFAULT_PROFILE,SESSION_TOKEN,SECURITY_TOKEN,CREDENTIAL_EXPIRATION,ACCESS_KEY,SECRET_KEY}=old
	export AWS_{ROLE_ARN,WEB_IDENTITY_TOKEN_FILE,ENDPOINT_URL_{STS,DYNAMODB_STREAMS},USE_{FIPS,DUALSTACK}_ENDPOINT}=old
	run -0 in_shell sh env
	refute_line --regexp '^AWS_.*=old$'
	assert_line AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=false
	run -0 in_shell sh 'eval "$(ddb env --unset)"; env'
	refute_line --regexp '^AWS_'
}

@test "env: aws gets the endpoint for DynamoDB only, and everything else as it is" {
	local e=--endpoint-url\|http://127.0.0.1:12345\|
	for s in $(shells); do
		run -7 in_shell "$s" 'aws dynamodb put-item --item "{ \"a\": 1 }"'
		assert_output "${e}dynamodb|put-item|--item|{ \"a\": 1 }|"
		run -7 in_shell "$s" 'aws --region x --output=json --debug dynamodb list-tables'
		assert_output "${e}--region|x|--output=json|--debug|dynamodb|list-tables|"
		run -7 in_shell "$s" 'aws dynamodbstreams list-streams'
		assert_output "${e}dynamodbstreams|list-streams|"
		run -7 in_shell "$s" 'aws sts get-caller-identity'
		assert_output "${e}sts|get-caller-identity|"
		run -7 in_shell "$s" 'aws s3 ls dynamodb'
		assert_output "s3|ls|dynamodb|"
		run -7 in_shell "$s" 'aws --profile dynamodb s3 ls'
		assert_output "--profile|dynamodb|s3|ls|"
		run -7 in_shell "$s" 'aws dynamodb list-tables --endpoint-url http://other'
		assert_output "dynamodb|list-tables|--endpoint-url|http://other|"
		run -7 in_shell "$s" 'aws --endpoint-url=http://other dynamodb list-tables'
		assert_output "--endpoint-url=http://other|dynamodb|list-tables|"
		run -7 in_shell "$s" 'aws --version'
		assert_output "--version|"
		run -7 in_shell "$s" 'aws dynamodb wait skip:x ""'
		assert_output "${e}dynamodb|wait|skip:x||"
		run -7 in_shell "$s" 'AWS_ENDPOINT_URL_DYNAMODB=http://mine; aws dynamodb list-tables'
		assert_output "--endpoint-url|http://mine|dynamodb|list-tables|"
		run -0 in_shell "$s" 'set -- keep; aws s3 ls >/dev/null || :; echo "$1 ${ddb_service-unset}"'
		assert_output "keep unset"
	done
}

@test "env: fish" {
	run -0 ddb env --fish
	assert_line "set -gx AWS_REGION 'eu-north-1';"
	assert_line "set -gx DDB_HOME '$TEMP/it\\'s a \\\\home';"
	command -v fish >/dev/null || return 0
	run -0 fish -c 'ddb env --fish | source; env; aws dynamodb list-tables; aws s3 ls'
	assert_line "DDB_HOME=$DDB_HOME"
	assert_line "--endpoint-url|http://127.0.0.1:12345|dynamodb|list-tables|"
	assert_line "s3|ls|"
}

@test "env: no cluster, or one that is not running, prints nothing to evaluate" {
	rm "$DDB_HOME/port"
	run -4 --separate-stderr ddb env
	assert_output ""
	assert_regex "$stderr" 'is not running'
	run -2 --separate-stderr ddb env --home "$TEMP/none"
	assert_output ""
	run -2 --separate-stderr ddb env --home "$DDB_HOME/credentials"
	assert_regex "$stderr" 'Not a directory'
	run -2 ddb env --sh --fish
	for c in 'env --unset' 'env --help' help; do
		run -9 bash -c "ddb $c >/dev/full"
		assert_output 'ddb: standard output: No space left on device'
	done
}

@test "ddb: an unknown command is a program of that name, found beside ddb first" {
	printf '#!/bin/sh\necho "path $0 $*"\n' >"$TEMP/bin/ddb-zzz"
	chmod +x "$TEMP/bin/ddb-zzz"
	run -0 ddb zzz --home x y
	assert_output "path $TEMP/bin/ddb-zzz --home x y"
	mkdir "$TEMP/other"
	cp "$DDB_TEST_BIN/ddb" "$TEMP/other"
	printf '#!/bin/sh\necho "beside $DDB_HOME $AWS_REGION"\n' >"$TEMP/other/ddb-zzz"
	chmod +x "$TEMP/other/ddb-zzz"
	run -0 "$TEMP/other/ddb" --home /h --region r zzz
	assert_output "beside /h r"
	run -0 ddb wal --version
	assert_output --partial ddb-wal
}

@test "ddb: what it does not know is exit 2, with a guess" {
	run -2 ddb statsu
	assert_output "ddb: unknown command \"statsu\" (did you mean status?); try ddb --help"
	run -2 ddb ../x
	run -2 ddb help nonsense
	run -2 ddb
	run -2 ddb --region
}

# bats test_tags=long
@test "ddb: help lists the commands, and each has its own" {
	run -0 ddb help
	help=$output
	assert_line --regexp '^  up +run a cluster'
	assert_equal "$(ddb help help)" "$help"
	commands=$(awk '/^Commands/ { on = 1; next } on && /^ / { print $1 }' <<<"$help" | grep .)
	for c in $commands; do
		run -0 ddb help "$c"
		assert_line --index 0 --partial "usage: ddb $c"
		assert_equal "$(ddb "$c" --help)" "$output"
		run -2 ddb "$c" --no-such-option
	done
}

@test "ddb: --help shows the common commands on one screen, and points to ddb help" {
	run -0 ddb --help
	assert_equal "$(ddb -h)" "$output"
	assert [ "$(wc -l <<<"$output")" -lt 24 ]
	assert [ "$(wc -L <<<"$output")" -lt 80 ]
	assert_output --partial '`ddb help` lists all commands'
	commands=$(grep -oP '^  \K[a-z]+(, [a-z]+)*' <<<"$output" | tr -d ,)
	assert [ "$(wc -w <<<"$commands")" -ge 20 ]
	ddb help >"$TEMP/all"
	for c in $commands; do
		assert_file_contains "$TEMP/all" "^  $c "
	done
	# The completion takes the global options from here.
	assert_equal "$(grep -oE -- '--[a-z]+' <<<"$output" | sort -u)" "$(sed '/^Commands/,$d' "$TEMP/all" | grep -oE -- '--[a-z]+' | sort -u)"
}

@test "ddb: help groups the commands by task, in DynamoDB's words" {
	group_of() { ddb help | awk -v c="$1" '/^[A-Z].*:$/ { title = $0 } /^  [a-z]/ && $1 == c { print title }'; }
	assert_equal "$(group_of up)" 'Run a cluster:'
	assert_equal "$(group_of index)" 'Tables:'
	assert_equal "$(group_of query)" 'Items:'
	assert_equal "$(group_of restore)" 'Backups and bulk data:'
	assert_equal "$(group_of status)" 'Monitor a cluster:'
	assert_equal "$(group_of upgrade)" 'Change a cluster:'
	run -0 ddb help
	assert_line --regexp '^  tail .*stream'
	assert_line --regexp '^  restore .*backup'
	assert_line --regexp '^  limits .*capacity'
}

# bats test_tags=long
@test "ddb: every command has a manual page, with its options and no others" {
	ddb help | awk '/^Commands/ { on = 1; next } on && /^ / { print $1 }' | while read -r c; do
		assert_file_exists "$DDB_ROOT/man/ddb-$c.1"
	done
	for page in "$DDB_ROOT"/man/ddb-*.1; do
		name=${page##*/ddb-}
		[[ ! -x $DDB_TEST_BIN/ddb-${name%.1} || $name =~ ^(up|sync|bench|web).1$ ]] || continue
		if [ "$name" = local.1 ]; then                   # DynamoDB Local's options have one dash, and capitals
			diff <(ddb local --help | grep -oP -- '^ +(-., )?--\K[\w-]+' | sort) <(grep '^\.It Fl' "$page" | grep -oP 'Fl -?\K\w[\w-]+' | sort)
			continue
		fi
		# Examples may have other commands behind or before a pipe.
		others=$(comm -23 <(ddb help | awk '/^Commands/ { on = 1; next } on && /^ / { print $1 }' | sort) \
			<(grep -oE '\bCm [a-z][a-z0-9-]*' "$page" | cut -c 4- | sort -u) | paste -sd '|')
		mandoc -T ascii "$page" | sed -E "s/.\x08//g; s/\bddb( ($others)|-node|-scrub|-archive) [^|]*//g" >"$TEMP/text"
		grep -oE '\bCm [a-z][a-z0-9-]*' "$page" | sort -u | while read -r _ c; do
			ddb help | grep -q "^  $c " || continue
			ddb "$c" --help </dev/null || :
		done | grep -oE -- '(^|[ ,])--[a-z0-9-]+' | grep -oE -- '--.*' | sort -u >"$TEMP/help"
		grep -oE -- '--[a-z0-9-]+' "$TEMP/text" | sort -u >"$TEMP/page"
		if [[ $name =~ ^(init|join).1$ ]]; then          # they also take the options of ddb up, and their pages name some
			ddb up --help | grep -oE -- '--[a-z0-9-]+' | grep -xFf - "$TEMP/page" | sort -u -o "$TEMP/help" "$TEMP/help" -
		fi
		# --help and --version are described once, for all programs; --endpoint-url is the AWS CLI's.
		run -0 diff <(grep -vxE -- '--(help|version)' "$TEMP/help") <(grep -vxE -- '--(help|version|endpoint-url)' "$TEMP/page")
	done
}

@test "ddb: bash completes commands, options and directories" {
	complete_line() {
		bash --norc -c '
			source "$1"; shift
			COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
			_ddb
			printf "%s\n" "${COMPREPLY[@]}"' - "$DDB_ROOT/contrib/completion/ddb" "$@"
	}
	run -0 complete_line ddb sta
	assert_output status
	run -0 complete_line ddb up --eph
	assert_output --ephemeral
	run -0 complete_line ddb --home x up --det
	assert_output --detach
	run -0 complete_line ddb --home "$TEMP/bi"
	assert_output "$TEMP/bin"
	run -0 complete_line ddb help dow
	assert_output down
	run -0 complete_line ddb index music a
	assert_output add
	run -0 complete_line ddb tag music rem
	assert_output remove
	run -0 complete_line ddb archive recov
	assert_output recover
	run -0 complete_line ddb key rot
	assert_output rotate
	run -0 complete_line ddb encrypt --home x ro
	assert_output rotate
	run -0 complete_line ddb policy mode enf
	assert_output enforce
	run -0 complete_line ddb node balance of
	assert_output off
}
