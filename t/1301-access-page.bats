#!/usr/bin/env bats
# The example of ddb-access(7) that needs several regions, and ddb's own commands with narrow keys.
load bash/helpers
load bash/keys

setup() {
	temp_dir
	cd "$TEMP" || return 1
}

# bats test_tags=long
@test "ddb-access(7): an export carries keys and roles to another region, and sessions hold there" {
	regions_start us-east-1,eu-west-1
	ddb --region eu-west-1 create music --key id
	ddb key create app --read music >app
	ddb role create editor --trust app --write music
	run -5 as app ddb --region eu-west-1 scan music
	eval "$(page_examples ddb-access.7.md 'Several regions' | grep -o 'ddb key export | ddb .*')"
	as app ddb --region eu-west-1 scan music
	assume app editor >session
	as session ddb --region eu-west-1 put music '{"id":"1"}'
	assert_equal "$(ddb --region eu-west-1 key export)" "$(ddb key export)"
	ddb policy put app --write music
	run -1 ddb --region eu-west-1 key import <(ddb key export)
	assert_output --partial 'user app exists with other policies'
	ddb key export | ddb --region eu-west-1 key import --replace
	as app ddb --region eu-west-1 put music '{"id":"2"}'
}

# bats test_tags=long
@test "--read and --write cover ddb's commands, with a key and with a session; a refusal exits 5" {
	local who words
	cluster_start
	ddb create music --key id --global by-artist=artist
	ddb create other --key id --global by-artist=artist
	ddb tail music --enable --once
	ddb tail other --enable --once
	ddb key create reader --read music >reader
	ddb key create writer --write music >writer
	ddb role create editor --trust reader --write 'mus*'
	assume reader editor >session
	echo '{"id":"1","artist":"Ann"}' >item
	while read -r words; do
		for who in writer session; do
			eval "run -0 as $who ddb ${words//TABLE/music}"
		done
		eval "run -5 as reader ddb ${words//TABLE/music}"
		assert_output --partial 'is not authorized to perform'
	done <<-'END'
		put TABLE <item
		load TABLE item
		update TABLE 1 'SET n = 1'
		del TABLE 2
		sql "UPDATE TABLE SET n = 2 WHERE id = '1'"
		transact <<<'{"put":"TABLE","item":{"id":"3"}}'
	END
	while read -r words; do
		for who in reader writer session; do
			eval "run -0 as $who ddb ${words//TABLE/music}"
			refute_output --partial AccessDenied
		done
		eval "run -5 as session ddb ${words//TABLE/other}"
		assert_output --partial 'is not authorized to perform'
	done <<-'END'
		get TABLE 1
		query TABLE Ann --index by-artist
		scan TABLE
		sql 'SELECT * FROM "TABLE"."by-artist"'
		transact <<<'{"get":"TABLE","key":{"id":"1"}}'
		tail TABLE --from start --once
		dump TABLE -
		desc TABLE
	END
	for words in tables 'drop music --yes' 'tag music a=b' 'backup music --name first'; do
		eval "run -5 as writer ddb $words"
	done
	policy Allow GetItem '"*"' | ddb policy put reader --policy -
	run -5 as reader ddb get music 1
	assert_output --partial 'this command needs dynamodb:DescribeTable'
}
