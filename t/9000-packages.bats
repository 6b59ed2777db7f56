#!/usr/bin/env bats
# The Debian packages, and the container image that is made of them.  Nothing is installed on this machine:
# dpkg installs the packages under a directory, and t/tools/container runs the services of compose files with runc.
# bats file_tags=long
load bash/helpers
load bash/hosts
load bash/kubelet
load bash/tour
load bash/web_api

setup_file() {
	"$DDB_ROOT/contrib/install-deps" package
	temp_dir
	"$DDB_ROOT/contrib/deb" "$TEMP/deb"
	"$DDB_ROOT/contrib/image" "$TEMP/deb" "$TEMP/image"
	VERSION=$(ddb --version | sed 's/.* //')
	export VERSION
	skopeo copy -q "docker-archive:$TEMP/image/ddb-$VERSION.tar" "dir:$TEMP/blobs"
}

teardown_file() {
	temp_remove
}

setup() {
	root=$BATS_TEST_TMPDIR/root
	project=$TEMP/project
	export DDB_HOME=$BATS_TEST_TMPDIR/home
}

# runc removes a container and its control group when the first process has ended.
is_removed() { # SERVICE
	! compgen -G "$project/runc/$1-*"
}

containers_start() { # [HOST...]
	need runc
	unshare --mount true 2>/dev/null || skip 'runc needs root, and does not run in a chroot'
	findmnt -t cgroup,cgroup2 -O rw >/dev/null || skip 'runc needs control groups that it may write'
	hosts_start "$@"
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || [ ! -f "$project/log" ] || cat "$project/log"
	[ ! -f "$project/log" ] || deaths_in_log <"$project/log"
	cluster_stop
	hosts_stop
	wait_for is_removed "*"
	rm -rf "$TEMP/pids" "$project"
}

# dpkg with $root as its /.  The libraries that the packages depend on are this machine's.
installer() { # DPKG-OPTION...
	need systemd-sysusers systemd-standalone-sysusers
	need systemd-tmpfiles systemd-standalone-tmpfiles
	mkdir -p "$root"/etc "$root"/var/lib/dpkg/{info,updates,alternatives}
	touch "$root/var/lib/dpkg/status"
	dpkg --root="$root" --log=/dev/null --force-script-chrootless --force-depends "$@"
}

# The main job, with a cluster whose programs are in DIR.
main_job() { # DIR
	(
		PATH=$1:/usr/bin:/bin
		assert_equal "$(command -v ddb)" "$1/ddb"
		ddb up -d --port 0 --any-key 3>&-
		eval "$(ddb env)"
		ddb status
		ddb sync --help
		ddb bench --help
		serves_page
		ddb create music --key artist:S
		ddb put music '{"artist":"Bach","song":"Air"}'
		assert_equal "$(ddb get music Bach | jq -r .song)" Air
		assert_equal "$(readlink "/proc/$(<"$DDB_HOME/ddb.pid")/exe")" "$1/ddb-up"
	)
}

@test "lintian has nothing to say about the packages" {
	run -0 lintian --allow-root --fail-on error,warning "$TEMP"/deb/*.deb
	assert_output ''
}

@test "packages: a debugger can find the symbols of a program by its build id" {
	local id
	id=$(readelf -n "$PLAIN_BIN/ddb-node" | sed -n 's/.*Build ID: //p')
	run -0 dpkg-deb -c "$TEMP"/deb/*-dbgsym_*.deb
	assert_output --partial "/usr/lib/debug/.build-id/${id:0:2}/${id:2}.debug"
}

@test "packages: once installed they run the main job" {
	need_root
	installer -i "$TEMP"/deb/ddb{,-"$VERSION"}_*.deb
	assert_equal "$(readlink "$root/usr/bin/ddb")" ../lib/ddb/current/ddb
	assert_equal "$(readlink "$root/usr/lib/ddb/current")" /etc/alternatives/ddb
	assert_equal "$(readlink "$root/etc/alternatives/ddb")" "/usr/lib/ddb/$VERSION"
	assert_equal "$(stat -c %a "$root/var/lib/ddb")" 750
	assert grep -q '^ddb:' "$root/etc/passwd"
	assert grep -q '^ExecStart=/usr/bin/ddb up' "$root/usr/lib/systemd/system/ddb.service"
	main_job "$root/usr/lib/ddb/$VERSION"
}

@test "packages: the tour" {
	need_root
	installer -i "$TEMP"/deb/ddb{,-"$VERSION"}_*.deb
	cd "$BATS_TEST_TMPDIR"
	PATH=$root/usr/lib/ddb/$VERSION:${PATH//"$DDB_TEST_BIN:"/}
	ddb up -d --port 0 3>&-
	assert [ "/proc/$(<"$DDB_HOME/ddb.pid")/exe" -ef "$root/usr/lib/ddb/$VERSION/ddb-up" ]
	QUICK=1 tour
}

@test "packages: another version is installed beside the first, and runs when it is chosen" {
	need_root
	local next=0.99.0 tree=$BATS_TEST_TMPDIR/next
	installer -i "$TEMP"/deb/ddb{,-"$VERSION"}_*.deb

	# The same programs under another version's name.
	dpkg-deb -R "$TEMP"/deb/ddb-"$VERSION"_*.deb "$tree"
	mv "$tree/usr/lib/ddb/$VERSION" "$tree/usr/lib/ddb/$next"
	mv "$tree/usr/share/doc/ddb-$VERSION" "$tree/usr/share/doc/ddb-$next"
	sed -i "s/${VERSION//./\\.}/$next/g" "$tree"/DEBIAN/*
	dpkg-deb -b "$tree" "$BATS_TEST_TMPDIR/next.deb"
	installer -i "$BATS_TEST_TMPDIR/next.deb"
	assert [ -x "$root/usr/lib/ddb/$VERSION/ddb" ]
	assert [ -x "$root/usr/lib/ddb/$next/ddb" ]
	assert_equal "$(readlink "$root/etc/alternatives/ddb")" "/usr/lib/ddb/$VERSION"

	update-alternatives --root "$root" --set ddb "/usr/lib/ddb/$next"
	assert_equal "$(readlink "$root/etc/alternatives/ddb")" "/usr/lib/ddb/$next"
	installer --remove "ddb-$next"
	assert_equal "$(readlink "$root/etc/alternatives/ddb")" "/usr/lib/ddb/$VERSION"
}

@test "packages: data stays when they are purged, and they say where" {
	need_root
	installer -i "$TEMP"/deb/ddb{,-"$VERSION"}_*.deb
	echo precious >"$root/var/lib/ddb/data"
	run -0 installer --purge ddb
	assert_output --partial '/var/lib/ddb has data and stays'
	assert [ -f "$root/var/lib/ddb/data" ]
}

blob() { # JQ-PATH
	echo "$TEMP/blobs/$(jq -r "$1.digest" "$TEMP/blobs/manifest.json" | cut -d : -f 2)"
}

@test "image: it serves any key at port 8000, and keeps its data in /data" {
	assert_equal "$(jq -c '.config | [.Entrypoint, .Cmd, .Volumes, .ExposedPorts, .StopSignal]' "$(blob .config)")" \
		'[["ddb"],["up","--any-key","--open-to-network","--listen","0.0.0.0:8000"],{"/data":{}},{"8000/tcp":{}},"SIGTERM"]'
	assert_equal "$(jq -c .config.Env "$(blob .config)")" '["PATH=/usr/local/bin:/usr/bin","DDB_HOME=/data"]'
}

@test "image: its programs find all libraries in it, and run the main job" {
	mkdir "$root"
	tar -C "$root" --no-same-owner -xf "$(blob '.layers[0]')"
	assert [ -x "$root/usr/bin/ddb" ]
	assert [ -x "$root/bin/sh" ]
	assert grep -q llhttp "$root"/usr/share/doc/*llhttp*/copyright

	local loader program
	loader=$(echo "$root"/lib*/ld-linux*.so*)
	for program in "$root"/usr/bin/*; do
		run -0 "$loader" --inhibit-cache --library-path "$(echo "$root"/usr/lib/*-linux-gnu)" --list "$program"
		assert_output --partial libc.so.6
		refute_line --regexp '=> (/usr)?/lib|not found'
	done
	main_job "$root/usr/lib/ddb/$VERSION"
}

# --- compose files.  The service dynamodb-local runs on the host a, its client on b.

# The lines of the service, on stdin.
compose_file() {
	[ -d "$project" ] || containers_start a b
	mkdir -p "$project"
	{
		printf 'services:\n  dynamodb-local:\n    image: ddb\n'
		sed 's/^/    /'
	} >"$project/compose.yaml"
}

container() { # up | health | exec COMMAND...
	on a "$DDB_ROOT/t/tools/container" "$project/compose.yaml" dynamodb-local "$@"
}

# A new container: only volumes are left of the one before.
compose_create() {
	local folder=$project/dynamodb-local
	rm -rf "$folder"
	mkdir -p "$folder/rootfs"
	tar -C "$folder/rootfs" --numeric-owner -xf "$(blob '.layers[0]')"
	cp "$(blob .config)" "$folder/image.json"
}

compose_up() {
	compose_create
	container up >"$project/log" 2>&1 3>&- &
	service=$!
	wait_for test -s "$project/dynamodb-local/pid"
	cp "$project/dynamodb-local/pid" "$TEMP/pids/a.service"
	wait_for container health
}

compose_down() {
	kill -TERM "$(<"$TEMP/pids/a.service")"
	wait "$service"
	rm "$TEMP/pids/a.service"
}

processes() { # PGREP-OPTION...
	pgrep --ns "$(<"$TEMP/pids/a.service")" --nslist pid "$@"
}

# ddb on the other host, which knows the service by its name.
client() { # ARGUMENT...
	echo '10.77.0.1 dynamodb-local' >"$project/hosts"
	# shellcheck disable=SC2016
	AWS_ACCESS_KEY_ID=DUMMY AWS_SECRET_ACCESS_KEY=DUMMY on b unshare -m sh -ec 'mount --bind "$0" /etc/hosts; exec "$@"' "$project/hosts" \
		ddb --endpoint "http://dynamodb-local:${port:-8000}" --region eu-west-1 "$@"
}

# An item outlives its container, and all processes are this user's.
keeps_items_as() { # UID
	compose_up
	client create music --key artist:S
	client put music '{"artist":"Bach"}'
	compose_down
	compose_up
	assert_equal "$(client get music Bach)" '{"artist":"Bach"}'
	assert_equal "$(ps -o uid= --pid "$(processes -d ,)" | tr -d ' ' | sort -u)" "$1"
	if grep -q 'each access key and region has its own' "$project/log"; then
		assert_regex "$(container exec ddb tables 2>&1)" 'has no tables in'
	else
		assert_equal "$(container exec ddb tables)" music
	fi
}

# From now on NAME runs this command on the host a.
on_a_as() { # NAME COMMAND...
	local words=(nsenter -n -t "$(<"$TEMP/pids/a")" "${@:2}")
	printf '#!/bin/bash\nexec %s "$@" 3>&-\n' "${words[*]@Q}" >"$BATS_TEST_TMPDIR/$1"
	chmod +x "$BATS_TEST_TMPDIR/$1"
}

@test "image: the tour, with every ddb in a container" {
	# The shell keeps the container beyond `ddb down`.
	compose_file <<-END
		entrypoint: [sh, -c, "ddb-up -d; sleep infinity & wait"]
		volumes: ["./volume:/data"]
	END
	compose_up
	assert_equal "$(stat -c %u "$project/volume/cluster")" 8000
	on_a_as ddb "$DDB_ROOT/t/tools/container" "$project/compose.yaml" dynamodb-local exec ddb
	on_a_as aws "$(command -v aws)"
	(PATH=$BATS_TEST_TMPDIR:$PATH QUICK=1 tour)
}

@test "compose: a file for DynamoDB Local works with a volume of root's, takes over no file there, and does not stay root" {
	compose_file <<-END
		command: "-jar DynamoDBLocal.jar -sharedDb -dbPath ./data"
		user: root
		working_dir: /home/dynamodblocal
		volumes: ["./volume:/home/dynamodblocal/data"]
	END
	mkdir -m 755 "$project/volume"
	echo tables >"$project/volume/shared-local-instance.db"
	keeps_items_as 8000
	assert_equal "$(stat -c %u "$project"/volume{,/shared-local-instance.db,/ddb-local} | xargs)" '0 0 8000'
	assert_equal "$(<"$project/volume/shared-local-instance.db")" tables
	assert grep -q 'shared-local-instance.db looks like a file of DynamoDB Local' "$project/log"
}

@test "compose: -dbPath counts from DynamoDB Local's directory, and the volume of a user stays that user's" {
	compose_file <<-END
		command: ["-Xmx1G", "-jar", "DynamoDBLocal.jar", "-dbPath", "data"]
		volumes: ["./volume:/home/dynamodblocal/data"]
	END
	install -d -m 700 -o 1234 -g 1234 "$project/volume"
	keeps_items_as 1234
	assert_no_output search_with find "$project/volume" ! -uid 1234
}

@test "compose: with java as the entry point and without -dbPath, the data is in the volume at DynamoDB Local's directory" {
	compose_file <<-END
		entrypoint: java -jar DynamoDBLocal.jar
		volumes: ["./volume:/home/dynamodblocal"]
	END
	keeps_items_as 8000
}

@test "compose: without arguments the image runs three replicas in a volume of root's" {
	compose_file <<<'volumes: ["./volume:/data"]'
	keeps_items_as 8000
	assert [ -d "$project/volume/node-c" ]
	assert_equal "$(container exec curl -s -o /dev/null -w '%{http_code}' http://localhost:8000/)" 200
	container exec ddb status -q
}

@test "compose: a directory that is mounted at /seed makes tables for every key" {
	compose_file <<-END
		command: "-inMemory"
		volumes: ["./seed:/seed"]
	END
	mkdir -m 755 "$project/seed"
	echo '{"KeySchema":[{"AttributeName":"artist","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"artist","AttributeType":"S"}]}' \
		>"$project/seed/music.json"
	printf 'artist\nBach\n' >"$project/seed/music.csv"
	compose_up
	assert_equal "$(client scan music)" '{"artist":"Bach"}'
}

@test "compose: a home with other files of root's stays root's" {
	compose_file <<<'volumes: ["./volume:/data"]'
	mkdir -m 755 "$project/volume"
	touch "$project/volume/.notes"
	compose_up
	assert grep -q 'runs as root, because' "$project/log"
	assert_no_output search_with find "$project/volume" ! -uid 0
}

@test "compose: a volume that only root may enter is not opened to others" {
	compose_file <<-END
		command: -dbPath /var/db/
		volumes: ["./volume:/var/db"]
	END
	mkdir -m 700 "$project/volume"
	keeps_items_as 0
	assert_equal "$(stat -c %u:%a "$project/volume")" 0:700
}

@test "compose: it serves as a user that the file names, and without capabilities" {
	for line in 'user: dynamodblocal' 'cap_drop: [ALL]'; do
		printf '%s\n' 'command: -sharedDb' "$line" | compose_file
		compose_up
		client create music --key artist:S
		compose_down
	done
}

@test "compose: health checks pass while it serves, the image's own at any port, and fail when it does not" {
	local port=8123 check checks
	compose_file <<<'command: -inMemory -port 8123'
	compose_up
	run -0 client tables
	mapfile -t checks <<-'END'
		["CMD-SHELL", "test $$(curl -so /dev/null -w %{http_code} localhost:8123) == 400"]
		["CMD-SHELL", "curl -s localhost:8123/shell | grep -q MissingAuthenticationToken"]
		["CMD", "timeout", "60", "bash", "-c", "cat </dev/null >/dev/tcp/localhost/8123"]
	END
	for check in "${checks[@]}"; do
		compose_file <<<"healthcheck: {test: $check}"
		container health
	done
	compose_file </dev/null
	kill -STOP "$(processes -x ddb-node)"
	wait_for run ! container health
}

@test "compose: other commands run as they do outside, and read the encodings of iconv" {
	compose_file <<<'command: -inMemory -sharedDb'
	compose_up
	container exec ddb create words --key word:S
	printf 'word\nTür\n' | iconv -t UTF-16 | container exec ddb load words
	printf 'word\n5 €\n' | iconv -t CP1252 | container exec ddb load words --encoding cp1252
	printf 'word\n日本\n' | iconv -t EUC-JP | container exec ddb load words --encoding euc-jp
	assert_equal "$(client scan words | jq -r .word | sort | paste -s -d ,)" '5 €,Tür,日本'
	assert_equal "$(container exec ddb --version)" "$(ddb --version)"
	run -2 container exec ddb -inMemory -dbPath /data/new
	assert [ ! -e "$project/dynamodb-local/rootfs/data/new" ]
}

@test "compose: ddb web in the container shows its cluster through a published port" {
	local url
	compose_file <<<'command: -inMemory'
	compose_up
	container exec ddb web --open-to-network >"$project/url" 3>&- &
	wait_for test -s "$project/url"
	url=$(<"$project/url")
	on b curl -fsS --noproxy '*' --connect-to ::10.77.0.1: "${url}api/report/status" | jq -e '.lines[0] | fromjson.in_memory'
	compose_down
}

@test "compose: orphans are reaped, and ddb down ends the container" {
	local orphan
	compose_file <<<'command: -inMemory'
	compose_up
	orphan=$(container exec sh -c 'sleep infinity <&- >&- 2>&- & echo $!')
	container exec sh -c "kill $orphan"
	wait_for container exec sh -c "[ ! -e /proc/$orphan ]"
	run -0 -137 container exec ddb down               # the end of the container may kill it
	wait_for is_dead "$service"
	wait "$service"
	rm "$TEMP/pids/a.service"
}

@test "compose: ddb sees its limits of CPU and memory, and keeps its files out of a /dev/shm that exceeds them" {
	compose_file <<-END
		command: -inMemory
		cpus: 0.9
		mem_limit: $((512 << 20))
		shm_size: $((4 << 30))
		volumes: ["$DDB_ROOT/build/rel/t/tools:/tools:ro"]
	END
	compose_up
	assert_equal "$(container exec /tools/resources)" "1 $((512 << 20))"
	assert_regex "$(container exec ddb env)" /tmp/ddb-in-memory-
	client create music --key artist:S
}

@test "kubernetes: an ordinary user serves with keys from a Secret volume, and with a volume of its fsGroup" {
	compose_file <<-END
		command: >-
		  up --replicas 1 --region eu-west-1 --listen 0.0.0.0:8000 --credentials /secret/keys
		  --tls-listen 127.0.0.1:8443 --tls-cert /secret/tls.crt --tls-key /secret/tls.key
		user: 1234
		group_add: [2000]
		cap_drop: [ALL]
		read_only: true
		volumes: ["./volume:/data", "./secret:/secret:ro"]
	END
	cd "$project"
	mkdir volume files
	credentials_of DUMMY >files/keys
	openssl rand -hex 32 >files/archive.key
	openssl req -x509 -newkey ed25519 -nodes -subj /CN=localhost -keyout files/tls.key -out files/tls.crt
	pod_start() {
		secret_volume secret 2000 440 files/*
		fs_group volume 2000
		compose_up
	}
	pod_start
	client create music --key artist:S
	client put music '{"artist":"Bach"}'
	container exec ddb key create app --read music >app.sh
	compose_down
	pod_start
	assert_equal "$(stat -c %u:%g:%a volume/access.key)" 1234:2000:660
	assert_equal "$(container exec sh -c "$(<app.sh)"$'\nddb get music Bach')" '{"artist":"Bach"}'
	container exec curl -fsS --cacert /secret/tls.crt https://localhost:8443/ready
	container exec ddb-archive push music --key-file /secret/archive.key
	compose_down
	secret_volume secret 2000 444 files/*
	run -2 container up
	assert_output --partial 'others may read this key file'
}

# --- clusters of three containers, from the files in contrib.  $project/names plays DNS: it has the containers that run.

declare -gA HOST_OF=() NAME_OF=()

in_service() { # SERVICE up | health | exec COMMAND...
	on "${HOST_OF[$1]}" "$DDB_ROOT/t/tools/container" "$project/compose.yaml" "$@"
}

# In place, because the containers have the file mounted; and in one write of one length, because they may be reading it.
publish_names() {
	local service names
	names=$(
		echo '127.0.0.1 localhost'
		for service in "${!HOST_OF[@]}"; do
			echo "10.77.0.${HOST_NUMBER[${HOST_OF[$service]}]} ${NAME_OF[$service]:-$service}"
		done
	)
	printf '%s\n%*s\n' "$names" $((1000 - ${#names})) '' | dd of="$project/names" bs=1002 iflag=fullblock conv=notrunc status=none
}

# A new container, at the address of this host.
service_start() { # SERVICE HOST
	local folder=$project/$1
	HOST_OF[$1]=$2
	publish_names
	rm -rf "${folder:?}"/{rootfs,pid}
	mkdir -p "$folder/rootfs"
	tar -C "$folder/rootfs" --numeric-owner -xf "$(blob '.layers[0]')"
	cp "$(blob .config)" "$folder/image.json"
	[ ! -d "$project/data-$1" ] || fs_group "$project/data-$1" 8000    # the volume of a pod
	in_service "$1" up > >(sed -u "s/^/$1: /" >>"$project/log" 3>&-) 2>&1 3>&- &
	wait_for test -s "$folder/pid"
	cp "$folder/pid" "$TEMP/pids/$2.service"
}

service_kill() { # SERVICE
	local file=$TEMP/pids/${HOST_OF[$1]}.service
	kill -9 "$(<"$file")"
	wait_for is_removed "$1"
	rm "$file"
	unset "HOST_OF[$1]"
	publish_names
}

# Three nodes are up, and each has all of the catalogue and of the tables.
is_whole() { # SERVICE
	in_service "$1" exec ddb status --json | jq -e '.cluster | (.nodes | length == 3) and
		all(.catalogue, .tables[].partitions[]; .replicas | length == 3 and any(.[]; .role == "leader"))' &&
		in_service "$1" exec ddb status -q
}

all_serve() { # SERVICE...
	local service
	for service; do
		wait_for in_service "$service" health
		wait_for is_whole "$service"
	done
}

# The life of a cluster whose services are FIRST, SECOND and THIRD.  new_volume SERVICE gives it an empty one.
lives() { # FIRST SECOND THIRD
	local service
	for service; do
		new_volume "$service"
	done
	service_start "$3" c
	service_start "$2" b
	service_start "$1" a
	all_serve "$@"
	in_service "$1" exec ddb create notes --key id
	in_service "$2" exec ddb put notes '{"id":"1"}'

	# The others keep running, and must find it at its new address: without it they have no quorum later.
	service_kill "$2"
	service_start "$2" d
	all_serve "$@"
	service_kill "$1"
	wait_for in_service "$3" exec ddb put notes '{"id":"2"}'

	# The first has lost its volume, and comes back while nobody answers.
	service_kill "$2"
	service_kill "$3"
	new_volume "$1"
	: >"$project/log"
	service_start "$1" b
	wait_for grep -q "^$1: .*wait" "$project/log"
	run ! in_service "$1" health
	service_start "$2" c
	service_start "$3" a
	all_serve "$@"
	assert_equal "$(in_service "$1" exec ddb scan notes --consistent | jq -r .id | sort | xargs)" '1 2'
	assert_equal "$(ps -o uid= -p "$(<"$TEMP/pids/b.service")" | xargs)" 8000
}

@test "compose.yaml: three containers make a cluster that outlives new addresses and the first one's volume" {
	containers_start
	mkdir -p "$project"
	# Named volumes become folders.
	sed -E 's/"([abc]):\/data"/"volume-\1:\/data"/' "$DDB_ROOT/contrib/container/compose.yaml" >"$project/compose.yaml"
	DDB_SECRET=$(openssl rand -hex 32)
	export DDB_SECRET DDB_IMAGE=ddb
	new_volume() { rm -rf "$project/volume-$1"; }
	lives a b c
}

@test "kubernetes: the pods make a cluster that outlives new addresses and the first one's volume" {
	local pod
	containers_start
	mkdir -p "$project"
	"$DDB_ROOT/t/tools/pods" "$DDB_ROOT/contrib/kubernetes/ddb.yaml" shop "$(openssl rand -hex 32)" >"$project/compose.yaml"
	for pod in ddb-{0,1,2}; do
		NAME_OF[$pod]=$pod.ddb-hosts.shop.svc.cluster.local
	done
	new_volume() {
		rm -rf "$project/data-$1"
		install -d "$project/data-$1"{,/lost+found}
	}
	lives ddb-{0,1,2}
}
