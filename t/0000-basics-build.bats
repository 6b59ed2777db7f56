#!/usr/bin/env bats
# The build and the conventions that every program keeps.
load bash/helpers

teardown() {
	temp_remove
}

programs() {
	local p
	for p in "$DDB_ROOT"/cmd/*/main.c; do
		p=${p%/main.c}
		[ ! -x "$PLAIN_BIN/${p##*/}" ] || echo "${p##*/}"
	done
}

# A copy of what the build rules need, with one small program.
small_tree() {
	temp_dir
	unset OPT LTO UNITY WERROR CFLAGS
	mkdir -p "$TEMP/cmd/prog" "$TEMP/common/base"
	cp "$DDB_ROOT/Makefile" "$TEMP"
	cp "$DDB_ROOT"/common/base/*.[ch] "$TEMP/common/base"
	cat >"$TEMP/cmd/prog/main.c" <<-'C'
		#include "base/opt.h"
		#include "base/log.h"

		int main(int argc, char **argv)
		{
			static const struct opt opts[] = { OPT_END };
			static const struct opt_usage usage = { .program = "prog", .what = "does nothing", .opts = opts };

			log_open("prog");
			opt_parse(&usage, argc, argv);
			log_info("said\nso");
			return 0;
		}
	C
	cd "$TEMP" || return 1
}

@test "every program prints its help and its version" {
	for p in $(programs); do
		name=$p
		[[ ! $p =~ ^ddb-(up|sync|bench|web)$ ]] || name=${p/-/ } # it is that command of ddb
		run -0 --separate-stderr "$p" --help
		assert_line --index 0 --partial "usage: $name"
		run -0 --separate-stderr "$p" --version
		assert_output --regexp "^$name [0-9]+\.[0-9]+\.[0-9]+$"
	done
}

@test "every program refuses an unknown option with exit code 2 and one line" {
	for p in $(programs); do
		run -2 --separate-stderr "$p" --no-such-option
		assert_empty "$output"
		assert_equal "${#stderr_lines[@]}" 1
		[[ ${stderr_lines[0]} == *--no-such-option* ]]
	done
}

@test "ddb-exit(7) and the table of exit codes agree" {
	sed -n 's/^.*CODE(\([0-9]*\), \([A-Z]*\), "\(.*\)").*$/\1 \2 \3./p' "$DDB_ROOT/common/base/exit.h" >"$BATS_TEST_TMPDIR/table"
	awk '/^\.It [0-9]/ { n = $2; next }
		n != "" && /^\.Em/ { name = $2; next }
		name != "" { print n, name, $0; n = name = "" }' "$DDB_ROOT/man/ddb-exit.7" >"$BATS_TEST_TMPDIR/page"
	assert [ "$(wc -l <"$BATS_TEST_TMPDIR/table")" -ge 11 ]
	run -0 diff "$BATS_TEST_TMPDIR/table" "$BATS_TEST_TMPDIR/page"
}

@test "every option of --help is in the program's manual page, and the other way round" {
	for p in $(programs); do
		page=$DDB_ROOT/man/$p.8
		[ -f "$page" ] || page=$DDB_ROOT/man/$p.1
		[ -f "$page" ] || continue
		[[ ! $p =~ ^ddb-(up|admin|sync|bench|web)$ ]] || continue # t/1101-env.bats checks the pages of their commands
		{
			"$p" --help
			[ "$p" != ddb ] || ddb help
			# Commands have options of their own.
			grep -oE '\bCm [a-z][a-z0-9-]*' "$page" | sort -u | while read -r _ c; do
				"$p" "$c" --help 2>/dev/null || :
			done
		} </dev/null | grep -oE -- '--[a-z0-9-]+' | sort -u >"$BATS_TEST_TMPDIR/help"
		# The examples of another program may prepare a table with ddb, and any may copy files.
		mandoc -T ascii "$page" | sed 's/.\x08//g' | awk -v p="$p" '(p == "ddb" || !/^ *\$ ddb /) && !/^ *(rsync|rclone) /' |
			grep -oE -- '--[a-z0-9-]+' | sort -u >"$BATS_TEST_TMPDIR/page"
		# --help and --version are described once, for all programs.
		run diff <(grep -vxE -- '--(help|version)' "$BATS_TEST_TMPDIR/help") \
			<(grep -vxE -- '--(help|version)' "$BATS_TEST_TMPDIR/page")
		assert_success
	done
}

# bats test_tags=long
@test "a header's change rebuilds what includes it, and nothing else" {
	small_tree
	make -s
	run -0 make -q
	touch common/base/log.h
	run make -n
	assert_output --partial common/base/log.c
	assert_output --partial cmd/prog/main.c
	refute_output --partial common/base/mem.c
}

# bats test_tags=long
@test "a change of flags rebuilds" {
	small_tree
	make -s
	run -0 make -q
	run make -n CFLAGS=-O1
	assert_output --partial common/base/mem.c
	make -s CFLAGS=-O1
	run -0 make -q CFLAGS=-O1
}

# bats test_tags=long
@test "what was linked at once is linked as a whole by the next make, and nothing is compiled" {
	small_tree
	mv cmd/prog cmd/ddb-node
	make -s LTO=
	run -0 make -q LTO=
	run -0 make V=1
	assert_output --partial ' -flto=auto '
	refute_output --partial ' -c '
	run -0 make -q
}

# bats test_tags=long
@test "a change between the quick and the full build only links, and make run keeps the last one" {
	small_tree
	mv cmd/prog cmd/ddb
	run -0 make -n run
	assert_output --partial ' -o build/quick/cmd/ddb/main.o '
	make -s OPT=quick
	cp bin/ddb quick
	make compile_commands.json
	run -0 make -n run
	refute_output --partial ' -o '
	make -s
	refute cmp -s bin/ddb quick
	run -0 make -n run
	refute_output --partial ' -o '
	run -0 make V=1 OPT=quick
	refute_output --partial ' -c '
	cmp bin/ddb quick
	run -2 make OPT=3
	assert_output --partial 'it must be full or quick'
}

@test "a warning does not stop a user's build, but fails the checks afterwards" {
	small_tree
	echo 'static int unused;' >common/warns.c
	run -0 make build/rel/common/{warns,base/exit}.o
	assert_output --partial 'warning:'
	run -2 make -k WERROR=1 build/rel/common/{warns,base/exit}.o
	assert_output --partial '-Werror=unused'
	refute_output --partial 'cc common/base/exit.o'
}

@test "the quick build compiles a folder at once, keeps macros to their source, and notices sources that come and go" {
	small_tree
	mkdir common/two
	printf '#define N(x) 1\nint two_a = N(0);\n' >common/two/a.c
	printf '#define N 2\nint two_b = N;\n' >b.c
	symbols() {
		make -s OPT=quick WERROR=1 build/quick/common/two/unity.o >&2 && nm -j build/quick/common/two/unity.o | xargs
	}
	assert_equal "$(symbols)" two_a
	mv b.c common/two
	assert_equal "$(symbols)" 'two_a two_b'
	run -0 make -q OPT=quick build/quick/common/two/unity.o
	rm common/two/a.c
	assert_equal "$(symbols)" two_b
}

@test "llhttp is a library, or the sources in the folder LLHTTP" {
	small_tree
	mkdir -p release/{src,include}
	touch release/src/{llhttp,http,api}.c release/include/llhttp.h
	run -0 make -n LLHTTP=release
	assert_line --regexp ' -Irelease/include .* release/src/llhttp.c$'
	refute_output --partial ' -lllhttp '
	run -0 make -n LLHTTP= CPPFLAGS=-Irelease/include
	assert_output --partial ' -lllhttp '
	refute_output --partial llhttp.o
	run -2 make LLHTTP=common
	assert_output --partial 'common has no llhttp.c'
}

# bats test_tags=long
@test "a source that goes leaves the archive" {
	small_tree
	echo 'int gone_now(void); int gone_now(void) { return 1; }' >common/gone.c
	make -s
	ar t build/rel/libcommon.a | grep -q gone.o
	rm common/gone.c
	make -s
	refute has_output -F gone.o ar t build/rel/libcommon.a
}

# bats test_tags=long
@test "ddb-web has the bytes of its page, after a file has come, changed or gone" {
	local page=cmd/ddb-web/page
	small_tree
	mkdir -p $page/views
	cp "$DDB_ROOT"/cmd/ddb-web/embed{,ded.h} cmd/ddb-web
	cat >cmd/ddb-web/main.c <<-'C'
		#include <stdio.h>
		#include "embedded.h"

		int main(void)
		{
			for (const struct embedded_file *f = embedded_files; f->path != NULL; f++)
				fwrite(f->text.p, 1, f->text.n, stdout);
			return 0;
		}
	C
	has_page() {
		make -s OPT=quick CFLAGS=-O0 bin/ddb-web && cmp <(bin/ddb-web) <(cat "$@")
	}
	: >$page/index.html
	has_page $page/index.html
	printf '"\\n??/\0\377%64s' 1 >$page/views/a.js
	touch -d 2020-01-01 $page/views/a.js
	has_page $page/views/a.js
	echo changed >$page/index.html
	has_page $page/{index.html,views/a.js}
	rm $page/views/a.js
	has_page $page/index.html
}

@test "a built program logs one line an event" {
	small_tree
	make -s
	run -0 --separate-stderr bin/prog
	assert_equal "${#stderr_lines[@]}" 1
	[[ ${stderr_lines[0]} =~ ^20[0-9-]+T[0-9:.]+Z\ prog\[[0-9]+\]\ info:\ said.nso$ ]]
	run -2 bin/prog extra
	assert_output 'prog: unexpected "extra"; try prog --help'
}

# bats test_tags=long
@test "make without the libraries names them and what installs them, not a compiler's error" {
	small_tree
	run -2 make CC='gcc -nostdinc'
	assert_equal "${#lines[@]}" 1
	assert_output --partial ' sqlite3.h '
	assert_output --partial 'see "What building needs" in INSTALL'
	mkdir contrib
	sed "s/^build='/&no-such-package-of-ours/" "$DDB_ROOT/contrib/install-deps" >contrib/install-deps
	chmod +x contrib/install-deps
	run -2 make CC='gcc -nostdinc'
	assert_output --partial '`contrib/install-deps build` installs what is needed'
	run -2 make CC=no-such-compiler
	assert_output --partial 'not installed: no-such-compiler;'
	run -0 make clean CC='gcc -nostdinc'
	run -0 make
}

@test "make rejects a compiler that is too old, and names the versions that it needs" {
	small_tree
	run -2 make CC='gcc -U__GNUC__ -D__GNUC__=15'
	assert_equal "${#lines[@]}" 1
	assert_output --partial 'is gcc 15, but ddb needs gcc 16 or clang 22'
	run -2 make CC='gcc -D__clang_major__=21'
	assert_output --partial 'is clang 21, but ddb needs gcc 16 or clang 22'
	run -2 make CC=true
	assert_output --partial 'true is an unknown compiler'
	run -0 make clean CC=true
}

@test "an initializer clears a whole union, as the users of messages expect" {
	small_tree
	rm common/base/*.c
	cp "$DDB_ROOT/common/base/version.c" common/base
	cat >cmd/prog/main.c <<-'C'
		union body {
			char first;
			char all[64];
		};

		[[gnu::noipa]] static void soil(void)
		{
			char stack[1024];

			for (volatile char *p = stack; p < stack + sizeof stack; p++)
				*p = 1;
		}

		[[gnu::noipa]] static int last_byte(void)
		{
			union body b = { .first = 2 };

			return *(volatile char *)&b.all[63];
		}

		int main(void)
		{
			soil();
			return last_byte();
		}
	C
	make -s OPT=quick
	bin/prog
}

# bats test_tags=long
@test "install honours DESTDIR and PREFIX" {
	small_tree
	mkdir man
	cp "$DDB_ROOT/man/ddb-exit.7" man
	make -s install DESTDIR="$TEMP/dest" PREFIX=/opt/x
	assert_file_executable "$TEMP/dest/opt/x/bin/prog"
	assert_file_exists "$TEMP/dest/opt/x/share/man/man7/ddb-exit.7"
}

@test "install-deps names what is missing and exits 2 without root" {
	[ "$EUID" -ne 0 ] || command -v setpriv >/dev/null || skip "needs setpriv to drop root"
	command -v dpkg-query >/dev/null || skip "needs dpkg"
	temp_dir
	chmod 755 "$TEMP"
	sed "s/^build='/&no-such-package-of-ours/" "$DDB_ROOT/contrib/install-deps" >"$TEMP/install-deps"
	mkdir "$TEMP/bin"
	printf '#!/bin/sh\nexit 1\n' >"$TEMP/bin/sudo"
	chmod 755 "$TEMP/bin/sudo"
	drop=()
	[ "$EUID" -ne 0 ] || drop=(setpriv --reuid 65534 --clear-groups)
	run -2 env PATH="$TEMP/bin:$PATH" "${drop[@]}" sh "$TEMP/install-deps" build
	assert_line 'install-deps: not installed: no-such-package-of-ours'
	assert_line --partial 'apt-get install -y --no-install-recommends no-such-package-of-ours'
}

@test "install-deps prints the command for dnf and for apk, with the packages that are missing" {
	temp_dir
	mkdir "$TEMP"/{dnf,apk}
	printf '#!/bin/sh\ncase $* in *libuv* | *yaml*) exit 1 ;; esac\n' | tee "$TEMP"/dnf/{dnf,rpm} >"$TEMP/apk/apk"
	chmod +x "$TEMP"/*/*
	ln -s /usr/bin/grep "$TEMP"
	run -0 env PATH="$TEMP/dnf:$TEMP" "$DDB_ROOT/contrib/install-deps" build
	assert_line $'\tdnf install libuv-devel libyaml-devel'
	run -0 env PATH="$TEMP/apk:$TEMP" "$DDB_ROOT/contrib/install-deps" build
	assert_line $'\tapk add libuv-dev yaml-dev'
	run -0 "$DDB_ROOT/contrib/install-deps" --names apk
	assert_line bsd-compat-headers
	run -2 "$DDB_ROOT/contrib/install-deps" --names yum
}

@test "install-deps rejects a Node.js that is too old for the tests" {
	temp_dir
	printf '#!/bin/sh\necho v18.20.4\n' >"$TEMP/node"
	chmod +x "$TEMP/node"
	run -2 env PATH="$TEMP:$PATH" "$DDB_ROOT/contrib/install-deps" build check
	assert_line 'install-deps: the tests need Node.js 26 with npm, but PATH has Node.js v18.20.4'
	run -0 env PATH="$TEMP:$PATH" "$DDB_ROOT/contrib/install-deps" build
}

@test "install-deps is silent when all is there" {
	run -0 "$DDB_ROOT/contrib/install-deps" build check
	assert_output ''
}
