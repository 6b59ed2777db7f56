#!/usr/bin/env bats
# The Debian packages, and the container image that is made of them.  Nothing is installed on this machine, and no container runs:
# dpkg installs the packages under a directory, and their programs, like the image's, run as ordinary processes.
# bats file_tags=long
load helpers

setup_file() {
	"$DDB_ROOT/contrib/install-deps" package
	temp_dir
	"$DDB_ROOT/contrib/deb" "$TEMP/deb"
	"$DDB_ROOT/contrib/image" "$TEMP/deb" "$TEMP/image"
	VERSION=$(ddb --version | sed 's/.* //')
	export VERSION
}

teardown_file() {
	temp_remove
}

setup() {
	root=$BATS_TEST_TMPDIR/root
	image=docker-archive:$TEMP/image/ddb-$VERSION.tar
	export DDB_HOME=$BATS_TEST_TMPDIR/home
}

teardown() {
	cluster_stop
}

# dpkg with $root as its /.  The libraries that the packages depend on are this machine's.
installer() { # DPKG-OPTION...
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
		ddb create music --key artist:S
		ddb put music '{"artist":"Bach","song":"Air"}'
		assert_equal "$(ddb get music Bach | jq -r .song)" Air
		assert_equal "$(readlink "/proc/$(<"$DDB_HOME/ddb.pid")/exe")" "$1/ddb"
	)
}

@test "lintian has nothing to say about the packages" {
	run -0 lintian --allow-root --fail-on error,warning "$TEMP"/deb/*.deb
	assert_output ''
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

@test "image: it serves any key at port 8000, and keeps its data in /data" {
	run -0 skopeo inspect --config "$image"
	assert_equal "$(jq -c '.config | [.Entrypoint, .Cmd, .User, .Volumes, .ExposedPorts, .StopSignal]' <<<"$output")" \
		'[["ddb"],["up","--any-key","--open-to-network","--listen","0.0.0.0:8000"],"8000",{"/data":{}},{"8000/tcp":{}},"SIGTERM"]'
	assert_equal "$(jq -c .config.Env <<<"$output")" '["PATH=/usr/bin","DDB_HOME=/data"]'
}

@test "image: its programs find all libraries in it, and run the main job" {
	skopeo copy -q "$image" "dir:$BATS_TEST_TMPDIR/layers"
	mkdir "$root"
	tar -C "$root" --no-same-owner -xf "$BATS_TEST_TMPDIR/layers/$(jq -r '.layers[0].digest' "$BATS_TEST_TMPDIR/layers/manifest.json" | cut -d : -f 2)"
	assert [ -x "$root/usr/bin/ddb" ]
	assert [ -x "$root/bin/sh" ]

	local loader program
	loader=$(echo "$root"/lib*/ld-linux*.so*)
	for program in "$root/bin/sh" "$root"/usr/bin/ddb*; do
		run -0 "$loader" --inhibit-cache --library-path "$(echo "$root"/usr/lib/*-linux-gnu)" --list "$program"
		assert_output --partial libc.so.6
		refute_line --regexp '=> (/usr)?/lib|not found'
	done
	main_job "$root/usr/lib/ddb/$VERSION"
}
