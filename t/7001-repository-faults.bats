#!/usr/bin/env bats
# cmd/ddb-archive/repo against an S3 server that fails as it is told (t/fakes/s3).
load bash/helpers
load bash/s3

# Results of the tool (enum repo_result).
EXISTS=1 ABSENT=2 REFUSED=3 UNAVAILABLE=4 FAILED=5 COLD=9 FULL=10

setup() {
	fake_start
}

teardown() {
	fake_stop
}

repo() {
	"$DDB_ROOT/build/rel/t/tools/repo" --endpoint "http://127.0.0.1:$(<"$FAKE/port")" --path-style --retry 1 s3://test "$@"
}

requests() { # METHOD
	grep -c "^$1 " "$FAKE/seen"
}

@test "repository: a put whose answer is lost has worked, and is not taken for another's" {
	fake_does lose ok
	run -0 repo put x <<<one
	assert_equal "$(requests PUT)" 2
	assert_equal "$(requests GET)" 1
	run -0 repo get x
	assert_output one
	fake_does lose ok
	run -$EXISTS repo put x <<<two
}

@test "repository: a server that is busy is asked again, each time over a new connection" {
	fake_does '503 SlowDown' '503 SlowDown' ok
	run -0 --separate-stderr repo put x <<<one
	assert_empty "$stderr"
	assert_equal "$(requests PUT)" 3
	assert_equal "$(cut -d' ' -f3 "$FAKE/seen" | sort -u | wc -l)" 3
	fake_does '500 InternalError' '429 TooManyRequests' '409 OperationAborted' ok
	run -0 repo get x
	assert_output one
}

# bats test_tags=long
@test "repository: a server that stays away is given up after a while" {
	fake_does '503 SlowDown'
	run -$UNAVAILABLE repo put x <<<one
	assert_output --partial SlowDown
	fake_does hang
	run -$UNAVAILABLE repo get x
	kill "$FAKE_PID"
	wait_for is_dead "$FAKE_PID"
	run -$UNAVAILABLE repo list
}

@test "repository: half an answer is no object" {
	run -0 repo put x <<<0123456789
	fake_does cut ok
	run -0 repo get x
	assert_output 0123456789
	fake_does cut
	run -$UNAVAILABLE --separate-stderr repo get x
	assert_output ""
}

@test "repository: a refusal is final" {
	fake_does '403 AccessDenied'
	run -$REFUSED repo put x <<<one
	assert_equal "$(requests PUT)" 1
}

@test "repository: a wrong clock is corrected once, from the server's" {
	fake_does clock
	run -0 repo put x y <<<one
	assert_equal "$(requests PUT)" 3
	fake_does clock '403 AccessDenied'
	run -$REFUSED repo get x
	assert_equal "$(requests GET)" 2
}

@test "repository: a redirect changes the region, and nothing is sent to where it points" {
	local how
	for how in moved 'moved 307 TemporaryRedirect' 'moved 400 AuthorizationHeaderMalformed'; do
		: >"$FAKE/seen"
		fake_does "$how"
		run -0 repo put x y <<<one
		assert_equal "$(sed -E 's|^PUT /test/. .*/[0-9]{8}/([^/]*)/s3/.*|\1|' "$FAKE/seen" | xargs)" 'us-east-1 eu-north-1 eu-north-1'
		repo delete x
		repo delete y
	done
	: >"$FAKE/seen"
	fake_does restless
	run -$FAILED repo put x <<<one
	assert_output --partial 'the bucket is in the region eu-west-1'
	assert_equal "$(requests PUT)" 2
	refute grep elsewhere "$FAKE/seen"
}

@test "repository: a list that breaks off, or is an error with status 200, is asked for again" {
	run -0 repo put x <<<one
	fake_does garbage error ok
	run -0 repo --retry 30 list
	assert_output '4 x'
	fake_does garbage
	run -$UNAVAILABLE repo --retry 1ms list
	assert_output --partial '200, but the response is not XML'
}

versions() { # PREFIX: the keys in the first page of versions
	curl -s "http://127.0.0.1:$(<"$FAKE/port")/test/?versions&prefix=$1" | { grep -oP '(?<=<Key>)[^<]*' || [ $? -eq 1 ]; } | xargs -r
}

marked() { # the keys whose newest version is a delete marker
	local page after=
	while page=$(curl -s "http://127.0.0.1:$(<"$FAKE/port")/test/?versions&key-marker=$after") && [[ $page == *'<Key>'* ]]; do
		grep -oP '<DeleteMarker><Key>\K[^<]*(?=</Key><VersionId>[^<]*</VersionId><IsLatest>true)' <<<"$page" || :
		after=$(grep -oP '(?<=<Key>)[^<]*' <<<"$page" | tail -n 1)
	done
}

@test "repository: in a versioned bucket a deleted object leaves no version and no marker, unless it was damaged" {
	fake_does versions
	run -0 repo put x x2 <<<one
	for _ in 1 2 3; do
		curl -s -X DELETE "http://127.0.0.1:$(<"$FAKE/port")/test/x"
		repo put x <<<two
	done
	run -0 repo delete x
	assert_output ''
	assert_equal "$(versions x)" x2
	run -0 repo discard x2
	run -$ABSENT repo get x2
	assert_equal "$(versions x)" 'x2 x2'
}

@test "repository: where versions must stay, an object is deleted all the same" {
	fake_does 'versions locked'
	run -0 repo put a b c d <<<one
	for name in a c d; do
		run -0 repo delete $name
		assert_output --regexp 'versions stay: .*403 AccessDenied'
	done
	run -0 repo list
	assert_output '4 b'
	assert_equal "$(marked)" $'a\nc\nd'
}

@test "repository: probe refuses a server that overwrites objects" {
	run -0 repo probe
	fake_does overwrite
	run -$FAILED repo probe
	assert_output --partial overwritten
	run -0 repo list
	assert_output ""
}

@test "repository: where the server overwrites objects, writers take turns, or write nothing" {
	local i pids=()
	fake_does overwrite
	run -0 repo --turns "$BATS_TEST_TMPDIR/turns" put x <<<one
	run -$EXISTS repo --turns "$BATS_TEST_TMPDIR/turns" put x <<<two
	run -0 repo get x
	assert_output one
	for i in {1..20}; do
		repo --turns "$BATS_TEST_TMPDIR/turns" put race <<<"$i" >"$BATS_TEST_TMPDIR/$i" 2>&1 &
		pids+=($!)
	done
	wait "${pids[@]}" || [ $? -eq $EXISTS ]
	assert_equal "$(cd "$BATS_TEST_TMPDIR" && grep -lx 'put race' [0-9]*)" "$(repo get race)"
	run -$FAILED repo --turns '' put y <<<one
	assert_output --partial 'the cluster has several hosts'
	run -$ABSENT repo get y
	run -$FAILED repo --turns /nowhere/turns put y <<<one
	assert_output --partial '/nowhere/turns: No such file'
	run -$FAILED repo --turns "$BATS_TEST_TMPDIR/turns" probe
	assert_output --partial 'only writers with the same home'
}

@test "repository: a server that refuses to overwrite is asked once more, and nobody waits for his turn" {
	run -0 repo --turns /nowhere/turns put x y <<<one
	assert_equal "$(requests PUT)" 4
	run -0 repo --turns '' put z <<<one
	assert_equal "$(requests PUT)" 6
	run -$EXISTS repo --turns '' put z <<<two
}

@test "repository: the test of the server is remembered for an hour, for each bucket" {
	local lock=(--turns '' --notes "$BATS_TEST_TMPDIR")
	run -0 repo "${lock[@]}" put a <<<one
	run -0 repo "${lock[@]}" put b <<<one
	assert_equal "$(requests 'PUT /test/_tmp/once')" 2
	run -0 "$DDB_ROOT/build/rel/t/tools/repo" --endpoint "http://127.0.0.1:$(<"$FAKE/port")" "${lock[@]}" s3://other put a <<<one
	assert_equal "$(requests 'PUT /other/_tmp/once')" 2
	fake_does overwrite
	touch -d '61 minutes ago' "$BATS_TEST_TMPDIR"/archive-server-*
	run -$FAILED repo "${lock[@]}" put c <<<one
	fake_does ok
	run -0 repo "${lock[@]}" put c <<<one
	# A probe that finds the server changed ends the hour early.
	fake_does overwrite
	run -$FAILED repo "${lock[@]}" probe
	run -$FAILED repo "${lock[@]}" put d <<<one
	: >"$FAKE/seen"
	run -$EXISTS repo --turns "$BATS_TEST_TMPDIR/turns" --notes "$BATS_TEST_TMPDIR" put a <<<two
	assert_equal "$(requests PUT)" 0
}

@test "repository: probe accepts a key that may not delete, and leaves two objects however often it runs" {
	fake_is no-delete
	for _ in 1 2 3; do
		run -0 repo probe
		assert_output --partial 'deleting objects is not permitted'
	done
	assert_equal "$(repo list | wc -l)" 2
	fake_is no-delete 'quota 0'
	run -$FULL repo probe
	fake_is no-delete
	fake_does overwrite
	run -$FAILED repo probe
	fake_does ok
	fake_is
	run -0 repo probe
	assert_output ''
}

@test "repository: probes leave one delete marker under Object Lock, and none with versioning alone" {
	fake_is versioned
	run -0 repo probe
	assert_output ''
	assert_no_output versions ''
	fake_is object-lock
	for _ in 1 2 3; do
		run -0 repo probe
		assert_output --partial 'the bucket keeps the versions'
	done
	assert_equal "$(marked | wc -l)" 1
	assert_equal "$(repo list)" '5 probe/kept-versions'
	# The same holds for probes that fail, as on Ceph, which overwrites in a versioned bucket.
	repo discard probe/kept-versions
	fake_does overwrite
	for _ in 1 2 3; do
		run -$FAILED repo probe
	done
	assert_equal "$(marked | wc -l)" 2
}

@test "repository: pages that come twice or empty change no list" {
	run -0 repo put a b c d e </dev/null
	fake_does pages
	run -0 repo list
	assert_output $'0 a\n0 b\n0 c\n0 d\n0 e'
	run -0 repo list '' b
	assert_output $'0 c\n0 d\n0 e'
	assert [ "$(requests GET)" -gt 10 ]
}

# bats test_tags=long
@test "repository: a list without end is an error" {
	fake_does endless
	run -$FAILED repo list
	assert_output --partial 'does not end'
}

@test "repository: a list is whole and sorted, in whatever order the server has it and whatever it ignores" {
	local order ignored
	run -0 repo put a a-b a.z d-1 d/1 d/2 d/e/3 d0/1 z </dev/null
	for order in bytes reversed arbitrary folders seaweedfs; do
		for ignored in '' 'max-keys delimiter start-after'; do
			fake_is "order $order" "ignore $ignored" 'page 2'
			assert_equal "$(repo list | cut -c3- | xargs)" 'a a-b a.z d-1 d/1 d/2 d/e/3 d0/1 z'
			assert_equal "$(repo list a a | cut -c3- | xargs)" 'a-b a.z'
			assert_equal "$(repo list d d-1 | cut -c3- | xargs)" 'd/1 d/2 d/e/3 d0/1'
			assert_equal "$(repo folders '' | xargs)" 'd d0'
			assert_equal "$(repo folders d/ | xargs)" 'd/e'
			assert_equal "$(repo first d/ 9 | cut -c3- | sort | xargs)" 'd/1 d/2 d/e/3'
		done
	done
}

@test "repository: the first name and the folders cost one short page each" {
	run -0 repo add {a,b}/{1..20} </dev/null
	run -0 repo first b/ 1
	assert_output '0 b/1'
	run -0 repo folders ''
	assert_equal "$(cut -d' ' -f2 "$FAKE/lists" | xargs)" '1 2'
}

@test "repository: foreign names and directory markers are skipped, also if they fill pages" {
	local name
	for name in .DS_Store d/ d/.1.Xq3zAb d/.~tmp~/1 d//1 d/%01 d/_tmp/1; do
		curl -sf --path-as-is -X PUT -d '' "http://127.0.0.1:$(<"$FAKE/port")/test/$name"
	done
	run -0 repo put d/1 <<<one
	fake_is 'page 1'
	run -0 repo list
	assert_output '4 d/1'
	run -0 repo first d/ 1
	assert_output '4 d/1'
	run -0 repo folders ''
	assert_output d
}

@test "repository: objects with unique names need no condition, no lock and only one connection" {
	run -0 repo --turns /nowhere/turns add x y z <<<one
	assert_equal "$(requests PUT)" 3
	assert_equal "$(cut -d' ' -f3 "$FAKE/seen" | sort -u | wc -l)" 1
	refute grep if-none-match "$FAKE/headers"
	fake_does lose ok
	run -0 repo add w <<<two
	run -0 repo get w
	assert_output two
}

@test "repository: a full bucket is reported at once, and can be freed" {
	local response
	fake_is 'quota 6'
	run -0 repo put x <<<one
	run -$FULL repo put y <<<two
	run -0 repo delete x
	run -0 repo put y <<<two
	for response in '507 XMinioStorageFull' '400 XMinioAdminBucketQuotaExceeded'; do
		fake_does "$response" ok
		run -$FULL repo put z </dev/null
	done
	fake_does '429 RateQuotaExceeded' ok
	run -0 repo put z </dev/null
}

@test "repository: a cold object is listed as such, and cannot be read" {
	run -0 repo put x y <<<one
	fake_is 'cold /x$'
	run -0 repo first '' 2
	assert_output $'4 x cold\n4 y'
	run -$COLD repo get x
	run -0 repo get y
}

@test "fake bucket: objects expire, a replica keeps what is deleted, and listings step over delete markers" {
	fake_is object-lock 'replica test copy' 'expire ^test/b' 'expire ^test/c 3600'
	run -0 repo put a b c d </dev/null
	run -0 repo delete a
	run -0 repo list
	assert_output $'0 c\n0 d'
	assert_equal "$(tail -n 1 "$FAKE/lists")" '2 2 '
	assert_equal "$(curl -s "http://127.0.0.1:$(<"$FAKE/port")/copy/?list-type=2" | grep -oP '(?<=<Key>)[^<]*' | xargs)" 'a b c d'
}

@test "repository: a space may be a plus in a list" {
	run -0 repo put 'a b+c%20' <<<one
	run -0 repo list
	assert_output '4 a b+c%20'
	assert_equal "$(curl -s "http://127.0.0.1:$(<"$FAKE/port")/test/?list-type=2" | grep -o '<Key>.*</Key>')" '<Key>a+b%2Bc%2520</Key>'
}

@test "repository: a wrong region is named" {
	fake_does '400 AuthorizationHeaderMalformed'
	run -$FAILED repo list
	assert_output --partial 'another region than us-east-1'
}

# 3 x 100,000 bytes at 200,000 a second.
@test "repository: the limit holds for small objects, too" {
	local start=$EPOCHREALTIME
	head -c 100000 /dev/zero >"$BATS_TEST_TMPDIR/some"
	run -0 repo --bytes-per-s 200000 put a b c <"$BATS_TEST_TMPDIR/some"
	assert [ "$(bc <<<"$EPOCHREALTIME - $start >= 1")" -eq 1 ]
}
