#!/usr/bin/env bats
# cmd/ddb-archive/repo: the same tests over a directory and over a real S3 server (t/tools/s3-server), which S3_SERVER names.
load bash/helpers
load bash/s3

setup_file() {
	s3_start_unless_quick
}

teardown_file() {
	s3_stop
	temp_remove
}

teardown() {
	:
}

# Results of the tool (enum repo_result).
EXISTS=1 ABSENT=2 REFUSED=3

# on KIND: from now on `repo COMMAND...` uses a fresh repository of that kind.
on() {
	echo "on $1" >&2
	case $1 in
	dir) REPO=("dir:$BATS_TEST_TMPDIR/repo") ;;
	s3)
		REPO=(--endpoint "http://127.0.0.1:$(<"$S3/port")" --path-style --retry 5 "s3://test/a.b/$BATS_TEST_NUMBER")
		# Garage has no conditional PUT.
		[ "${S3_SERVER:-}" != garage ] || REPO=(--turns "$BATS_TEST_TMPDIR/turns" "${REPO[@]}")
		;;
	esac
}

repo() {
	"$DDB_ROOT/build/rel/t/tools/repo" "${REPO[@]}" "$@"
}

@test "repository: an object is written once, read, and deleted" {
	for kind in $KINDS; do
		on $kind
		run -$ABSENT repo get t/1
		run -0 repo put t/1 <<<one
		run -0 repo put t/1 <<<one
		run -$EXISTS repo put t/1 <<<two
		run -0 --separate-stderr repo get t/1
		assert_equal "$output$stderr" one
		run -0 repo put empty </dev/null
		run -0 repo list
		assert_output $'0 empty\n4 t/1'
		run -0 repo delete t/1
		run -0 repo delete t/1
		run -$ABSENT repo get t/1
		run -0 repo put t/1 <<<two
	done
}

# bats test_tags=long
@test "repository: 20 MB come back as they were" {
	head -c 20M /dev/urandom >"$BATS_TEST_TMPDIR/large"
	for kind in $KINDS; do
		on $kind
		run -0 repo put large <"$BATS_TEST_TMPDIR/large"
		repo get large | cmp - "$BATS_TEST_TMPDIR/large"
		run -0 repo put large <"$BATS_TEST_TMPDIR/large"
		run -$EXISTS repo put large <<<small
	done
}

@test "repository: a part of an object can be read" {
	for kind in $KINDS; do
		on $kind
		repo put x <<<0123456789
		run -0 repo part x 3 4
		assert_output 3456
		run -0 repo part x 0 11
		assert_output 0123456789
		run ! repo part x 9 3
		run -$ABSENT repo part y 0 1
	done
}

@test "repository: names may have any characters" {
	local name names=("AWSDynamoDB/_started" "a b+c=d&e%25f*(g)!'h'@$,;:/?#i" $'\u00fc/\u20ac.json')
	for kind in $KINDS; do
		on $kind
		for name in "${names[@]}"; do
			run -0 repo put "$name" <<<"$name"
			run -0 repo get "$name"
			assert_output "$name"
		done
		run -0 repo list
		assert_equal "$(cut -d' ' -f2- <<<"$output")" "$(printf '%s\n' "${names[@]}" | LC_ALL=C sort)"
		for name in "${names[@]}"; do
			run -0 repo delete "$name"
		done
		run -0 repo list
		assert_output ''
	done
}

# bats test_tags=long
@test "repository: a list of more than 1,000 objects is whole and in order" {
	local names
	mapfile -t names < <(printf 't/%s\n' a- a. a/b a0 && seq -f 't/n/%05.0f' 1200)
	for kind in $KINDS; do
		on $kind
		echo x | repo put other "${names[@]}" tt >/dev/null
		run -0 repo list t/
		assert_equal "${#lines[@]}" 1204
		assert_equal "$output" "$(printf '2 %s\n' "${names[@]}" | LC_ALL=C sort -k 2)"
		run -0 repo list t/n/ t/n/01198
		assert_output $'2 t/n/01199\n2 t/n/01200'
		run -0 repo list t/n/0000
		assert_equal "${#lines[@]}" 9
	done
}

@test "repository: folders and first names are listed, also of objects with unique names" {
	for kind in $KINDS; do
		on $kind
		run -0 repo add 'a b/1' b/c/1 b/c/2 b-c/1 top <<<one
		run -0 repo folders ''
		assert_output $'a b\nb\nb-c'
		run -0 repo folders b/
		assert_output b/c
		run -0 repo first b/ 1
		assert_output '4 b/c/1'
	done
}

@test "repository: foreign files in a directory are skipped" {
	on dir
	run -0 repo put d/1 <<<one
	cd "$BATS_TEST_TMPDIR/repo"
	mkdir d/.~tmp~ .snapshot
	touch .DS_Store d/.1.Xq3zAb d/.~tmp~/2 .snapshot/1 d/$'\xff' d/$'a\nb'
	mkfifo d/pipe
	ln -s nowhere d/dangling
	ln -s loop d/loop
	run -0 repo list
	assert_output '4 d/1'
	run -0 repo folders ''
	assert_output d
}

@test "repository: of 8 writers that race for a name one wins" {
	local i pids
	for kind in $KINDS; do
		on $kind
		for round in 1 2 3; do
			pids=()
			for i in {1..8}; do
				repo put "race/$round" <<<"$i" >"$BATS_TEST_TMPDIR/$i" 2>/dev/null &
				pids+=($!)
			done
			for i in {1..8}; do
				wait "${pids[i - 1]}" || [ $? -eq $EXISTS ]
			done
			run -0 repo get "race/$round"
			assert_equal "$(cd "$BATS_TEST_TMPDIR" && grep -l put [1-8])" "$output"
		done
	done
}

@test "repository: probe finds all as it should be, and leaves nothing" {
	[ "${S3_SERVER:-}" != garage ] || skip "Garage overwrites what exists, and t/7002 has what probe says"
	for kind in $KINDS; do
		on $kind
		run -0 --separate-stderr repo probe
		assert_empty "$output$stderr"
		run -0 repo list
		assert_output ""
	done
}

@test "repository: a put that is killed in a directory leaves all or nothing" {
	on dir
	for step in write link sync; do
		DDB_FAULT=repo.$step:kill:1 run -137 repo put t/1 <<<one
		run -0 repo list
		[ $step = sync ] && assert_output '4 t/1' || assert_output ''
	done
	run -0 repo put t/1 <<<one
	run -0 ls "$BATS_TEST_TMPDIR/repo/_tmp"
	assert_output ''
}

# The signal comes with one of the parts in which the object is sent; the first has the request's head.
# bats test_tags=long
@test "repository: a put that is killed while it sends to S3 leaves nothing" {
	on s3
	head -c 5M /dev/urandom >"$BATS_TEST_TMPDIR/large"
	for part in 1 2 10; do
		run -137 strace -qq -o /dev/null -e trace=sendto -e "inject=sendto:signal=KILL:when=$part" \
			"$DDB_ROOT/build/rel/t/tools/repo" "${REPO[@]}" put t/1 <"$BATS_TEST_TMPDIR/large"
		run -0 repo list
		assert_output ''
	done
	run -0 repo put t/1 <"$BATS_TEST_TMPDIR/large"
}

# bats test_tags=long
@test "repository: a wrong secret, a wrong key and a missing one are refused at once" {
	on s3
	for command in 'put x' 'get x' 'delete x' list probe; do
		# shellcheck disable=SC2086
		AWS_SECRET_ACCESS_KEY=wrong run -$REFUSED repo $command </dev/null
		assert_output --regexp 'SignatureDoesNotMatch|Invalid signature'
	done
	AWS_ACCESS_KEY_ID=wrong run -$REFUSED repo get x
	assert_output --regexp 'InvalidAccessKeyId|No such key'
	AWS_ACCESS_KEY_ID='' AWS_SECRET_ACCESS_KEY='' HOME=$BATS_TEST_TMPDIR run -$REFUSED repo get x
	assert_output --partial .aws/credentials
	mkdir "$BATS_TEST_TMPDIR/.aws"
	printf '[default]\naws_access_key_id = %s\naws_secret_access_key = %s\n' "$AWS_ACCESS_KEY_ID" "$AWS_SECRET_ACCESS_KEY" \
		>"$BATS_TEST_TMPDIR/.aws/credentials"
	AWS_ACCESS_KEY_ID='' AWS_SECRET_ACCESS_KEY='' HOME=$BATS_TEST_TMPDIR run -0 repo put x </dev/null
	AWS_ACCESS_KEY_ID=wrong HOME=$BATS_TEST_TMPDIR run -0 repo --profile default get x
}

# bats test_tags=long
@test "repository: a bucket that does not exist is an error, not an empty one" {
	on s3
	REPO[-1]=s3://nothing-here
	run repo get x
	assert_output --partial NoSuchBucket
	[ "$status" -ne $ABSENT ]
	run ! repo list
	assert_output --partial NoSuchBucket
}

# bats test_tags=long
@test "repository: with the bucket in the host name" {
	on s3
	REPO=(--endpoint "http://localhost:$(<"$S3/port")" s3://test/host)
	run -0 repo put 'a b' <<<one
	run -0 repo get 'a b'
	assert_output one
	run -0 repo list
	assert_output '4 a b'
}

# bats test_tags=long
@test "repository: over TLS, with the bucket in the host name, and only with the right authority" {
	local url
	[ -s "$S3/port-tls" ] || skip "the tests use TLS with Ceph only"
	on s3
	url=https://localhost:$(<"$S3/port-tls")
	REPO=(--endpoint "$url" --cacert "$S3/ca.pem" s3://test/tls)
	run -0 repo put x <<<one
	run -0 repo get x
	assert_output one
	run -0 repo list
	assert_output '4 x'
	REPO=(--endpoint "$url" s3://test/tls)
	run -$REFUSED repo put x <<<one
	AWS_CA_BUNDLE=$S3/ca.pem run -0 repo put x <<<one
	REPO=(--endpoint "$url" --cacert "$S3/ca.pem" --path-style s3://test/tls)
	run -0 repo get x
	assert_output one
}
