#!/usr/bin/env bats
# The files of `make dist`, used outside the checkout, without root, and in a path with a space.
# They are built without optimization.  DIST=build/dist/out tests those of `make dist` instead.
# bats file_tags=long
# prepare: OPT=quick CFLAGS=-O0 LTO= contrib/dist/make --dir build/dist/test; t/tools/packages libcurl-old libcurl=7.76 openssl=1.1.1 && t/tools/packages libcurl-new libcurl
load bash/helpers
load bash/dist
load bash/s3
load bash/tour
load bash/web_api

setup_file() {
	command -v micromamba >/dev/null || skip 'needs micromamba on PATH; see INSTALL'
	[ "$(uname -m)" = x86_64 ] || skip 'make dist needs x86-64'
	cd "$DDB_ROOT" || return 1
	[ -n "${DIST:-}" ] || OPT=quick CFLAGS=-O0 LTO='' contrib/dist/make --dir build/dist/test
	DIST=$(realpath "${DIST:-build/dist/test/out}")
	export DIST INPUTS=$DDB_ROOT/build/dist/inputs
}

setup() {
	temp_dir
	USER_IS=(env)
	[ "$EUID" -ne 0 ] || USER_IS=(setpriv --reuid 65534 --regid 65534 --clear-groups)
	PROJECT="$TEMP/my project"
	mkdir "$PROJECT"
	cd "$PROJECT" || return 1
	cp -r "$DIST" vendor
	cp -r "$DDB_ROOT/t/dist/seed" .
	hand_over
	unset "${!AWS_@}" "${!XDG_@}" DDB_BIN
	CALLERS_HOME=$HOME
	export HOME=$TEMP TMPDIR=$TEMP DDB_HOME=$TEMP/home PATH=$TEMP/bin:${PATH//"$DDB_TEST_BIN:"/}
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cluster_logs
	fake_stop
	cluster_teardown
}

hand_over() {
	[ "$EUID" -ne 0 ] || chown -R 65534:65534 "$TEMP"
}

as_user() {
	"${USER_IS[@]}" "$@" 3>&-
}

# From now on `ddb` runs this command as the user.
ddb_is() { # PATH
	mkdir -p "$TEMP/bin"
	printf '#!/bin/sh\nexec %s "%s" "$@" 3>&-\n' "${USER_IS[*]}" "$PROJECT/$1" >"$TEMP/bin/ddb"
	chmod +x "$TEMP/bin/ddb"
}

unpack() { # ARCH
	as_user mkdir "$1"
	as_user tar -xf vendor/ddb-*-linux-"$1".tar.gz --strip-components 1 -C "$1"
	ddb_is "$1/bin/ddb"
}

npm_offline() {
	as_user npm --offline --cache "$TEMP/npm" --no-audit --no-update-notifier "$@"
}

need_node() {
	as_user npm --version >/dev/null || skip 'needs an npm that a user without root can run'
}

pip_install() { # ARGUMENT...
	python3 -c 'import ensurepip' || skip 'needs venv: apt-get install python3-venv'
	as_user python3 -m venv --system-site-packages venv
	as_user venv/bin/pip install --no-index "$@"
}

sysroot() { # ARCH
	echo "$INPUTS/compiler-$1/$1-conda-linux-gnu/sysroot"
}

whole_tour() {
	cd "$TEMP" || return 1
	ddb up -d --port 0
	[[ $(readlink "/proc/$(<"$DDB_HOME/ddb.pid")/exe") == "$PROJECT"/* ]]
	[ "$(stat -c %u "$DDB_HOME/cluster")" -ne 0 ]
	serves_page
	QUICK=1 tour
}

@test "dist: every file has its checksum, and every library its licence" {
	local arch file licences
	(cd vendor && diff <(sha256sum -- [a-z]*) SHA256SUMS)
	for arch in x86_64 aarch64; do
		unpack $arch
		licences=$arch/share/doc/ddb/licences
		for file in "$arch"/lib/ddb/*; do
			grep -rqi copyright "$licences/$(grep " ${file#*/}\$" $licences/NOTICE | cut -d ' ' -f 1 | grep . || echo unnamed)"
		done
		assert_file_exists vendor/"$(grep -o 'util-linux.*xz' $licences/NOTICE)"
		assert_file_exists $arch/share/man/man1/ddb.1
		assert_file_exists $arch/share/bash-completion/completions/ddb
		refute grep -rlF "$DDB_ROOT/build" $arch
	done
}

@test "dist: a second build gives the same bytes" {
	[ "$DIST" -ef "$DDB_ROOT/build/dist/test/out" ] || skip 'DIST names another build'
	HOME=$CALLERS_HOME OPT=quick CFLAGS=-O0 LTO='' "$DDB_ROOT/contrib/dist/make" --dir "$DIST/.."
	diff vendor/SHA256SUMS "$DIST/SHA256SUMS"
}

@test "dist: the audit refuses a newer glibc, a missing library and another processor" {
	unpack x86_64
	unpack aarch64
	cp /bin/ls x86_64/bin
	cp aarch64/bin/ddb-wal x86_64/bin
	rm x86_64/lib/ddb/libddb-uv.so.1
	PYTHONPATH=$DDB_ROOT/contrib/dist run -1 python3 -Bc 'import base, elf, pathlib; elf.audit(base.ARCHES[0], pathlib.Path("x86_64"))'
	assert_line 'x86_64/bin/ls needs GLIBC_2.34'
	assert_line --partial 'x86_64/bin/ls does not look for libraries in'
	assert_line 'x86_64/bin/ddb-node needs libddb-uv.so.1, which is not in lib/ddb'
	assert_line 'x86_64/bin/ddb-wal is not for x86_64'
}

@test "tarball: the tour, through a symbolic link" {
	unpack x86_64
	ln -s x86_64/bin/ddb link
	ddb_is link
	whole_tour
}

@test "tarball: the tour with glibc 2.28" {
	unset LD_PRELOAD # the library of t/deaths needs this machine's glibc
	unpack x86_64
	cp -L "$(sysroot x86_64)"/lib64/*.so.[0-9] x86_64/lib/ddb
	"$INPUTS/tools/bin/patchelf" --set-interpreter "$PWD/x86_64/lib/ddb/ld-linux-x86-64.so.2" x86_64/bin/*
	run -0 ddb run -- sh -c 'cat /proc/$PPID/maps'
	assert_line --partial "$PWD/x86_64/lib/ddb/libc.so.6"
	refute_line --regexp ' /(usr/)?lib.*\.so'
	whole_tour
}

@test "tarball: the system's libsmartcols can replace ours" {
	unpack x86_64
	rm x86_64/lib/ddb/libsmartcols.so.1
	run -0 ddb run -- script -qec 'x86_64/bin/ddb status -v' /dev/null </dev/null
	assert_output --partial ZONE
}

@test "tarball: without libcurl, HTTPS and S3 say what to install" {
	unpack x86_64
	local bare=(env -u LD_PRELOAD "$(sysroot x86_64)/lib64/ld-linux-x86-64.so.2" --inhibit-cache --library-path "$(sysroot x86_64)/lib64")
	s3_env
	x86_64/bin/ddb up -d --port 0 3>&-
	run ! "${bare[@]}" x86_64/bin/ddb tables --endpoint "https://127.0.0.1:$(held_port)"
	assert_output --regexp 'libcurl.so.4: cannot open.*install the package libcurl4'
	run ! "${bare[@]}" x86_64/bin/ddb-archive probe --repo s3://test/a --path-style --endpoint "http://127.0.0.1:$(held_port)"
	assert_output --regexp 'libcurl.so.4: cannot open.*install the package libcurl4'
}

# The server has our OpenSSL, the clients that of libcurl besides.
https_and_s3() { # [FOLDER-OF-LIBCURL]
	local port
	port=$(held_port)
	unpack x86_64
	openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out cert -days 2 -subj /CN=localhost -addext subjectAltName=DNS:localhost 2>/dev/null
	x86_64/bin/ddb up -d --port 0 --seed seed --any-key --tls-listen "127.0.0.1:$port" --tls-cert cert --tls-key key 3>&-
	fake_start
	local with=(env LD_LIBRARY_PATH="${1:-}" LD_DEBUG=bindings LD_DEBUG_OUTPUT="$TEMP/bound")
	run -5 "${with[@]}" x86_64/bin/ddb tables --endpoint "https://localhost:$port"
	AWS_CA_BUNDLE=cert run -0 "${with[@]}" x86_64/bin/ddb tables --endpoint "https://localhost:$port"
	assert_output orders
	"${with[@]}" x86_64/bin/ddb-archive probe --repo s3://test/a --path-style --endpoint "http://127.0.0.1:$(<"$FAKE/port")"
	grep -q '^PUT /test/a' "$FAKE/seen"
	# No symbol is shared between the two sets of libraries, so their versions do not matter.
	grep -q "file ${1:-}.*libcurl.* to .*/libssl\.so" "$TEMP"/bound.*
	run -1 grep -hP "file (?!.*x86_64/.* to ).* to .*/libddb-|file .*x86_64/.* to .*/lib(ssl|crypto|z|zstd)\.so" "$TEMP"/bound.*
}

@test "tarball: HTTPS and S3 with the system's libcurl" {
	https_and_s3
}

@test "tarball: HTTPS and S3 with libcurl 7.76 and OpenSSL 1.1" {
	HOME=$CALLERS_HOME need_installed folder tools/packages libcurl-old libcurl=7.76 openssl=1.1.1
	https_and_s3 "$folder/lib"
}

@test "tarball: HTTPS and S3 with the newest libcurl" {
	HOME=$CALLERS_HOME need_installed folder tools/packages libcurl-new libcurl
	https_and_s3 "$folder/lib"
}

@test "tarball: arm64 puts, restarts and gets in a home of x86-64, and x86-64 reads that" {
	need qemu-aarch64 qemu-user
	local program first='{"id":"é","n":-1.5e-100,"v":"ÿ€"}' second='{"id":"ü","n":-12345678901234567890.5,"v":"😀"}' both
	unpack x86_64
	ddb up -d --port 0
	ddb create things --key id --sort n:N
	ddb put things "$first"
	first=$(ddb query things é)
	ddb down

	unpack aarch64
	mkdir glibc
	cp -rL "$(sysroot aarch64)"/lib64/*.so.[0-9] glibc
	# ddb starts the daemons that are beside it, so scripts take their names.
	for program in "$PWD"/aarch64/bin/*; do
		mv "$program" "$program.arm64"
		printf '#!/bin/sh\nexec qemu-aarch64 -L "%s" -0 "$0" "$0.arm64" "$@"\n' "$PWD/glibc" >"$program"
		chmod +x "$program"
	done
	ln -s . glibc/lib
	ln -s . glibc/lib64
	ddb up -d --port 0
	assert_regex "$(readlink "/proc/$(<"$DDB_HOME/ddb.pid")/exe")" qemu-aarch64
	ddb put things "$second"
	ddb down
	ddb up -d --port 0
	assert_equal "$(ddb get things -- é -1.5e-100)" "$first"
	assert_equal "$(ddb get things -- ü -12345678901234567890.5)" "$second"
	both=$(ddb scan things | sort)
	ddb down

	ddb_is x86_64/bin/ddb
	ddb up -d --port 0
	assert_equal "$(ddb scan things | sort)" "$both"
}

@test "npm: one line installs it offline, and the tour" {
	need_node
	echo '{}' | as_user tee package.json
	npm_offline install -D ./vendor/ddb-*.tgz
	jq -e '.packages | del(.[""]) | length == 3 and all(.[]; (.resolved | startswith("file:vendor/")) and .hasInstallScript == null)' package-lock.json
	rm -r "$TEMP/npm"
	npm_offline ci
	assert_equal "$(ls node_modules/@ddb)" linux-x64
	as_user node_modules/.bin/ddb-wal --version
	ddb_is node_modules/.bin/ddb
	whole_tour
}

@test "npm: a global installation needs only the file of its own processor, and says when that is missing" {
	need_node
	rm vendor/npm-*-arm64.tgz
	npm_offline install --global --prefix "$PWD/one" ./vendor/ddb-*.tgz
	as_user one/bin/ddb run -- true
	rm -r vendor/npm-* "$TEMP/npm"
	npm_offline install --global --prefix "$PWD/none" ./vendor/ddb-*.tgz
	run -2 as_user none/bin/ddb --version
	assert_output --regexp 'is not installed.*npm install -D ./ddb-.* ./npm-ddb-.*-linux-x64.tgz'
}

@test "npm: the examples of ddb-testing(7) pass under Jest, Vitest and tsc" {
	need_node
	local config n
	examples package.json jest.config.js jest.config.json vitest.config.mjs orders.test.js tables.mjs
	jq -s add package.json "$DDB_ROOT/t/dist/npm/package.json" >merged
	mv merged package.json
	cp "$DDB_ROOT"/t/dist/npm/{.npmrc,package-lock.json} .
	HOME=$CALLERS_HOME npm install --ignore-scripts --prefer-offline -D ./vendor/ddb-*.tgz
	for n in 1 2 3; do cp orders.test.js $n.test.js; done
	hand_over
	for config in jest.config.js jest.config.json; do
		run -0 as_user node_modules/.bin/jest --config $config --maxWorkers 2 --no-cache --testTimeout "${WAIT_SECONDS}000"
		assert_line --regexp '^Tests: +8 passed, 8 total'
		no_cluster_is_left
	done
	run -0 as_user node_modules/.bin/vitest run --maxWorkers 2 --testTimeout "${WAIT_SECONDS}000" --hookTimeout "${WAIT_SECONDS}000"
	assert_line --regexp 'Tests +8 passed'
	run -0 as_user node tables.mjs
	assert_line "[ 'orders' ]"
	no_cluster_is_left
	cp tables.mjs module.mts
	echo 'import ddb = require("ddb"); const port: number = ddb.connect().endpoint;' >wrong.cts
	run -2 node_modules/.bin/tsc --noEmit --strict --skipLibCheck --module node16 --types node module.mts wrong.cts
	assert_output "wrong.cts(1,36): error TS2322: Type 'string' is not assignable to type 'number'."
}

@test "wheel: one line installs it offline, and the tour" {
	pip_install --find-links vendor ddb
	as_user venv/bin/ddb-wal --version
	assert_file_exists venv/share/man/man7/ddb-testing.7
	ddb_is venv/bin/ddb
	whole_tour
}

@test "wheel: the examples of ddb-testing(7) pass under pytest, with and without xdist, and mypy sees the types" {
	python3 -c 'import boto3, mypy, xdist' || skip 'needs apt-get install python3-boto3 mypy python3-pytest-xdist'
	pip_install --find-links vendor ddb
	examples pytest.ini test_orders.py tables.py
	run -0 as_user venv/bin/python -m pytest -q
	assert_output --partial '2 passed'
	run -0 as_user venv/bin/python -m pytest -q -n 3 --dist each
	assert_output --partial '6 passed'
	run -0 as_user venv/bin/python tables.py
	assert_output "['orders']"
	no_cluster_is_left
	run -1 as_user venv/bin/python -m mypy --strict -c 'import ddb_testing; port: int = ddb_testing.start().endpoint'
	assert_output --partial 'expression has type "str", variable has type "int"'
}

@test "wheel: pip gives arm64 its programs, and macOS the wheel that names the image" {
	pip_install --find-links vendor --only-binary :all: --platform macosx_14_0_arm64 --target mac ddb
	PYTHONPATH=mac run -2 as_user mac/bin/ddb up
	assert_output --regexp 'docker run -p 127.0.0.1:8000:8000 ddb:[0-9.]+$'
	as_user venv/bin/pip install --no-index --find-links vendor --only-binary :all: --platform manylinux_2_28_aarch64 --target arm ddb
	readelf -h arm/ddb_programs/bin/ddb | grep -q AArch64
}
