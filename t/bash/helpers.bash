# helpers.bash: what the bats files share.  A file begins with
#
#	load bash/helpers
#
# and a test that wants a cluster calls cluster_start; teardown below stops it and removes the directory.  A file whose
# tests share one says
#
#	load bash/helpers
#	shared_cluster
#
# and each of them uses tables of its own.  A test there that stops or signals a process of the cluster calls own_cluster first.  A test that
# makes requests fail, in whatever file, calls expect_faults before it starts its cluster.  t/isolation checks both rules.
# A process of ddb that dies unplanned fails the test; see t/deaths/README.

bats_require_minimum_version 1.5.0
# The libraries' own loaders start 17 processes, which is much of the time of a short test.
for library in bats-support bats-assert bats-file; do
	[ -d "/usr/lib/bats/$library/src" ] || { bats_load_library $library && continue; }
	for part in "/usr/lib/bats/$library"/src/*.bash; do
		# shellcheck source=/dev/null
		. "$part"
	done
done
unset library part

DDB_ROOT=$(cd "${BATS_TEST_DIRNAME:?}/.." && pwd)
export DDB_ROOT
# The programs under test.  The sanitizer pass of `make check-all` names others, and sets SANITIZED.  Those in PLAIN_BIN never have sanitizers.
PLAIN_BIN=$DDB_ROOT/bin
export DDB_TEST_BIN=${DDB_TEST_BIN:-$PLAIN_BIN}
# python3, aws and bats are Debian's.  All other programs are the caller's, because the gcc and node in /usr/bin may be too old.
[ -n "${DDB_TESTS:-}" ] || export PATH="$DDB_TEST_BIN:$DDB_ROOT/t/bash/debian:$PATH"
export LC_ALL=C.UTF-8 NO_COLOR=1 AWS_PAGER=
# What the caller's shell says about clusters and accounts is none of the tests' business.
# MAKEFLAGS names descriptors of a jobserver that bats has taken for itself.
unset MAKEFLAGS MFLAGS MAKELEVEL
unset DDB_FAULT AWS_PROFILE AWS_SESSION_TOKEN AWS_CONFIG_FILE AWS_SHARED_CREDENTIALS_FILE
# This file is read before setup_file, and again by each test, which must know the cluster of setup_file.
[ -n "${DDB_TESTS:-}" ] || unset DDB_HOME
export DDB_TESTS=yes
export DDB_CORES=${DDB_CORES:-2} # new hosts have one router and one node on any machine
# With this, ddb does not see the caller's clusters in /dev/shm.  A test that starts one in memory gives it a TMPDIR of its own.
export TMPDIR=${TMPDIR:-/tmp}

# shellcheck source=t/deaths/hooks.bash
. "${BASH_SOURCE[0]%/*}/../deaths/hooks.bash"

# Only against hanging: the machine may be slow, and its disk may stall.
WAIT_SECONDS=${WAIT_SECONDS:-120}
export NEWEST_LEVEL=11 # the format level of a new cluster

# jq 1.6 prints the number 2.0 as 2, and jq 1.7 as it was given.  This filter makes the second like the first.
short_numbers() {
	sed -E 's/([0-9])\.0\>/\1/g'
}

# A directory on a real file system (an fsync on tmpfs proves nothing), with a path short enough for sockets.
# Sets and exports TEMP; the same one when called again.
temp_dir() {
	local base=${DDB_TEST_TMP:-/var/tmp}
	if [ -z "${TEMP:-}" ]; then
		TEMP=$(mktemp -d "$base/ddb-t.XXXXXX") || return 1
		export TEMP
	fi
}

temp_remove() {
	[ -z "${TEMP:-}" ] || [ -n "${KEEP:-}" ] || rm -rf "$TEMP"
	unset TEMP
}

# wait_for [-t SECONDS] COMMAND...: run COMMAND again and again until it succeeds; fails after WAIT_SECONDS.
# Polling takes CPU from the processes that the test waits for.  So the pauses grow from 50 to 500 ms, and after a slow COMMAND the pause is
# as long as COMMAND took, up to 2 s.  For example, `ddb status` makes a TLS handshake with each process of a cluster on several hosts.
wait_for() {
	local seconds=$WAIT_SECONDS end pause=50 nap wait_for_began
	if [ "$1" = -t ]; then
		seconds=$2
		shift 2
	fi
	end=$((SECONDS + seconds))
	until wait_for_began=${EPOCHREALTIME/./} && "$@" >/dev/null 2>&1; do
		if [ "$SECONDS" -ge "$end" ]; then
			"$@" >&2 && return 0                # the last try shows its output
			echo "not within $seconds s: $*" >&2
			return 1
		fi
		nap=$(((${EPOCHREALTIME/./} - wait_for_began) / 1000))
		nap=$((nap > 2000 ? 2000 : nap > pause ? nap : pause))
		printf -v nap '%d.%03d' $((nap / 1000)) $((nap % 1000))
		sleep "$nap"
		pause=$((pause < 490 ? pause + 10 : 500))
	done
}

now_ms() {
	echo $((${EPOCHREALTIME/./} / 1000))
}

# figure WHAT LIMIT-MS MS...: times that somebody wants.  They are printed.  Only `make soak ONLY=figures` judges their median by LIMIT-MS,
# because it has the machine for itself.  A test with figures has the tag figure, and its name says what it checks without them.
figure() {
	local what=$1 limit=$2
	shift 2
	echo "# $what: $* ms, of at most $limit" >&3
	[ -z "${JUDGE_FIGURES:-}" ] || [ "$(printf '%s\n' "$@" | sort -n | sed -n "$((($# + 1) / 2))p")" -le "$limit" ]
}

# A zombie counts once its other threads have ended: process 1 may reap it late, or never.
is_dead() { # PID
	local stat fields
	read -r stat 2>/dev/null <"/proc/$1/stat" || return 0
	read -ra fields <<<"${stat##*) }"
	[ "${fields[0]}" = Z ] && [ "${fields[17]}" -le 1 ]
}

# The process of this test's cluster, as `pid_of ddb-memds`, `pid_of ddb-node a` or `pid_of 'ddb-archive agent'`.  Fails if there is none.
pid_of() { # PROGRAM [NODE]
	pgrep -o -f -- "^([^ ]*/)?(really-)?$1 --home $DDB_HOME( |\$)${2:+.*--node $2( |\$)}"
}

# The node loses its disk, and starts again.  It is stopped first, or it would restore its files.
wipe_node() { # NODE
	local pid
	pid=$(pid_of ddb-node "$1")
	kill -STOP "$pid"
	mv "$DDB_HOME/node-$1" "$(mktemp -d -p "$TEMP")"
	kill -KILL "$pid"
}

# No process of this test's cluster is left.
nobody() {
	! pgrep -f -- "--home $DDB_HOME --ready-fd"
}

# The test stops, kills or breaks something.  Its clusters have the product's own timers, and post repeats what fails meanwhile.
expect_faults() {
	FAULTS=yes
}

# daemon_options PROGRAM OPTION...: this daemon of the test's clusters gets these options, too, from its next start on.
# Prefer an option of cluster_start, or `ddb config set`.  This is for options that are no settings, for programs of earlier
# versions, and for all homes of a test at once.
# `ddb up` starts the programs that lie beside it, so PATH then begins with a directory of such programs.  They stand for those that PATH had.
daemon_options() {
	temp_dir || return 1
	local bin=$TEMP/with-options plain file
	if [ ! -d "$bin" ]; then
		hash -r                                  # it may know the ddb of an earlier cluster
		plain=$(command -v ddb) || return 1
		mkdir "$bin"
		ln -s "${plain%/*}" "$bin/plain"
		ln -s "${plain%/*}"/ddb-* "$bin"
		for file in "$plain"{,-up,-admin}; do    # these look beside their own file; earlier versions have only ddb
			rm -f "$bin/${file##*/}"
			[ ! -e "$file" ] || ln "$file" "$bin" 2>/dev/null || cp "$file" "$bin"
		done
		PATH=$bin:$PATH
	fi
	rm "$bin/$1"
	printf '#!/bin/sh\nexec %s "$@" %s\n' "'$(readlink "$bin/plain")/$1'" "${*:2}" >"$bin/$1"
	chmod +x "$bin/$1"
}

# break_archive: puts a file in the archive's place, since no permission stops root.  Fails if a job has made the directory again meanwhile.
break_archive() {
	rm -rf "$DDB_HOME/archive" && touch "$DDB_HOME/archive" && [ -f "$DDB_HOME/archive" ]
}

# archive_rows [OPTION...] [PREFIX]: the keys in the archive's manifest (t/tools/rows).
archive_rows() {
	"$DDB_ROOT/build/rel/t/tools/rows" "$@"
}

# archive_has STATE [COUNT]: so many of the archive's tables are followed, or dropped, or have intents.  The default is one or more.
# It fails, also with a COUNT of 0, if the manifest cannot be read or has no tables.
archive_has() {
	local rows n
	rows=$(archive_rows --state table/) || return
	n=$(grep -cw "$1" <<<"$rows") || :
	[ "$n" -eq "${2:-$n}" ] && [ "$n" -ge "${2:-1}" ]
}

# preload NAME: the programs that the test starts from now on load the library t/tools/preload/NAME.c, too.
preload() {
	local library=$DDB_ROOT/build/rel/t/tools/$1.so
	[ -f "$library" ] || fail "there is no $library; \`make tools\` builds it" || return 1
	[[ $LD_PRELOAD == *"$library"* ]] || LD_PRELOAD+=:$library
}

# own_clocks: each daemon that the test starts from now on has a wall clock of its own, also after a restart.  The clocks are called
# node-a, node-b, ..., router, autoadmin and archive (the agent and its jobs).  `TEST_CLOCK=NAME COMMAND` runs a command by the clock NAME,
# which may be a new one.  A router refuses signatures from a clock that is 15 minutes off: `TEST_CLOCK=router post ...` signs by its own.
own_clocks() {
	temp_dir && mkdir -p "$TEMP/clocks" || return 1
	export TEST_CLOCKS=$TEMP/clocks
	preload clock
}

# clock_set NAME OFFSET: this clock is at once so far from the machine's, as 0, +50ms, +2s, +5m or -1h.  The offset of the clock `all` is
# added to every clock, also to that of the commands that the test runs, such as date and curl.  The test's shell keeps the machine's time.
clock_set() {
	local -A us=([ms]=1000 [s]=1000000 [m]=60000000 [h]=3600000000)
	[[ $2 =~ ^(0|([-+][1-9][0-9]*)(ms|s|m|h))$ ]] || fail "clock_set: $2 is no offset such as +50ms or -1h" || return 1
	ln -s -- $((BASH_REMATCH[2] * us[${BASH_REMATCH[3]:-s}])) "$TEST_CLOCKS/$1.new" && mv -T "$TEST_CLOCKS/$1.new" "$TEST_CLOCKS/$1"
}

# cluster_start [OPTION...]: a cluster of its own, ready to serve, at a port that stays the test's when the cluster restarts.
# OPTIONs go to ddb up.
# Tables are not held to their provisioned throughput unless THROTTLE is set: most tests make small ones and put much into them.
# Unless the test expects faults, a machine that stands still for some seconds causes none: no lease ends, and a table is ready when its
# change is answered.
# Sets and exports TEMP, DDB_HOME, DDB_PORT and what ddb env says.
cluster_start() {
	temp_dir || return 1
	export DDB_HOME=${DDB_HOME_WANTED:-$TEMP/home}
	[ -n "${THROTTLE:-}" ] || set -- --no-throttle "$@"
	if [ -z "${FAULTS:-}" ] && [ ! -d "$TEMP/with-options" ]; then
		daemon_options ddb-node --lease 10s
		daemon_options ddb-autoadmin --table-wait 8s
	fi
	if ! ddb up -d --home "$DDB_HOME" --port "$(held_port)" "$@" >"$TEMP/up.log" 2>&1 3>&-; then
		echo "ddb up failed:" >&2
		cluster_logs >&2
		return 1
	fi
	DDB_PORT=$(<"$DDB_HOME/port")
	export DDB_PORT
	eval "$(ddb env)"
}

# regions_start A,B,... [OPTION...]: as cluster_start, with these regions behind DDB_PORT.  DDB_HOME and AWS_REGION are those of A.
# `ddb --region B COMMAND` and `AWS_REGION=B post ...` reach B.  `ddb down --region B` stops one region, and `ddb up --region B` starts it.
regions_start() {
	cluster_start --regions "$@"
}

region_home() { # REGION
	if [ -d "$DDB_HOME/regions/$1" ]; then echo "$DDB_HOME/regions/$1"; else echo "$DDB_HOME"; fi
}

# own_cluster [OPTION...]: in a file with a shared cluster, this test goes on with one of its own.  The file's teardown ends it.
own_cluster() {
	PATH=${PATH#"$TEMP/with-options:"}
	unset TEMP
	OWN_CLUSTER=yes
	cluster_start "$@"
}

# Ends what cluster_start began; fails, after killing, if it does not leave by itself.
cluster_stop() {
	local pid
	[ -n "${DDB_HOME:-}" ] && [ -f "$DDB_HOME/ddb.pid" ] || return 0
	pid=$(<"$DDB_HOME/ddb.pid")
	[ -n "$pid" ] || return 0
	kill -TERM "$pid" 2>/dev/null || return 0
	wait_for is_dead "$pid" && return 0
	kill -KILL "$pid" 2>/dev/null
	return 1
}

# From now on ddb's nodes keep so little log that a replica which comes back needs a snapshot.
little_log() { # [NODE-OPTION...]
	daemon_options ddb-node --collect 1M --watermark 2M --segment 8M "$@"
}

cluster_logs() {
	[ ! -f "${TEMP:-}/up.log" ] || sed 's/^/up: /' "$TEMP/up.log"
	[ -z "${DDB_HOME:-}" ] || [ ! -d "$DDB_HOME/log" ] || tail -n 20 "$DDB_HOME"/log/* 2>/dev/null
	[ -z "${DDB_HOME:-}" ] || [ ! -d "$DDB_HOME/regions" ] || tail -n 20 "$DDB_HOME"/regions/*/log/* 2>/dev/null
}

cluster_teardown() {
	local rc=0
	cluster_stop || rc=1
	temp_remove
	return $rc
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	cluster_teardown
}

# shared_cluster: one cluster for all tests of the file.  A file that needs more beforehand defines its own setup_file
# after this, which begins with cluster_start.
shared_cluster() {
	setup_file() {
		cluster_start
	}

	teardown_file() {
		cluster_teardown
	}

	teardown() {
		[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
		[ -z "${OWN_CLUSTER:-}" ] || cluster_teardown
	}
}

# endpoint_start: a server that answers from a script instead of a cluster (t/fakes/endpoint); ddb's commands go there.
# endpoint_stop belongs in teardown.
endpoint_start() {
	temp_dir
	unset "${!AWS_@}" DDB_HOME
	export HOME=$TEMP AWS_ACCESS_KEY_ID=AKIDEXAMPLE AWS_SECRET_ACCESS_KEY=wJalrXUtnFEMI AWS_REGION=eu-central-1
	: >"$TEMP/seen"
	"$DDB_ROOT/t/fakes/endpoint" "$TEMP" 3>&- &
	ENDPOINT_PID=$!
	wait_for test -s "$TEMP/port" || return 1
	AWS_ENDPOINT_URL_DYNAMODB=http://127.0.0.1:$(<"$TEMP/port")
	export AWS_ENDPOINT_URL_DYNAMODB
}

endpoint_stop() {
	kill "$ENDPOINT_PID" 2>/dev/null || :
	temp_remove
}

# answers LINE...: what it does next, a line a request; the last one again and again.
answers() {
	printf '%s\n' "$@" >"$TEMP/script.new"
	mv "$TEMP/script.new" "$TEMP/script"
}

# Debian's CLI, which knows no AWS_ENDPOINT_URL; what pip installed is used only where there is no other.
awscli() {
	local aws=/usr/bin/aws
	[ -x "$aws" ] || aws=aws
	command "$aws" --endpoint-url "http://127.0.0.1:$DDB_PORT" --region "${AWS_REGION:-us-east-1}" --output json "$@"
}

# A test that expects faults asks again for what the service could not do for the moment, as SDKs do, unless ONCE is set.
# After an InternalServerError nobody knows whether it was done: then only what may be done twice.
is_to_be_repeated() { # ANSWER TARGET BODY
	case $1 in
	*'#ServiceUnavailable"'*) ;;
	*'#InternalServerError"'*) [[ $2 =~ ^(Get|Put|Delete|BatchGet)Item$|^(Query|Scan|TransactGetItems)$|^(Describe|List) && $3 != *Condition* ]] ;;
	*) return 1 ;;
	esac
}

# curl to the router, the answer's body on stdout: post TARGET BODY [CURL-OPTION...], signed with the cluster's key.
post() {
	if [ -n "${FAULTS:-}" ] && [ -z "${ONCE:-}" ]; then
		post_again "$@"
	else
		post_once "$@"
	fi
}

post_again() {
	local answer rc=0 end=$((SECONDS + WAIT_SECONDS))
	answer=$(post_once "$@") || rc=$?
	while is_to_be_repeated "$answer" "$@" && [ $SECONDS -lt $end ]; do
		rc=0
		sleep 0.3
		answer=$(post_once "$@") || rc=$?
	done
	printf '%s' "$answer"
	return $rc
}

post_once() {
	local target=$1 body=$2
	shift 2
	curl -sS --aws-sigv4 "aws:amz:${AWS_REGION:-us-east-1}:dynamodb" \
		--user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" -H 'Content-Type: application/x-amz-json-1.0' \
		-H "X-Amz-Target: DynamoDB_20120810.$target" --data-binary "$body" "$@" "http://127.0.0.1:$DDB_PORT/"
}

# The lines of the examples in a page of man/, or of those under a heading.
page_examples() { # PAGE [HEADING]
	"$DDB_ROOT/t/examples" lines "$DDB_ROOT/man/$1" "${@:2}"
}

# What `run` has just got from post is this refusal.
refused() { # TYPE MESSAGE
	assert_equal "$(jq -r '[(.__type | sub(".*#"; "")), .message] | join(": ")' <<<"$output")" "$1: $2"
}

active() { # TABLE
	[[ $(post DescribeTable "{\"TableName\":\"$1\"}") == *'"TableStatus":"ACTIVE"'* ]]          # to start jq costs more than to ask
}

# Each replica has applied what the leader knows to be chosen.  Until there is a leader, nobody knows what that is.
# `ddb status` shows reports that may be older than the last write, so this also asks the nodes themselves.
# A node that does not respond is judged by its last report.
applied() {
	local now
	now=$(sed -nE 's/^node .* addr ([^ ]+).*/\1/p' "$DDB_HOME/cluster" |
		xargs -I@ "$DDB_ROOT/build/rel/t/tools/say" "$DDB_HOME" tool @ 'node_status{}' |
		sed -nE 's/^group_state\{group=([0-9]+) .* committed=([0-9]+) applied=([0-9]+) .*/{"group":\1,"committed":\2,"applied":\3}/p' |
		jq -sc .) || :
	ddb status --json | jq -e --argjson now "$now" '
		def agree: map(.committed, .applied) | unique | length == 1;
		.cluster.tables | length > 0 and all(.[].partitions[]; .group as $group |
			(.replicas | any(.[]; .role == "leader") and length == 3 and agree) and ($now | map(select(.group == $group)) | agree))'
}

# restart_with_runs [OPTION...]: restarts the cluster, whose rows then lie in runs, and in no node's memory.  OPTIONs go to ddb up.
restart_with_runs() {
	wait_for stores_have_all
	ddb down
	cluster_start "$@"
	wait_for ddb status -q
}

# A node that stops flushes only what it has applied.
stores_have_all() {
	applied && stores_are_idle
}

stores_are_idle() {
	ddb metrics | awk '/^ddb_(node_unapplied_entries|store_queued_bytes)/ { n++; s += $2 } END { exit n == 0 || s > 0 }'
}

# held_port [ADDRESS]: a port that is this test's until it ends.  Connections are refused until a daemon of the test listens there.
held_port() {
	"$DDB_ROOT/build/rel/t/tools/ports" $$ "${1:-127.0.0.1}"
}

need_root() {
	[ "$EUID" -eq 0 ] || skip "needs root"
}

# need COMMAND [PACKAGE]: the Debian package has the command's name if none is given.
need() {
	command -v "$1" >/dev/null || skip "needs $1: apt-get install ${2:-$1}"
}

need_node() {
	command -v node >/dev/null || skip 'needs Node.js; see "What tests need" in INSTALL'
}

# need_installed VARIABLE INSTALLER ARG...: sets VARIABLE to the path that INSTALLER prints.  INSTALLER is a script in t, such as
# tools/packages.  It exits with 3 if this machine lacks what it needs, and the test is then skipped.  An installation that fails is a failure.
need_installed() {
	local installer_output installer_status=0
	installer_output=$("$DDB_ROOT/t/$2" "${@:3}" 3>&-) || installer_status=$?
	[ $installer_status -ne 3 ] || skip "$installer_output"
	[ $installer_status -eq 0 ] || fail "t/${*:2}: exit status $installer_status: $installer_output" || return 1
	printf -v "$1" %s "$installer_output"
}

need_npm() { # PACKAGE
	[ -d "$DDB_ROOT/t/sdk/node_modules/$1" ] || skip "needs $1 of npm: npm ci --prefix t/sdk"
}

# shellcheck source=t/bash/assertions.bash
. "${BASH_SOURCE[0]%/*}/assertions.bash"
# shellcheck source=t/bash/tracing.bash
. "${BASH_SOURCE[0]%/*}/tracing.bash"
