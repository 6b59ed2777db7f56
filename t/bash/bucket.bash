# bucket.bash: a distant bucket for a cluster's archive, whose requests a test can count, delay, hold and refuse (t/tools/s3-proxy).
# A file loads bash/helpers first.  The teardown below replaces the one of helpers.bash.
#
#	bucket_start; cluster_start --replicas 1; bucket_use
load bash/s3

# bucket_start: sets BUCKET, the proxy's directory, and BUCKET_ARCHIVE, the words behind "archive" in a cluster file.
# The server is that of s3_start if the test has called that, and else t/fakes/s3.  Each test has a prefix of its own.
# HOME becomes a directory with the bucket's key, so start clusters afterwards.
bucket_start() {
	temp_dir
	s3_env
	[ -n "${S3:-}" ] || fake_start
	BUCKET=$(mktemp -d "$TEMP/bucket.XXXXXX")
	BUCKET_URL=s3://test/${BUCKET##*.}
	BUCKET_SERVER_PORT=$(<"${S3:-$FAKE}/port")
	export HOME=$BUCKET
	mkdir "$HOME/.aws"
	printf '[bucket]\naws_access_key_id=%s\naws_secret_access_key=%s\n' "$AWS_ACCESS_KEY_ID" "$AWS_SECRET_ACCESS_KEY" >~/.aws/credentials
	chmod 600 ~/.aws/credentials
	"$DDB_ROOT/t/tools/s3-proxy" "$BUCKET" "$BUCKET_SERVER_PORT" 3>&- &
	BUCKET_PID=$!
	wait_for test -s "$BUCKET/port"
	BUCKET_ARCHIVE=("$BUCKET_URL" endpoint "http://127.0.0.1:$(<"$BUCKET/port")" region us-east-1 profile bucket path-style)
}

bucket_stop() {
	[ -z "${BUCKET_PID:-}" ] || kill "$BUCKET_PID" 2>/dev/null || :
	fake_stop
}

# The running cluster of DDB_HOME archives there from now on.
bucket_use() {
	ddb config set archive "${BUCKET_ARCHIVE[@]}" >/dev/null
}

# bucket_set delay MS, bucket_set hold REGEX, bucket_set refuse REGEX.  Without a value the setting ends.
bucket_set() {
	echo "${2:-}" >"$BUCKET/$1.new"
	mv "$BUCKET/$1.new" "$BUCKET/$1"
}

bucket_forget() {
	: >"$BUCKET/requests"
}

# bucket_count [REGEX]: the number of such requests since bucket_forget.
bucket_count() {
	grep -cE -- "${1:-.}" "$BUCKET/requests" || :
}

bucket_saw() { # REGEX
	grep -qE -- "$1" "$BUCKET/requests"
}

# bucket_at_once [REGEX]: the most requests that were delayed together when such a request came.
bucket_at_once() {
	grep -E -- "${1:-.}" "$BUCKET/requests" | awk '$NF > most { most = $NF } END { print most + 0 }'
}

# bucket_repo ARGUMENT...: t/tools/repo on the archive's objects, past the proxy.
bucket_repo() (
	s3_env
	"$DDB_ROOT/build/rel/t/tools/repo" --endpoint "http://127.0.0.1:$BUCKET_SERVER_PORT" --path-style "$BUCKET_URL" "$@"
)

teardown() {
	local rc=0
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	[ -z "${BUCKET:-}" ] || rm -f "$BUCKET"/{delay,hold,refuse}
	cluster_stop || rc=1
	bucket_stop
	s3_stop
	temp_remove
	return $rc
}
