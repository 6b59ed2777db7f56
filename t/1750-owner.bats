#!/usr/bin/env bats
# Root acts as the owner of a home, and other users are told what to do.
load bash/helpers
load bash/commands

OWNER=54321

as() { # UID COMMAND...
	setpriv --reuid "$1" --regid "$1" --clear-groups "${@:2}"
}

# Root works in a directory that is closed to others.  The sources may lie in one, too, so the programs are copied.
setup() {
	need_root
	temp_dir
	chmod 755 "$TEMP"
	as $OWNER test -x "$TEMP" || skip "needs a second user who can reach $TEMP"
	cp -rL "$DDB_TEST_BIN" "$TEMP/bin"
	chmod -R a+rX "$TEMP/bin"
	export PATH=$TEMP/bin:$PATH HOME=$TEMP/root DDB_HOME=$TEMP/lib/ddb
	unset AWS_CONFIG_FILE AWS_SHARED_CREDENTIALS_FILE
	install -d -o $OWNER -g $OWNER -m 750 "$DDB_HOME"
	mkdir -m 700 "$HOME"
	cd "$HOME" || return
	commands_files
}

start() {
	ddb up -d --port "$(held_port)" --replicas 1 "$@" >"$TEMP/up.log" 2>&1 3>&-
}

foreign_files() {
	search_with find "$DDB_HOME" ! \( -uid $OWNER -gid $OWNER \)
}

has_dropped_root() { # STATUS-FILE
	assert_equal "$(awk '/^(Uid|Gid|Groups|CapPrm|CapAmb):/ { for (i = 2; i <= NF; i++) print $i }' "$1" | sort -u | xargs)" \
		"0000000000000000 $OWNER"
}

# bats test_tags=long
@test "every command works for root, with files of its own, and leaves only the owner's files in the home" {
	local codes line
	start
	while read -r _ codes line; do
		eval "run ddb $line" </dev/null 3>&-
		[[ ,$codes, == *,$status,* && $output != *'Permission denied'* ]] || fail "$line: exit code $status: $output"
		assert_no_output foreign_files || fail "after: ddb $line"
	done < <(grep -E '^(reads|changes|works)' "$COMMANDS")
	run -0 ddb-node --rows "$DDB_HOME/node-a"
	assert_no_output foreign_files
	assert_equal "$(stat -c %u keys.out music.dump archive.prom scrub.prom verify.state other.home/tls/host.pem | uniq)" 0
}

@test "the supervisor and the daemons have dropped root for good, and the owner can stop them" {
	local pid
	ddb init --addr "127.78.$((RANDOM % 250)).$((RANDOM % 250 + 1))" --zone a --port "$(held_port)" --secret-file other.key 3>&-
	pid=$(<"$DDB_HOME/ddb.pid")
	for pid in "$pid" $(pgrep -P "$pid"); do
		cat "/proc/$pid/status" || true # a job may have ended
	done >ids
	has_dropped_root ids
	run -0 ddb token create
	run -0 as $OWNER ddb down
	ddb-memds --ready-fd 7 7>ready 3>&- &
	pid=$!
	wait_for test -s ready
	cat /proc/$pid/task/*/status >ids
	kill $pid
	wait $pid
	has_dropped_root ids
	assert_no_output foreign_files
}

@test "a home's key command runs as its owner, and root's own commands as root" {
	local line
	start --encryption-key-command "cat /proc/\$\$/status >$DDB_HOME/ids.\${MARK:-}; test \$HOME = / && echo $(<other.key)"
	for line in tables 'key list' 'archive list' "wal cat $DDB_HOME/node-a/wal" "encrypt cat $DDB_HOME/credentials"; do
		# shellcheck disable=SC2086
		MARK=root run -0 ddb $line
		has_dropped_root "$DDB_HOME/ids.root"
		rm "$DDB_HOME/ids.root"
	done
	mkdir copy
	cp -a "$DDB_HOME"/{cluster,encryption,node-a} copy
	run -2 ddb wal cat copy/node-a/wal
	assert_output --partial 'names a command, which is not run'
	run -0 --separate-stderr ddb run id -u 3>&-
	assert_output 0
	mkdir .aws
	# shellcheck disable=SC2016
	printf '[profile mine]\ncredential_process = id -u >$HOME/uid\n' >.aws/config
	run ddb archive probe --repo s3://bucket --profile mine --endpoint "http://127.0.0.1:$(held_port)"
	assert_equal "$(<uid)" 0
}

@test "a certificate that only root can read is trusted" {
	local port
	need openssl
	port=$(held_port)
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 \
		-keyout "$TEMP/tls.key" -out "$TEMP/tls.pem"
	chown $OWNER "$TEMP"/tls.*
	cp "$TEMP/tls.pem" ca.pem
	start --tls-listen "127.0.0.1:$port" --tls-cert "$TEMP/tls.pem" --tls-key "$TEMP/tls.key"
	AWS_SHARED_CREDENTIALS_FILE=keys.ini run ddb archive list --repo s3://bucket --profile old --path-style \
		--endpoint "https://127.0.0.1:$port" --cacert ca.pem
	assert_output --partial '/bucket/: 400 ' # the router is no S3, but the handshake has succeeded
}

@test "a link in the home does not lead root to a file of its own" {
	start
	echo kept >"$TEMP/precious"
	for name in settings.new out.new; do
		as $OWNER ln -s "$TEMP/precious" "$DDB_HOME/$name"
	done
	as $OWNER ln -s "$HOME" "$DDB_HOME/scrub"
	ddb create music --key song
	run ! ddb key export --out "$DDB_HOME/out"
	assert_output --partial "Permission denied (root acts as uid $OWNER"
	run ! ddb archive status --metrics "$DDB_HOME/out"
	run ! ddb dump music "$DDB_HOME/out"
	run ! ddb config set log-level debug
	run ! ddb scrub pause
	assert_equal "$(<"$TEMP/precious")" kept
	assert_not_exist paused
	as $OWNER ln -sf "$HOME/keys.ini" "$DDB_HOME/credentials"
	run -5 ddb tables
	assert_output --partial 'credentials: Permission denied'
}

@test "root recovers from an archive and keys that only it can read" {
	start
	ddb archive key
	ddb create music --key song
	ddb put music item.json
	ddb key create app --read music
	ddb recovery music on
	ddb archive push
	ddb down
	cp -r "$DDB_HOME"/{archive,archive.key,access.key} .
	find "$DDB_HOME" -mindepth 1 -delete
	start
	run -0 ddb archive recover --repo dir:archive --key-file archive.key --access-key access.key
	run -0 ddb get music Help
	run -0 ddb user show app
	assert_no_output foreign_files
}

# bats test_tags=long
@test "root rotates and drops the host keys in a directory that the owner cannot write" {
	local old
	old=$(ddb encrypt new-key "$TEMP/host.key" | grep -oE '[0-9a-f]{16}')
	start --encryption-key "$TEMP/host.key"
	ddb encrypt new-key "$TEMP/host.key"
	ddb encrypt rotate
	run -0 ddb encrypt drop-key "$old" --yes
	assert_equal "$(as $OWNER grep -c . "$TEMP/host.key")" 1
}

@test "the owner is the user whose cluster it is, by whatever path root comes" {
	ln -s "$DDB_HOME" .ddb
	DDB_HOME='' start
	run -0 ddb node list --home ../lib/ddb
	chown 0 "$DDB_HOME/cluster"
	chmod 644 "$DDB_HOME/cluster"
	run -0 ddb node list
	chown $OWNER "$DDB_HOME/cluster"
	chown 0 "$DDB_HOME"
	chmod 770 "$DDB_HOME"
	run -0 ddb node list
	run -2 setpriv --bounding-set -setuid,-setgid ddb status
	assert_output --partial 'root cannot become that user here'
	ddb down
	cp -a "$DDB_HOME" copy
	run -2 ddb status --home copy
	assert_output --partial 'cannot access one of its parent directories'
	run -0 ddb wal verify copy/node-a/wal
	chown -R 0:0 "$DDB_HOME"
	chown $OWNER "$DDB_HOME"
	start
	assert_equal "$(stat -c %u "$DDB_HOME/port")" 0
}

@test "programs that the owner cannot reach do not start the owner's home" {
	ddb config set log-level debug
	mv "$TEMP/bin" .
	run -2 bin/ddb up -d --port 0 3>&-
	assert_output --partial 'install ddb where that user can run it'
}

@test "a new cluster that needs root's private files is root's, and stays so" {
	local line
	cp -al "$TEMP/bin" .
	for line in 'bin/ddb up' 'bin/ddb up --regions east,west' 'ddb up --credentials keys.ini' 'ddb up --encryption-key other.key'; do
		find "$DDB_HOME" -mindepth 1 -delete
		: >out
		$line --port 0 --replicas 1 >out 2>&1 3>&- &
		wait_for grep 'use it' out
		assert grep "will belong to root, because the owner of that directory cannot read" out
		run -0 ddb node list
		ddb down
		wait $!
		assert_no_output search_with find "$DDB_HOME" -mindepth 1 ! -uid 0
	done
}

@test "the files that root's clients make in a home are the owner's" {
	start
	ddb create music --key song
	ddb tail music --enable --once --state "$DDB_HOME/tail"
	ddb load music item.json --rejects "$DDB_HOME/rejects"
	ddb dump music "$DDB_HOME/music.dump"
	ddb dump --all "$DDB_HOME/all"
	ddb trigger music --once --starting-position TRIM_HORIZON --checkpoint "$DDB_HOME/mark" --on-failure "$DDB_HOME/failed" -- touch called
	assert_exist called
	cd "$DDB_HOME"
	ddb sync music=synced --from-home . --to-home . --once --state sync.state
	assert_no_output foreign_files
	chown 0 mark*
	run -0 ddb trigger music --once --checkpoint mark -- true
}

@test "root reaches each region of a home" {
	start --regions us-east-1,eu-west-1
	ddb create music --key song
	ddb replica music add eu-west-1
	run -0 ddb --region eu-west-1 archive list
	run -0 ddb node list --region eu-west-1
	ddb down --region eu-west-1
	run -0 ddb replica music remove eu-west-1 --lost
	assert_no_output foreign_files
}

@test "another user is told what to do, by every command and daemon" {
	local line advice="Permission denied: this home belongs to uid $OWNER; run this command with sudo"
	start
	chown -R 54322 .
	while read -r line; do
		eval "run as 54322 ddb $line" </dev/null 3>&-
		assert_regex "$line: $status $output" ": 2 .*$advice"
		refute_output --regexp 'kill|no cluster'
	done < <(sed -nE '/<\(/d; s/^(reads|changes) +[^ ]+ +//p' "$COMMANDS"
		printf '%s\n' up 'join --zone a' trace config 'archive agent' autoadmin canary gac hostd memds relay router)
	chmod -R a+rwX "$DDB_HOME"
	for line in status down; do
		run -2 as 54322 ddb $line
		assert_output --partial "$advice"
	done
}

@test "another user who names no home learns that the installed one is closed" {
	unshare -m true || skip "needs mount namespaces"
	for line in status tables down; do
		# shellcheck disable=SC2016
		run ! unshare -m sh -c 'mount --bind "$0" /var/lib && exec "$@"' "$TEMP/lib" \
			setpriv --reuid 54322 --regid 54322 --clear-groups env -i "${DEATHS_ENV[@]}" HOME="$TEMP" "$TEMP/bin/ddb" $line
		assert_output --partial '/var/lib/ddb: Permission denied; for the installed cluster, run this command with sudo'
	done
}
