#!/usr/bin/env bats
# The archive brings back the users, roles and keys of a lost cluster.
load bash/helpers
load bash/access_feed

# The object with the newest records.  Older ones stay until the next prune.
keyring() {
	find "$DDB_HOME/archive" -path '*/access/*' -type f | sort | tail -n 1
}

is_not() { # KEYRING
	[ -f "$(keyring)" ] && differs "$1" keyring && [[ $(keyring) == */$(archive_rows access/)-* ]]
}

lose_cluster() {
	cluster_stop
	mv "$DDB_HOME/archive" "$DDB_HOME/access.key" "$TEMP"
	rm -r "$DDB_HOME"
	cluster_start
}

@test "archive: recover brings back keys, roles, policies and the mode, but keys only with the old access.key" {
	local key denied revoked before roles
	cluster_start
	ddb create music --key id
	key=$(new_key app --read music)
	denied=$(new_key guest --read music)
	revoked=$(new_key app)
	ddb role create deploy --trust app --write music
	deny_reading guest | ddb policy put table/music --policy -
	ddb-archive backup music
	ddb-archive push
	before=$(date +%s.%N)
	ddb key revoke "${revoked%%:*}"
	ddb policy mode log
	ddb-archive push
	roles=$(ddb role show deploy --json)
	assert_equal "$(archive_rows access/ | wc -l)" 1
	run -0 ddb-archive status
	assert_line --partial 'the users (2) and roles (1) with their policies, and the access keys (2)'
	lose_cluster

	run -3 ddb-archive recover --repo "dir:$TEMP/archive" --to-time "$before"
	assert_line --partial 'recovered 2 users, 1 role and 0 keys'
	assert_line --partial "cannot recover 2 access keys without the lost cluster's access.key"
	assert_line --partial 'only logged the requests that its policies deny'
	assert_equal "$(ddb role show deploy --json)" "$roles"
	assert_equal "$(ddb policy mode)" log
	ddb policy mode enforce
	run -2 ddb-archive recover --repo "dir:$TEMP/archive" --no-tables --access-key "$DDB_HOME/access.key"
	assert_output --partial "is not the lost cluster's access.key"
	run -0 ddb-archive recover --repo "dir:$TEMP/archive" --no-tables --access-key "$TEMP/access.key" --merge --dry-run
	assert_output --partial 'would recover 0 users, 0 roles and 2 keys'
	gets UnrecognizedClientException "$key"
	ddb-archive recover --repo "dir:$TEMP/archive" --no-tables --access-key "$TEMP/access.key" --merge
	wait_for gets OK "$key"
	gets AccessDeniedException "$denied"
	gets UnrecognizedClientException "$revoked"

	ddb key revoke "${key%%:*}"
	run -3 ddb-archive recover --repo "dir:$TEMP/archive" --no-tables --access-key "$TEMP/access.key"
	assert_line --partial "key ${key%%:*} of user app is not recovered"
	gets UnrecognizedClientException "$key"
}

# bats test_tags=long
@test "archive: the agent archives keys by itself; damage is found and mended; no key goes to another user of the same name" {
	local key first
	cluster_start
	key=$(new_key app --read music)
	wait_for is_not ''
	first=$(keyring)
	cp "$first" "$TEMP/first"
	ddb key create web --read music >/dev/null
	wait_for is_not "$first"
	cp "$TEMP/first" "$first"
	ddb-archive prune
	is_not "$first"

	ddb-archive verify
	truncate -s -1 "$(keyring)"
	run -1 ddb-archive verify
	assert_output --partial 'is damaged, so the users, roles and keys cannot be recovered'
	ddb policy mode log
	ddb-archive mend
	ddb-archive push
	ddb-archive verify
	ddb-archive prune # deletes the damaged object
	ddb-archive verify --checksums

	lose_cluster
	cp -p "$TEMP/access.key" "$DDB_HOME"
	ddb user create app --write music
	run -3 ddb-archive recover --repo "dir:$TEMP/archive" --merge
	assert_line --partial 'adding user web'
	assert_line --partial 'user app is not recovered, nor are its access keys: this cluster already uses that name'
	assert_line --partial 'recovered 1 user, 0 roles and 1 key'
	assert_equal "$(ddb policy mode)" enforce
	gets UnrecognizedClientException "$key"
}
