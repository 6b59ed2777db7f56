# s3.bash: S3 servers for tests: real ones (t/tools/s3-server), and one that fails as it is told (t/fakes/s3).

# Garage takes no keys of another form.
s3_env() {
	unset "${!AWS_@}" http_proxy https_proxy all_proxy HTTP_PROXY HTTPS_PROXY ALL_PROXY
	export AWS_ACCESS_KEY_ID=GK000000000000000000000001 AWS_REGION=us-east-1
	AWS_SECRET_ACCESS_KEY=$(printf %064d 1)
	export AWS_SECRET_ACCESS_KEY
}

# s3_start: sets and exports S3, a directory with what t/tools/s3-server says of itself.  Its bucket is "test".
# S3_SERVER names the server; without it, Ceph's.  A test that calls this is skipped if the server cannot be had.
# s3_stop belongs in teardown_file.
s3_start() {
	temp_dir
	s3_env
	export S3=$TEMP/s3
	mkdir "$S3"
	"$DDB_ROOT/t/tools/s3-server" "$S3" "${S3_SERVER:-ceph}" >"$S3/log" 2>&1 3>&- &
	export S3_PID=$!
	if wait_for s3_started_or_ended && s3_says port why; then
		[ -s "$S3/port" ] || skip "$(<"$S3/why")"
	else
		echo "the S3 server did not start" >&2
		tail -n 20 "$S3"/*log >&2
		return 1
	fi
}

s3_started_or_ended() {
	s3_says port || is_dead "$S3_PID"
}

# For tests that do the same over a directory and a bucket: sets and exports KINDS.  `make check` sets QUICK, and leaves the bucket out.
s3_start_unless_quick() {
	export KINDS=dir
	[ -z "${QUICK:-}" ] || return 0
	KINDS='dir s3'
	s3_start
}

s3_says() { # FILE...: one of them is there
	local f
	for f; do
		[ ! -s "$S3/$f" ] || return 0
	done
	return 1
}

s3_stop() {
	[ -n "${S3_PID:-}" ] || return 0
	kill "$S3_PID" 2>/dev/null || :
	wait_for is_dead "$S3_PID"
}

# fake_start: sets FAKE, a directory of t/fakes/s3: fake_does WHAT... writes its script, and FAKE/seen is what it was asked.
fake_start() {
	s3_env
	FAKE=$BATS_TEST_TMPDIR/fake
	mkdir "$FAKE"
	fake_does ok
	"$DDB_ROOT/t/fakes/s3" "$FAKE" 3>&- &
	FAKE_PID=$!
	wait_for test -s "$FAKE/port"
}

fake_does() {
	printf '%s\n' "$@" >"$FAKE/script.new"
	mv "$FAKE/script.new" "$FAKE/script"
}

# fake_is RULE...: replaces the rules of the bucket, as in: fake_is object-lock 'delay 200'.  Without rules it is an ordinary one.
fake_is() {
	printf '%s\n' "$@" >"$FAKE/rules.new"
	mv "$FAKE/rules.new" "$FAKE/rules"
}

fake_stop() {
	[ -z "${FAKE_PID:-}" ] || kill "$FAKE_PID" 2>/dev/null || :
}
