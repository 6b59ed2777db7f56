# ddb cert: the authority of a cluster, and certificates of its hosts.
load bash/helpers

setup() {
	temp_dir
	export DDB_HOME=$TEMP/home
	mkdir "$DDB_HOME"
	cat >"$DDB_HOME/cluster" <<-'END'
		format 1
		cluster 000102030405060708090a0b0c0d0e0f
		node 1 a zone a addr tls:10.0.0.1:7001 incarnation 1
		node 2 b zone b addr tls:b.example:7001 incarnation 2
		memds tls:10.0.0.1:7002
		router tls:b.example:7004
		router tls:[fd00::2]:7004
	END
}

processes() { # FILE
	ddb cert --list --json | jq -r --arg file "$1" '.[] | select(.file == $file).processes | join(" ")'
}

@test "cert: a host gets what the cluster file has there, in one directory that nobody else can read" {
	ddb cert host b.example fd00::2 --out "$TEMP/b" --role autoadmin
	assert_equal "$(processes tls/issued/b.example.pem)" 'node/2/b autoadmin router tool'
	run -0 openssl verify -x509_strict -CAfile "$TEMP/b/tls/ca.pem" "$TEMP/b/tls/host.pem"
	cmp "$DDB_HOME/cluster" "$TEMP/b/cluster"
	cmp "$DDB_HOME/credentials" "$TEMP/b/credentials"
	assert_no_output search_with find "$TEMP/b" "$DDB_HOME/tls" -type f ! -perm 0600
	assert_no_output search_with find "$TEMP/b" "$DDB_HOME/tls" -type d ! -perm 0700
	run -1 grep -rl 'PRIVATE KEY' "$DDB_HOME/tls/issued"
	assert_no_output search_with find "$TEMP/b" -name 'ca-key*'
}

@test "cert: tls/ is synced after tls/issued is made" {
	need strace
	run -0 strace -y -e trace=/mkdir,fsync ddb cert host b.example --out "$TEMP/b"
	assert_regex "$(grep -A 1 'mkdir.*tls/issued"' <<<"$output")" 'fsync\([0-9]+<[^>]*/tls>'
}

@test "cert: a host gets access.key if there is one" {
	ddb cert host b.example --out "$TEMP/b"
	assert_file_not_exist "$TEMP/b/access.key"
	openssl rand -hex 32 >"$DDB_HOME/access.key"
	ddb cert host b.example --out "$TEMP/b"
	cmp "$DDB_HOME/access.key" "$TEMP/b/access.key"
	assert_equal "$(stat -c %a "$TEMP/b/access.key")" 600
}

@test "cert: the authority is made once, and renewing a host changes only its certificate" {
	run -0 ddb cert
	assert_output --regexp 'tls/ca.pem +20[0-9-]+, in 7300 days'
	cp "$DDB_HOME/tls/ca.pem" "$TEMP/before"
	ddb cert host 10.0.0.1 --days 3
	assert_equal "$(processes tls/host.pem)" 'node/1/a memds tool'
	cp "$DDB_HOME/tls/host.pem" "$TEMP/host"
	ddb cert host 10.0.0.1
	cmp "$DDB_HOME/tls/ca.pem" "$TEMP/before"
	run -1 cmp "$DDB_HOME/tls/host.pem" "$TEMP/host"
	run -0 ddb cert --list
	assert_output --regexp 'tls/host.pem +20[0-9-]+, in 730 days +10.0.0.1'
}

@test "cert: names that are none, homes of other clusters and a missing key are refused" {
	run -1 ddb cert --list
	assert_output --partial 'has no certificates'
	run -2 ddb cert host 'b example'
	assert_output --partial 'neither an IP address nor the name of a host'
	run -2 ddb cert host b.example --role king
	mkdir "$TEMP/other"
	sed 's/^cluster 00/cluster ff/' "$DDB_HOME/cluster" >"$TEMP/other/cluster"
	run -2 ddb cert host b.example --out "$TEMP/other"
	assert_output --partial 'is the home of another cluster'
	assert_file_not_exist "$TEMP/other/tls/host.pem"
	rm "$DDB_HOME/tls/ca-key.pem"
	run -2 ddb cert host b.example
	assert_output --partial "the certificate authority's private key is not here"
}

# What a process with the certificate of $TEMP/other hears when it says that it is a ROLE.
say() { # ROLE ADDRESS MESSAGE...
	"$DDB_ROOT/build/rel/t/tools/say" "$TEMP/other" "$@" 3>&-
}

# It would try to connect for ten seconds.
is_refused() { # REASON ROLE ADDRESS
	"$DDB_ROOT/build/rel/t/tools/say" "$TEMP/other" "$2" "$3" 'metrics{}' >"$TEMP/said" 3>&- &
	wait_for grep -q "$1" "$TEMP/log"
	kill $!
	wait $! || true
	assert [ ! -s "$TEMP/said" ]
}

serve() { # PROGRAM OPTION...
	"$@" --ready-fd 7 7>"$TEMP/ready" 2>>"$TEMP/log" 3>&- &
	SERVING+=($!)
	wait_for test -s "$TEMP/ready"
	rm "$TEMP/ready"
}

@test "cert: a router or a client cannot act as a node or as autoadmin" {
	local node autoadmin elsewhere pid
	SERVING=()
	elsewhere=tls:127.0.0.2:$(held_port 127.0.0.2)              # nobody is there
	node=tls:127.0.0.1:$(held_port)
	autoadmin=tls:127.0.0.1:$(held_port)
	printf '%s\n' 'format 1' 'cluster 000102030405060708090a0b0c0d0e0f' "node 1 a zone a addr $node incarnation 1" "memds $elsewhere" \
		"autoadmin $autoadmin" "router $elsewhere" >"$DDB_HOME/cluster"
	ddb cert host 127.0.0.1
	ddb cert host 127.0.0.2 --out "$TEMP/other"
	assert_equal "$(processes tls/issued/127.0.0.2.pem)" 'memds router tool'
	serve ddb-node --node a --first-life
	serve ddb-autoadmin

	run -0 say router "$node" 'scan{group=1 table=1 schema=1 limit=1}'
	is_refused 'the certificate is not for a node of this name' node "$node"
	is_refused 'the certificate is not for an autoadmin' autoadmin "$node"
	run -1 say router "$node" 'px{group=1 type=1 from=1 to=1 ballot=99}'
	run -1 say router "$node" 'write{group=1 table=1 schema=1}'
	run -1 say tool "$node" 'group_drop{epoch=99 group=1}'
	run -1 say tool "$autoadmin" 'join{number=1 name="a" zone="a" addr="tls:127.0.0.2:7001" attempt=7}'
	for pid in "${SERVING[@]}"; do
		kill "$pid"
		wait "$pid" || true
	done
	grep -q 'only nodes take part in replication' "$TEMP/log"
	grep -q 'only autoadmin writes the catalogue' "$TEMP/log"
	grep -q 'only autoadmin may send commands' "$TEMP/log"
	grep -q 'only nodes join' "$TEMP/log"
}
