# ddb: see INSTALL.  `make run`, `make check` and `make check-all` install what is missing, build, and do what they say.
#
#   make SAN=1 ...         the same with AddressSanitizer and UndefinedBehaviorSanitizer, in build/asan
#   make TSAN=1 ...        with ThreadSanitizer, in build/tsan
#   make CLANG=1 ...       with clang, in build/clang; for its warnings, so without optimization
#   make LIBFUZZER=1 fuzz  fuzz targets under clang's libFuzzer, in build/libfuzzer
#   make MUTANT=NAME ...   with a planted bug (t/mutants/plant), in build/mutants/NAME/tree
#   make OPT=quick ...     optimizes less, as `make run` and `make check` do; the objects are in build/quick
#   make UNITY= ...        compiles each source by itself, as the full build does; see `apart` below
#   make LTO= ...          links the programs at once; see `whole` below
#   make WERROR=1 ...      fails at a warning, as the checks do
#   make V=1 ...           prints whole commands
#
# Sources are found by themselves, in a folder and two levels below it:
#   common/                in every program
#   cmd/PROGRAM/           bin/PROGRAM, if there is a main.c; it sees its own headers and those of common/
# t/tests.mk has the rules for the programs of the tests.

ifdef MUTANT
planted := build/mutants/$(MUTANT:MUTANT_%=%)/tree
.PHONY: $(or $(MAKECMDGOALS),all)
$(or $(MAKECMDGOALS),all):
	@t/mutants/plant $(MUTANT:MUTANT_%=%) $(planted)
	@+$(MAKE) --no-print-directory -C $(planted) MUTANT= $@
else

# The third number counts the commits, so that two builds can be told apart.  Without the whole history it is 0.
release := 0.1
version := $(release).$(or $(if $(wildcard .git),$(shell \
           [ "$$(git rev-parse --is-shallow-repository 2>&1)" = false ] && git rev-list --count HEAD 2>/dev/null)),0)
PREFIX  ?= /usr/local
DESTDIR ?=
CC      := $(if $(filter default undefined,$(origin CC)),gcc,$(CC))

# The sources are C23.  These are the oldest major versions of the compilers that make accepts.
gcc_needed   := 16
clang_needed := 22

ifeq ($(MAKELEVEL)$(filter -j%,$(MAKEFLAGS)),0)
MAKEFLAGS += -j$(shell nproc)
endif

# No built-in rule is used, and trying them on every header takes time.
MAKEFLAGS += --no-builtin-rules

folders  := $(patsubst cmd/%/,%,$(sort $(wildcard cmd/*/)))
programs := $(foreach p,$(folders),$(if $(wildcard cmd/$(p)/main.c),$(p)))

# --- variants -------------------------------------------------------------------------------------------------------

# For the hundreds of programs of the tests.  make keeps the cores busy, so threads would only cost time.
fast_linker = $(if $(shell command -v ld.mold),-fuse-ld=mold -Xlinker --no-threads -Xlinker --build-id=none)

build := build/rel
bin   := bin
ifdef SAN
build := build/asan
bin   := build/asan/bin
san   := -fsanitize=address,undefined -fno-sanitize-recover=all
ld    := $(fast_linker)
# Compiles in half the time, and what is found still has its line.
CFLAGS ?= -O1 -g1
endif
ifdef TSAN
build := build/tsan
bin   := build/tsan/bin
san   := -fsanitize=thread
ld    := $(fast_linker)
CFLAGS ?= -O1 -g1
endif
ifdef CLANG
CC    := clang-$(clang_needed)
build := build/clang
bin   := build/clang/bin
CFLAGS ?= -O0
endif
ifdef LIBFUZZER
CC    := clang-$(clang_needed)
build := build/libfuzzer
bin   := build/libfuzzer/bin
san   := -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all
endif

# The compiler's kind and major version, such as "gcc 16".  Its name may be just "cc", and clang defines __GNUC__, too.
compiler := $(shell echo __clang_major__ __GNUC__ | $(CC) -E -P -x c - 2>/dev/null | \
            sed -nE 's/^([0-9]+) .*/clang \1/p; s/^__clang_major__ ([0-9]+)$$/gcc \1/p')
is_gcc   := $(filter gcc,$(compiler))

# OPT=quick builds in a fraction of the time of OPT=full.  Each has its own folder of objects, so a change between them only links anew.
# `make run` and `make lint` keep the choice of the last build.
ifneq ($(filter check check-strict,$(MAKECMDGOALS)),)
export OPT ?= quick
else ifneq ($(filter run lint,$(MAKECMDGOALS)),)
linked := $(if $(wildcard $(build)/linked),$(file <$(build)/linked))
export OPT ?= $(if $(filter full,$(linked)),full,quick)
endif
OPT ?= full
obj := $(build)
ifeq ($(OPT),quick)
obj    := $(patsubst build/rel,build/quick,$(build))
CFLAGS ?= -Og -g1
else ifneq ($(OPT),full)
$(error OPT is "$(OPT)"; it must be full or quick)
endif

# A unity build compiles each folder as one translation unit, which halves the time.  So static names must be unique within a folder.
UNITY ?= $(if $(filter quick,$(OPT))$(san),1)
# The tests that simulate whole programs leave out or wrap these sources, which the linker can only do between objects.
apart := %/main.c %/host.c cmd/ddb-autoadmin/core.c cmd/ddb-node/node.c cmd/ddb-router/audit/audit_writer.c \
         $(patsubst %,common/%.c,base/clock base/log base/version calls/metrics_page net/net net/net_frame net/net_way)

# With OPT=full, the programs that answer requests are optimized as a whole when they are linked.  That saves a tenth of the CPU of a
# request, and takes as long as compiling them.  Their object files have code for both ways of linking.
whole := ddb-router ddb-node
ifeq ($(OPT)$(SAN)$(TSAN)$(LIBFUZZER),full)
fat   := $(if $(is_gcc),-flto -ffat-lto-objects)
LTO   ?= auto
endif
lto    = $(if $(filter common/% $(whole:%=cmd/%/%),$(1)),$(fat))

# LLHTTP is a folder with llhttp's C sources: Debian 12's, or an unpacked release.  If it is empty, llhttp is a library.
LLHTTP ?= $(patsubst %/llhttp.c,%,$(wildcard /usr/share/llhttp/llhttp.c))
ifneq ($(LLHTTP),)
llhttp_sources := $(firstword $(wildcard $(LLHTTP)/src) $(LLHTTP))
llhttp_include := -I$(firstword $(wildcard $(LLHTTP)/include $(LLHTTP)/../include/llhttp) $(LLHTTP))
llhttp_objects := $(addprefix $(obj)/llhttp/,llhttp.o http.o api.o)
$(if $(wildcard $(llhttp_sources)/llhttp.c),,$(error LLHTTP: $(LLHTTP) has no llhttp.c; name the folder of a release of llhttp))
endif

warnings := -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wpointer-arith -Wwrite-strings -Wvla -Wundef -Wformat=2
# Only the checks set WERROR: a newer compiler has new warnings.  Under sanitizers, gcc warns of much that is not so.
werror    = $(if $(WERROR),$(if $(san),,-Werror))
CFLAGS   ?= -O2 -g
# Messages are unions, and their users rely on an initializer to clear the whole union, not only the member that it names.
# clang always does that, and gcc only with this option.
zeroing  := $(if $(is_gcc),-fzero-init-padding-bits=unions)
cflags    = -std=c23 -D_GNU_SOURCE -DDDB_VERSION='"$(release).0"' $(warnings) -fno-strict-aliasing $(zeroing) \
            -fstack-protector-strong $(san) -I. -Icommon $(llhttp_include) $(CPPFLAGS) $(CFLAGS)
# stack-size gives the threads of musl the stacks that those of glibc have.
# mold 1.10 sometimes lets the RELRO segment reach into unmapped memory, and such a program does not start.
# Debuggers find the packaged symbols by the build id, and not every compiler adds one by default.
ldflags   = -Wl,--as-needed,-z,now $(if $(ld),-z norelro,-z relro -z stack-size=8388608 -Xlinker --build-id) $(LDFLAGS)
libs     := -luv -lsqlite3 -lz -lzstd -ldeflate -lssl -lcrypto -lexpat -lyaml \
            -lsmartcols $(if $(LLHTTP),,-lllhttp) $(LDLIBS) -ldl -lpthread -lm

# $(call stamp,FILE,TEXT): FILE holds TEXT, and is written only when that changes.  What depends on it follows.
# A make that finds it unchanged writes nothing, so that several can run at once.
same  = $(and $(findstring <$(strip $(1))>,<$(strip $(2))>),$(findstring <$(strip $(2))>,<$(strip $(1))>))
stamp = $(if $(and $(wildcard $(1)),$(call same,$(file <$(1)),$(2))),,$(shell mkdir -p $(dir $(1)))$(file >$(1),$(2)))

# A recipe's command, said in one word unless V=1.
quiet = $(if $(V),,@echo '  $(1)$(if $(filter build/rel,$(build)),, [$(build:build/%=%)]) $(patsubst $(obj)/%,%,$(@:$(build)/%=%))'; )

# Makes the folder of a recipe's target.
folder = [ -d $(@D) ] || mkdir -p $(@D);

empty :=
space := $(empty) $(empty)

objects = $(patsubst %.c,$(obj)/%.o,$(wildcard $(1)))
sources = $(addprefix $(1)/,*.c */*.c */*/*.c)
united  = $(if $(UNITY),$(filter-out $(apart),$(sort $(wildcard $(1)))))
product := $(wildcard $(call sources,common) $(call sources,cmd/*))

# $(call library,FOLDER): the objects of all its sources but main.c.
library = $(call objects,$(filter-out %/main.c $(call united,$(call sources,$(1))),$(filter $(1)/%,$(product)))) \
          $(patsubst %,$(obj)/%unity.o,$(sort $(dir $(call united,$(call sources,$(1))))))

# A program's sources see its own headers, tests those of every program.
see = $(if $(filter t/%,$(1)),-It/unit) $(patsubst %,-Icmd/%,$(if $(filter cmd/%,$(1)),$(word 2,$(subst /, ,$(1))),$(folders)))

.PHONY: all objects run check check-strict check-all coverage lint format compile_commands.json soak install man html deb image manifest dist clean FORCE
.SECONDARY:
.DELETE_ON_ERROR:

all: $(addprefix $(bin)/,$(programs))
objects: $(call objects,$(product))

# The goals for which this make compiles.  The others call another make for that, or need none.
compiling := $(filter-out clean run check check-strict check-all coverage soak lint format compile_commands.json man html deb image manifest dist,$(or $(MAKECMDGOALS),all))

ifneq ($(compiling),)
compilers := gcc $(gcc_needed) or clang $(clang_needed)
$(if $(shell command -v $(firstword $(CC))),,$(error not installed: $(CC); ddb needs $(compilers), see "What building needs" in INSTALL))
$(if $(shell [ "$(word 2,$(compiler))" -ge "$($(firstword $(compiler))_needed)" ] 2>/dev/null && echo yes),,$(error \
     $(CC) is $(or $(compiler),an unknown compiler), but ddb needs $(compilers); name one with CC=, see "What building needs" in INSTALL))
$(call stamp,$(obj)/flags,$(CC) $(shell $(CC) -dumpfullversion 2>&1) $(cflags) $(fat))
$(call stamp,$(build)/linked,$(if $(filter build/quick,$(obj)),quick,full) $(ldflags) $(libs))
$(call stamp,$(build)/whole,LTO=$(LTO))
$(call stamp,$(build)/version.txt,$(version))
endif

# A library that is missing is named here, once and before anything is compiled.  Those who install it first come back for `all`.
headers := uv.h sqlite3.h curl/curl.h zlib.h zstd.h libdeflate.h openssl/ssl.h uthash.h llhttp.h libsmartcols/libsmartcols.h expat.h yaml.h \
           sys/queue.h
advice   = $(if $(shell contrib/install-deps --missing build 2>/dev/null),`contrib/install-deps build` installs what is needed,see \
           "What building needs" in INSTALL)
ifneq ($(compiling),)
ifeq ($(wildcard $(build)/headers),)
missing := $(shell for h in $(headers); do $(CC) $(cflags) -include $$h -E -x c /dev/null >/dev/null 2>&1 || echo $$h; done)
$(if $(missing),$(error not installed: $(missing); $(advice)))
$(shell touch $(build)/headers)
endif
endif

# --- what users call ------------------------------------------------------------------------------------------------

run:
	@contrib/install-deps build
	@$(MAKE) --no-print-directory $(if $(findstring jobserver,$(MAKEFLAGS)),,-j$$(nproc)) all
	@[ $(OPT) = full ] || echo 'This is the quick build.  Before you measure ddb, run `make`: it optimizes fully.'
	@exec bin/ddb up $(ARGS)

# ONLY="unit sim" selects families; see t/run-checks.
check:
	contrib/install-deps build check $(if $(ONLY),check-strict)
	t/run-checks $(ONLY)

check-strict:
	contrib/install-deps build check check-strict
	t/run-checks --strict

check-all:
	contrib/install-deps build check check-all
	CHECK_ALL=1 t/run-checks $(ONLY)

# Of `make check`; with CHECK_ALL=1, of `make check-all`.
coverage:
	contrib/install-deps build check coverage $(if $(CHECK_ALL),check-all)
	t/coverage $(ONLY)

lint:
	contrib/install-deps build check check-strict
	+t/lint

format:
	find common cmd -name '*.[ch]' -exec clang-format-19 -i {} +
	[ -x t/sdk/node_modules/.bin/prettier ] || npm ci --prefix t/sdk --no-audit --no-fund --silent
	t/sdk/node_modules/.bin/prettier --log-level warn --write 'cmd/ddb-web/page/**/*.[jt]s'

# For clangd and other tools: how each source is compiled.
compile_command = { "directory": "$(CURDIR)", "file": "$(1)", "command": "$(subst ",\",$(strip $(CC) $(cflags) $(call see,$(1)) -c $(1)))" }
compiled = $(sort $(product) $(call test_files,*.c))
compile_commands.json:
	$(file >$@,[)$(foreach c,$(compiled),$(file >>$@,$(call compile_command,$(c)),))
	@sed -i '$$s/,$$/\n]/' $@

soak:
	contrib/install-deps build check check-all
	SOAK=1 t/run-checks $(ONLY)

# The guides are written in Markdown, and the other pages in mdoc.  `man -M build/man ddb` reads the manual without installing it.
guides := $(patsubst man/%.md,build/man/man7/%,$(wildcard man/*.7.md))
man: $(guides)
	@for page in man/*.[1-8]; do mkdir -p build/man/man$${page##*.} && cp $$page build/man/man$${page##*.} || exit; done

build/man/man7/%: man/%.md contrib/manual/roff
	$(call quiet,man)$(folder) contrib/manual/roff $< >$@.$$$$ && mv $@.$$$$ $@ || { rm -f $@.$$$$; exit 1; }

html:
	contrib/install-deps html
	rm -rf build/html
	contrib/manual/html build/html
	@echo 'The manual is in build/html; open index.html there.'

# Only what exists is installed; see INSTALL for the places.
put = $(if $(wildcard $(2)),install -d $(DESTDIR)$(3) && install -m $(1) $(wildcard $(2)) $(DESTDIR)$(3))
install: all $(guides)
	$(call put,755,$(addprefix $(bin)/,$(programs)),$(PREFIX)/bin)
	$(call put,644,man/*.1,$(PREFIX)/share/man/man1)
	$(call put,644,man/*.5,$(PREFIX)/share/man/man5)
	$(call put,644,man/*.7,$(PREFIX)/share/man/man7)
	$(if $(guides),install -m 644 $(guides) $(DESTDIR)$(PREFIX)/share/man/man7)
	$(call put,644,man/*.8,$(PREFIX)/share/man/man8)
	$(call put,644,contrib/completion/ddb,$(PREFIX)/share/bash-completion/completions)
	$(call put,644,contrib/cron.d/ddb-archive contrib/prometheus/ddb.rules.yml contrib/grafana/ddb.json,$(PREFIX)/share/doc/ddb)
	$(call put,644,contrib/container/compose.yaml contrib/kubernetes/ddb.yaml,$(PREFIX)/share/doc/ddb)
	$(call put,644,contrib/helm/ddb/*.*,$(PREFIX)/share/doc/ddb/chart)
	$(call put,644,contrib/helm/ddb/templates/*,$(PREFIX)/share/doc/ddb/chart/templates)
	$(call put,644,contrib/systemd/*.service contrib/systemd/*.timer,$(PREFIX)/lib/systemd/system)
	for f in $(addprefix $(DESTDIR)$(PREFIX)/,share/doc/ddb/ddb-archive lib/systemd/system/ddb*); do \
		[ ! -f "$$f" ] || sed -i 's#/usr/local/bin#$(PREFIX)/bin#g' "$$f" || exit; \
	done

deb:
	contrib/install-deps build package
	@$(MAKE) --no-print-directory all
	+contrib/deb $(ARGS)

image: deb
	contrib/image

manifest:
	@mkdir -p build
	contrib/helm/manifest >build/ddb.yaml
	mv build/ddb.yaml contrib/kubernetes

dist:
	contrib/install-deps build dist
	+contrib/dist/make $(ARGS)

clean:
	rm -rf bin build compile_commands.json

# --- objects and programs -------------------------------------------------------------------------------------------

# The compiler's warnings are kept beside the object.
compile = $(CC) $(werror) $(cflags) $(call lto,$<) $(call see,$<) -pipe -MMD -MP -c -o $@ $(1) 2>$@.warnings; \
	status=$$?; [ ! -s $@.warnings ] || cat $@.warnings >&2; exit $$status
$(obj)/%.o: %.c $(obj)/flags
	$(call quiet,cc)$(folder) $(call compile,$<)

# unity.c includes each source, and then undefines that source's macros.
unite = awk -F '[ \t(]+' 'FNR == 1 { print "\#include \"" FILENAME "\"" } $$1 == "\#define" { print "\#undef", $$2 }'
define unity
$$(call stamp,$(obj)/$(1)unity.list,$(2))
$(obj)/$(1)unity.o: $(2) $(obj)/$(1)unity.list $(obj)/flags
	$$(call quiet,cc)$$(unite) $(2) >$$(@:.o=.c) || exit; $$(call compile,$$(@:.o=.c))
endef

$(obj)/llhttp/%.o: $(llhttp_sources)/%.c $(obj)/flags
	$(call quiet,cc)$(folder) $(CC) $(CFLAGS) $(san) $(fat) -DLLHTTP_STRICT_MODE=1 $(llhttp_include) $(CPPFLAGS) -c -o $@ $<

# $(call archive,NAME,OBJECTS): build/.../NAME.a, made anew when its list of objects changes.  It appears whole, and so does a
# program: another make may be reading it.
define archive
$$(call stamp,$(obj)/$(1).list,$(2))
$(obj)/$(1).a: $(2) $(obj)/$(1).list
	$$(call quiet,ar)$$(AR) rcs $$@.$$$$$$$$ $$(filter %.o,$$^) && mv $$@.$$$$$$$$ $$@
endef

ifneq ($(compiling),)
$(foreach d,$(sort $(dir $(call united,$(product)))),$(eval $(call unity,$(d),$(call united,$(d)*.c))))
$(eval $(call archive,libcommon,$(call library,common) $(llhttp_objects)))
# A program without its main: the simulator and the tests link the same object files.
$(foreach p,$(folders),$(eval $(call archive,lib$(p:ddb-%=%),$(call library,cmd/$(p)))))
endif

# What every program is linked with, or anew for.
common := $(obj)/libcommon.a $(build)/linked
link_with = $(CC) $(werror) $(cflags) $(if $(fat),$(if $(and $(LTO),$(filter $(whole:%=$(bin)/%),$@)),-flto=$(LTO),-fno-lto)) $(1) $(ldflags) -o $@.$$$$ $(filter %.o,$^) -Wl,--start-group $(filter %.a,$^) -Wl,--end-group $(libs)
# For some sizes of sections, mold 1.10 never ends its layout.  The usual linker then takes over.
link = $(call quiet,ld)$(folder) $(if $(ld),(ulimit -t 1; $(call link_with,$(ld))) || )$(call link_with) && mv $@.$$$$ $@

# Programs say which version they are of.  The tests, which are linked with the common/base/version.o of the library, need not be linked anew for that.
$(obj)/version.o: common/base/version.c $(obj)/flags $(build)/version.txt
	$(call quiet,cc)$(CC) $(cflags) -UDDB_VERSION -DDDB_VERSION='"$(version)"' -c -o $@ $<

define program
$(bin)/$(1): $(obj)/cmd/$(1)/main.o $(obj)/version.o $(obj)/lib$(1:ddb-%=%).a $(common)
	$$(link)
endef
$(foreach p,$(programs),$(eval $(call program,$(p))))
$(addprefix $(bin)/,$(filter $(whole),$(programs))): $(build)/whole

# ddb-web has the files of its page in it.
page := $(sort $(wildcard $(foreach e,html css js svg,$(addprefix cmd/ddb-web/page/,*.$(e) */*.$(e) */*/*.$(e)))))
$(if $(compiling),$(call stamp,$(obj)/page.list,$(page)))
$(obj)/page.o: cflags += --embed-dir=.
$(obj)/page.o: cmd/ddb-web/embed $(page) $(obj)/page.list $(obj)/flags
	$(call quiet,cc)sh $< cmd/ddb-web/page $(page) >$(@:.o=.c) || exit; $(call compile,$(@:.o=.c))
$(bin)/ddb-web: $(obj)/page.o

# These programs and folders spend their time in the rest of common/ and in libraries, so the quick build does not optimize them.
waiting := ddb ddb-up ddb-admin ddb-sync ddb-bench ddb-archive ddb-canary ddb-exporter ddb-hostd ddb-scrub ddb-trigger ddb-web
$(foreach p,$(waiting),build/quick/cmd/$(p)/%.o): CFLAGS += -O0
$(foreach d,admin aws cli client encrypt grammar join provider remote settings,build/quick/common/$(d)/%.o): CFLAGS += -O0

# A tree for a package has no tests.
-include t/tests.mk

# WERROR compiles those sources again that had warnings, and no others.
ifneq ($(werror),)
$(basename $(shell find $(obj) -name '*.o.warnings' -size +0 2>/dev/null)): FORCE
endif

-include $(shell find $(obj) -name '*.d' 2>/dev/null)

endif
