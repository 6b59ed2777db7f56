# The programs of the tests; the Makefile includes this file.  Sources are found by themselves:
#   t/unit/                a test for each file, with common/ linked in; the folders mirror common/ and cmd/
#   t/fuzz/*.c             a fuzz target each, the same way, driver.c supplying main
#   t/tools/*.c t/bench/*.c   a program each, the same way
#   t/sim/ t/regions/ t/routers/ t/archive/ t/crash/ t/kill/   one program each, as build/.../t/sim/sim
# A test that includes a header of a program, as "cmd/ddb-router/api/api.h", itself or by way of a header of the tests, has that
# program, less main.c, linked in.

test_files = $(foreach d,t/* t/unit/* t/unit/*/* t/unit/*/*/*,$(wildcard $(d)/$(1)))
tests := $(filter t/unit/%,$(call test_files,*.c)) $(wildcard t/fuzz/*.c t/tools/*.c t/bench/*.c)
units := $(patsubst %.c,$(build)/%,$(filter t/unit/%,$(tests)))
fuzz  := $(patsubst %.c,$(build)/%,$(filter-out t/fuzz/driver.c,$(filter t/fuzz/%,$(tests))))
tools := $(patsubst %.c,$(build)/%,$(filter t/tools/% t/bench/%,$(tests)))
test_objects := $(patsubst $(build)/%,$(obj)/%.o,$(units) $(fuzz))

.PHONY: unit fuzz tools bench bench-cost sim

unit: $(units)
fuzz: $(fuzz)
tools: $(tools) $(build)/t/kill/kill $(patsubst t/tools/preload/%.c,$(build)/t/tools/%.so,$(wildcard t/tools/preload/*.c))

bench: all tools $(build)/t/unit/ddb-node/store/compaction_plan_random
	t/bench/run $(ARGS)

bench-cost: all
	t/bench/cost $(ARGS)

sim: $(build)/t/sim/sim
	$(build)/t/sim/sim $(if $(SEED),--seed $(SEED)) $(ARGS)

# Which tests need which program: those that name its folder, or include a header of the tests that does, at most two away.
includes = \#include "([a-z_/-]*/)?($(subst $(space),|,$(strip - $(1))))"
naming = $(shell grep -lE '$(1)' $(2) /dev/null)
define uses
reach := $$(notdir $$(call naming,cmd/$(1)/,$$(call test_files,*.h)))
reach += $$(notdir $$(call naming,$$(call includes,$$(reach)),$$(call test_files,*.h)))
$$(patsubst %.c,$$(build)/%,$$(call naming,cmd/$(1)/|$$(call includes,$$(reach)),$$(tests))): $$(obj)/lib$(1:ddb-%=%).a
endef
$(foreach p,$(folders),$(eval $(call uses,$(p))))

$(units) $(tools): $(build)/%: $(obj)/%.o $(common)
	$(link)

# A test replaces a function by defining it.  In a unity build the original is linked, too, and the first definition counts.
ifneq ($(UNITY),)
$(build)/t/%: ldflags += -Wl,--allow-multiple-definition
$(units) $(fuzz): ld := $(fast_linker)
endif

# Programs of any kind load these, so they have no sanitizers.
$(build)/t/tools/%.so: t/tools/preload/%.c $(obj)/flags
	$(call quiet,cc)$(folder) $(CC) $(werror) $(filter-out $(san),$(cflags)) -shared -fPIC -o $@.$$$$ $< -ldl && mv $@.$$$$ $@

# Code that only tests others need not be fast: this saves a quarter of the time that all tests take to compile.
$(test_objects): CFLAGS += -O0
# A fifth of the random rounds, and smaller sizes; see t/unit/check.h.
ifneq ($(filter build/quick,$(obj))$(SAN),)
$(test_objects): CFLAGS += -DCHECK_SHORT
endif
ifdef SAN
# For the following code, compiling takes longer than running.  A check of an address compiles faster as a call than inline.
by_calls := $(if $(is_gcc),--param=asan-instrumentation-with-call-threshold=0)
$(foreach p,$(waiting) ddb-router,$(obj)/cmd/$(p)/%.o): CFLAGS += -O0 $(by_calls)
$(foreach p,ddb-autoadmin ddb-node ddb-relay,$(obj)/cmd/$(p)/%.o): CFLAGS += -Og
# A unit test's own code has only its addresses checked.  The tests of http/ include the product's sources.
$(filter-out $(obj)/t/fuzz/% $(obj)/t/unit/common/http/%,$(test_objects)): CFLAGS += -fno-sanitize=undefined $(by_calls)
# But hours of a fleet's traffic go through these.
$(obj)/t/unit/ddb-gac/shares.o $(obj)/cmd/ddb-router/throttle/unity.o: CFLAGS += -O1
# With gcc's shared libraries, UBSan ignores log_path, and t/deaths would miss its reports.  t/tools/preload/deaths.c looks for leaks.
# A program at a fixed address starts faster, because the data of UBSan needs no relocation.
$(addprefix $(bin)/,$(programs)): LDFLAGS += $(if $(is_gcc),-static-libasan -static-libubsan) \
	-no-pie -Wl,--export-dynamic-symbol=__lsan_do_recoverable_leak_check
endif

# Only tests print compiled expressions.
$(patsubst %.c,$(build)/%,$(call naming,t/lib/expr_print\.h,$(tests))): $(obj)/t/lib/expr_print.o

# The simulated day is a benchmark, and in small a test.
$(patsubst %.c,$(build)/%,$(call naming,t/lib/day_cluster\.h,$(tests))): $(call objects,t/lib/day_*.c)

# Another reader of JSON, to compare ours with.
$(build)/t/unit/common/json/json $(build)/t/fuzz/json: libs += -ljansson

# Whoever calls a fuzz target declares it.
$(obj)/t/fuzz/%.o: warnings += -Wno-missing-prototypes

ifdef LIBFUZZER
$(fuzz): libs += -fsanitize=fuzzer
$(fuzz): $(build)/%: $(obj)/%.o $(common)
	$(link)
else
$(fuzz): $(build)/%: $(obj)/%.o $(obj)/t/fuzz/driver.o $(common)
	$(link)
endif

simulated := $(call objects,$(addprefix t/lib/,agenda.c dice.c disk.c rowtree.c seeds.c store_mem*.c))
$(build)/t/sim/sim: $(call objects,t/sim/*.c) $(simulated) $(obj)/libnode.a $(obj)/libautoadmin.a $(obj)/libmemds.a $(common)
	$(link)

# It counts the memory of its relays.
counted := $(foreach f,malloc calloc realloc free vasprintf,-Wl,--wrap=$(f))
$(build)/t/regions/regions: LDFLAGS += $(counted)
$(build)/t/regions/regions: $(call objects,t/regions/*.c t/lib/heap.c) $(simulated) $(patsubst %,$(obj)/lib%.a,relay node autoadmin memds) $(common)
	$(link)

# It runs whole programs.  Each process gets a copy of its main.o, with the variables in a section of their own.
OBJCOPY ?= objcopy
copies := $(foreach p,router node memds autoadmin,$(foreach h,0 1 2,$(p)_$(h))) router_3 node_3
writable := ,alloc,load,data,contents
# ddb-node has a module `host`, too.
unclash = $(if $(findstring autoadmin,$@),$(foreach f,host_new host_stop host_free,--redefine-sym $(f)=autoadmin_$(f)))
define copy
$(obj)/t/routers/copies/$(1).o: $(obj)/cmd/ddb-$(firstword $(subst _, ,$(1)))/main.o
	$$(call quiet,copy)$$(folder) $$(OBJCOPY) $$(unclash) --redefine-sym main=$(1)_main \
		$(patsubst %,--rename-section %=$(1)$(writable),.data .data.rel .data.rel.local .bss) $$< $$@
endef
$(foreach c,$(copies),$(eval $(call copy,$(c))))
$(obj)/t/routers/copies/autoadmin_host.o: $(obj)/cmd/ddb-autoadmin/host.o
	$(call quiet,copy)$(folder) $(OBJCOPY) $(unclash) $< $@
$(build)/t/routers/routers: LDFLAGS += $(counted) $(shell sed -n 's/^WRAP[^,]*, \([a-z_0-9]*\),.*/-Wl,--wrap=\1/p' t/routers/*.c)
$(build)/t/routers/routers: libs := $(filter-out -luv,$(libs))
$(build)/t/routers/routers: $(call objects,t/routers/*.c t/lib/heap.c $(addprefix t/kill/,hist.c lin*.c marks.c ser.c work*.c)) \
		$(call objects,cmd/ddb-node/host.c cmd/ddb-bench/bench_http.c) $(patsubst %,$(obj)/t/routers/copies/%.o,$(copies) autoadmin_host) \
		$(simulated) $(patsubst %,$(obj)/lib%.a,router node autoadmin memds) $(common)
	$(link)

# It runs the commands of ddb-archive.
$(build)/t/archive/archive: LDFLAGS += $(shell sed -n 's/^WRAP[^,]*, \([a-z_0-9]*\),.*/-Wl,--wrap=\1/p' t/archive/*.c)
$(build)/t/archive/archive: $(call objects,t/archive/*.c t/lib/dice.c t/lib/seeds.c) $(obj)/libarchive.a $(common)
	$(link)

# Its checkers of histories are linked into unit tests as well.
$(build)/t/kill/kill: $(call objects,t/kill/*.c) $(obj)/libbench.a $(common)
	$(link)
$(build)/t/unit/kill/lin: $(call objects,t/kill/lin*.c t/kill/hist.c)
$(build)/t/unit/kill/ser: $(call objects,t/kill/ser.c t/kill/lin*.c t/kill/hist.c)
# Nodes without a disk.
$(filter $(addprefix $(build)/t/unit/,sim/% ddb-node/replica/% ddb-node/rescue/% ddb-node/service/%),$(units)): \
	$(call objects,t/lib/store_mem*.c t/lib/dice.c t/lib/rowtree.c)

# The node's system calls are watched.
$(build)/t/crash/crash: LDFLAGS += $(foreach f,openat pwrite posix_fallocate renameat unlinkat mkdir fsync fdatasync,-Wl,--wrap=$(f))
$(build)/t/crash/crash: $(call objects,t/crash/*.c) $(obj)/libnode.a $(common)
	$(link)

# Prints the product's sources for t/lint.  cppcheck spends most of its time on headers, so it gets each folder as one source, as in a unity
# build.  The users of tables (*.def) stay apart: cppcheck cannot parse some of them, and would give up their whole folder.
.PHONY: cppcheck-sources
singly = $(sort $(filter $(apart),$(product)) $(call naming,^.include.*\.def",$(product)))
ifneq ($(filter cppcheck-sources,$(MAKECMDGOALS)),)
jointly := $(filter-out $(singly),$(product))
cppcheck-sources: $(patsubst %,build/cppcheck/%unity.c,$(sort $(dir $(jointly))))
	@printf '%s\n' $^ $(singly)
build/cppcheck/%/unity.c: FORCE
	@$(folder) $(unite) $(filter $(jointly),$(sort $(wildcard $*/*.c))) >$@
endif
