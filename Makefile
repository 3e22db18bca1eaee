# Quokka's build is this one non-recursive Makefile. `make help` prints the lines that begin with ##.
#
## usage: make -j2 [VARIANT=release] [TARGET...]
##
## Each VARIANT is built in build/VARIANT:
##   release               the default and the quick start's build; optimizes only the hot code
##   shipped               for production and benchmarks; needs ZooKeeper, unless PGO=0
##   debug gdb             the quickest build, and the same with lines and variables for a debugger
##   asan tsan guards      for tests
##
## Build and install:
##   all                   quokka-broker and quokka-tools; this is the default
##   shipped               the same with VARIANT=shipped
##   install               installs the programs, scripts and manual below PREFIX
##   deb tar               the Debian package, and the archive; `make tar CROSS=arm64` cross-compiles
##   clean                 removes build/
##
## Test:
##   check                 scripts/check.sh without installing packages
##   unit-test             all unit tests, or those of one folder with ROOM=broker/log
##   integration-test      clients and tools against real brokers; GTEST_FILTER selects tests
##   asan tsan             the unit tests under sanitizers
##   fuzz                  each fuzzer for FUZZ_SECONDS
##   simulation            simulated clusters, for example with SEEDS=1-100
##   compare-simulations   checks that a seed gives the same run with clang and g++
##   faults                the fault table, or some of it with ROWS=F1,F8
##   broken-guards         checks that the tests fail without each guard, or those in GUARDS
##   install-test          `make install` and both packages
##   short-install-test    only `make install`, with any VARIANT
##   bare-install-test     the archive and both images on a bare Debian and glibc 2.34; needs root
##   arm64-test            the unit tests and the archive for arm64, under qemu-user; needs micromamba
##   mixed-test            clusters with Apache Kafka; needs Maven
##   short-mixed-test      a few of those, with any VARIANT
##   queue-test            the clients and tools of Kafka 4
##   transaction-test      transactions and late requests of seven clients
##   s3-test               tiered storage on SeaweedFS
##   real-stores-test      tiered storage on MinIO and Ceph
##   scale-test            300 brokers with 60,000 partitions
##   bench bench-programs  runs the benchmarks, or only builds them
##
## Lint:
##   format tidy           formats the code, and runs the linters on what has changed
##   clang-tidy-all        runs clang-tidy also on the files that have passed before
##   thread-safety         clang's analysis of locks
##   compile_commands.json for clangd and other editors
#
# Sources are found by their folder and name: x_test.cc is a unit test of its folder, x_fuzz.cc a
# libFuzzer target, x_bench.cc a benchmark and main.cc a program. All other sources go into the
# library of their top-level folder.

VARIANT ?= release
WERROR ?= 0
# `make install` takes the broker as it was built, so that sudo does not start a training.
PGO ?= $(if $(CROSS)$(and $(filter install,$(MAKECMDGOALS)),$(filter PGO=0,$(file < build/shipped/link-flags))),0,1)
ifeq ($(filter 0 1,$(PGO)),)
  $(error PGO is 0 or 1; not '$(PGO)')
endif
PREFIX ?= /usr/local
# Version 22 is the one that CI uses, and the oldest that the build accepts.
ifndef CLANGXX
  CLANGXX := $(shell for name in clang++-22 clang++; do \
    version=$$($$name -dumpversion 2> /dev/null) && [ "$${version%%.*}" -ge 22 ] && echo $$name && break; done)
endif
CCACHE ?= $(shell command -v ccache)
FUZZ_SECONDS ?= 60
FUZZ_SEED ?= 1

OUT := build/$(VARIANT)$(CROSS:%=-%)
VERSION ?= $(shell sed -n 's/.* kVersion = "\(.*\)";/\1/p' protocol/base/version.h)
COMMIT ?= $(shell git rev-parse --short=7 HEAD 2> /dev/null || echo unknown)

# CPPFLAGS, CXXFLAGS and LDFLAGS are left to the user, and follow these flags.
DEFINES := -I. -DBOOST_ASIO_NO_DEPRECATED -DSPDLOG_COMPILED_LIB -DSPDLOG_FMT_EXTERNAL -DTHREADED
LANGUAGE_FLAGS := -std=c++23 -pthread
FLAGS :=
LINK_FLAGS := -Wl,--build-id
WARNINGS := -Wall -Wextra -Wconversion $(if $(filter shipped guards,$(VARIANT)),-Wshadow)
ifeq ($(WERROR),1)
  # A new warning of another clang version must not fail a user's check.sh.
  WARNINGS += $(if $(filter release shipped debug-clang++-22,$(VARIANT) $(VARIANT)-$(CLANGXX)),-Werror)
else ifeq ($(VARIANT),release)
  # The analyses behind g++'s warnings would lengthen the quick start.
  WARNINGS :=
endif
LIBS := -lboost_program_options -lboost_json -lzookeeper_mt -lisal -lz -lsnappy -llz4 -lxxhash -lzstd -lpcre2-8 -lre2 -lpugixml -lspdlog -lfmt -lssl -lcrypto -lpthread

# Tests are compiled without optimization, which halves their build time.
TEST_CXXFLAGS :=
# clang reports the std::aligned_storage inside Boost.Beast 1.81 as deprecated.
CLANG_FLAGS := -fpch-instantiate-templates -Wno-sign-conversion -Wno-unused-lambda-capture \
  -Wno-missing-field-initializers -Wno-deprecated-declarations
# g++ needs longer for the release build, but is used if there is no clang, or with `make CXX=g++`.
CXX := $(or $(CLANGXX),g++)
ifeq ($(VARIANT) $(findstring clang,$(CXX)),release clang)
  FLAGS += -O2 -gdwarf-4 -gline-tables-only $(CLANG_FLAGS)
  TEST_CXXFLAGS := -O0
else ifneq ($(filter release shipped guards,$(VARIANT)),)
  # `guards` is an optimized build with the switches of protocol/base/guard.h.
  CXX := g++
  DEFINES += $(if $(filter guards,$(VARIANT)),-DQUOKKA_GUARD_SWITCHES)
  # These warnings have false positives in std::variant and std::string, which differ with each
  # release of g++. The asan variant detects real overflows.
  FLAGS += -O2 -g1 -Wno-maybe-uninitialized -Wno-array-bounds -Wno-restrict -Wno-stringop-overflow -Wno-stringop-overread
  # g++ mistakes the included sources of a batch for headers.
  FLAGS += -Wno-subobject-linkage
  # g++ starts to collect garbage at 1 GB instead of 256 MB, which shortens the build.
  FLAGS += --param=ggc-min-heapsize=524288
  TEST_CXXFLAGS := -O0
  ifeq ($(VARIANT),shipped)
    # The flags of dpkg-buildflags with hardening=+all, and Debian 13's protection of the stack's
    # guard page. The symbols name the sources relative to the tree.
    FLAGS += -D_FORTIFY_SOURCE=2 -fstack-protector-strong -fstack-clash-protection -fPIE \
      -Wformat -Werror=format-security -Wdate-time -ffile-prefix-map="$$PWD"=.
    LINK_FLAGS += -pie -Wl,-z,relro,-z,now
    # These warnings depend on what g++ inlines, so a change elsewhere can cause a false one.
    FLAGS += $(addprefix -Wno-error=,free-nonheap-object use-after-free dangling-pointer nonnull \
      format-truncation stringop-truncation)
    # _FORTIFY_SOURCE needs optimization.
    TEST_CXXFLAGS += -U_FORTIFY_SOURCE
  endif
else ifeq ($(VARIANT),asan)
  # This variant uses clang, which builds it in half the time, provides libFuzzer and analyses
  # locks.
  CXX := $(CLANGXX)
  DEFINES += -DQUOKKA_SANITIZED -DQUOKKA_GUARD_SWITCHES
  FLAGS += -O0 -g1 $(CLANG_FLAGS) -fno-omit-frame-pointer -fsanitize=address,undefined -fno-sanitize-recover=undefined \
    -Wthread-safety -Werror=thread-safety
  # UBSan's checks in the templates of libraries would double the size of the programs. The
  # assertions of libstdc++ detect misuse of its containers instead, and ASan covers all code.
  DEFINES += -D_GLIBCXX_ASSERTIONS
  FLAGS += -fsanitize-ignorelist=scripts/dev/ubsan-ignorelist.txt
  # The relocations of a position-independent program would add a quarter to its size.
  LINK_FLAGS += -no-pie
  TEST_CXXFLAGS := -Wno-thread-safety
else ifneq ($(filter debug gdb,$(VARIANT)),)
  # clang, no optimization and no sanitizers. -fstandalone-debug describes libstdc++'s types too.
  CXX := $(CLANGXX)
  FLAGS += -O0 $(if $(filter gdb,$(VARIANT)),-g -fstandalone-debug)
  FLAGS += $(CLANG_FLAGS) -Wthread-safety -Werror=thread-safety
  TEST_CXXFLAGS := -Wno-thread-safety
else ifeq ($(VARIANT),tsan)
  CXX := $(CLANGXX)
  DEFINES += -DQUOKKA_SANITIZED
  FLAGS += -O0 -g1 $(CLANG_FLAGS) -fsanitize=thread
else
  $(error VARIANT is one of release, shipped, debug, gdb, asan, tsan, guards; not '$(VARIANT)')
endif
# The test programs of the debug build share one library. Linking the archives into each of them
# would take twice as long.
ifeq ($(VARIANT),debug)
  TEST_LIBRARY := $(OUT)/libquokka-test.so
  FLAGS += -fPIC
endif
ifdef CROSS
include scripts/package/cross.mk
endif
# Both compilers use the standard library of this g++. By itself, clang finds only a GCC below /usr.
GXX ?= $(if $(findstring clang,$(CXX)),g++,$(or $(CXX),g++))
GXX_VERSION := $(shell $(GXX) -dumpfullversion 2> /dev/null)
GXX_VERSION_MIN ?= 16
GCC_OF_CLANG := --gcc-install-dir=$(realpath $(dir $(shell $(GXX) -print-libgcc-file-name 2> /dev/null)))
FLAGS += $(if $(findstring clang,$(CXX)),$(GCC_OF_CLANG))
COMPILER = $(CXX) $(DEFINES) $(CPPFLAGS) $(LANGUAGE_FLAGS) $(WARNINGS) $(FLAGS) $(CXXFLAGS)

# mold takes a tenth of the default linker's time.
QUICK_LINKER := $(if $(and $(shell command -v mold),$(filter debug gdb asan tsan,$(VARIANT))),-fuse-ld=mold)

SOURCES := $(sort $(shell find protocol coord broker tools integration-tests -name '*.cc' 2>/dev/null))
TESTS := $(filter %_test.cc,$(SOURCES))
FUZZERS := $(filter %_fuzz.cc,$(SOURCES))
BENCHES := $(filter %_bench.cc,$(SOURCES))
MAINS := $(filter %/main.cc,$(SOURCES))
UNIT_TESTS := $(filter-out integration-tests/%,$(TESTS))
PRELOADS := $(filter integration-tests/faults/preload/%,$(SOURCES))
LIBRARY_SOURCES := $(filter-out $(TESTS) $(FUZZERS) $(BENCHES) $(MAINS) $(PRELOADS),$(SOURCES))

# The release build compiles the sources that handle records with -O2. All others get no optimization
# and no line tables, which halves their compile time. The shipped build reduces the optimization only
# for the fakes and harnesses of tests.
COLD_OPTIMIZATION := $(if $(filter release,$(VARIANT)),-O0,-O1 -fno-inline-functions-called-once) -g0
HOT_FOLDERS := $(addprefix broker/,cleaner disk epochs fetch log metrics net peers producer quota \
  remote replica request security) $(addprefix protocol/,base client messages records wire) tools/bench \
  tools/client coord/balance/planner coord/view
HOT := $(HOT_FOLDERS:%=%/%) $(addprefix broker/handlers/,dispatch.cc fetch.cc fetch_memory.cc produce.cc)

# Up to BATCH sources of one folder are compiled as one translation unit, because most of the time
# goes into the headers that they share. Their anonymous namespaces must therefore not repeat a
# name. `make clean; make BATCH=1` compiles each source alone. The integration tests repeat some
# names, and keep a batch size that separates them.
BATCH ?= $(if $(filter integration-tests/%,$(1)),24,80)
empty :=
space := $(empty) $(empty)
# A batch is one word: a.cc|b.cc|c.cc.
batches_in_order = $(if $(1),$(subst $(space),|,$(wordlist 1,$(BATCH),$(1))) \
  $(call batches_in_order,$(wordlist 2,$(words $(1)),$(wordlist $(BATCH),$(words $(1)),$(1)))))
batches_by_folder = $(foreach folder,$(sort $(dir $(1))), \
  $(call batches_in_order,$(filter $(wildcard $(folder)*.cc),$(1))))
batches = $(call batches_by_folder,$(filter $(HOT),$(1))) \
  $(call batches_by_folder,$(filter-out $(HOT),$(1)))
sources_in = $(subst |, ,$(1))
# An object is named after its first and last source, so that another batch size does not reuse it.
object_of = $(OUT)/$(basename $(firstword $(call sources_in,$(1))))$(if $(findstring |,$(1)),..$(notdir $(basename $(lastword $(call sources_in,$(1)))))).o
objects = $(foreach batch,$(call batches,$(1)),$(call object_of,$(batch)))
BATCHES := $(call batches,$(LIBRARY_SOURCES)) $(call batches,$(TESTS))
# Fakes and harnesses are in folders named testing/. They have a library of their own, which no
# program of the product links.
FAKES := $(foreach source,$(LIBRARY_SOURCES),$(if $(findstring /testing/,$(source)),$(source)))
library_of = $(call objects,$(if $(filter testing,$(1)),$(FAKES),$(filter-out $(FAKES),$(filter $(1)/%,$(LIBRARY_SOURCES)))))
# The top-level folders, in link order. A folder depends only on those after it.
ROOMS := integration-tests testing tools broker coord protocol
archives = $(foreach r,$(1),$(if $(call library_of,$(r)),$(OUT)/lib$(r).a))
ARCHIVES := $(call archives,testing tools broker coord protocol)

# The tools come first, because a build that ends with their largest batch leaves CPUs idle.
PROGRAMS := $(OUT)/quokka-tools $(OUT)/quokka-broker

# Each folder has one test program.
UNIT_FOLDERS := $(sort $(patsubst %/,%,$(dir $(UNIT_TESTS))))
UNIT_PROGRAMS := $(patsubst %,$(OUT)/%/unit-tests,$(UNIT_FOLDERS))
INTEGRATION_FOLDERS := $(sort $(patsubst %/,%,$(dir $(filter integration-tests/%,$(TESTS)))))
INTEGRATION_PROGRAMS := $(patsubst %,$(OUT)/%/integration-tests,$(INTEGRATION_FOLDERS))
FUZZ_PROGRAMS := $(patsubst %.cc,$(OUT)/%,$(FUZZERS))
BENCH_PROGRAMS := $(patsubst %.cc,$(OUT)/%,$(BENCHES))

.PHONY: help check-compiler arm64-test bare-install-test upgrade-test runbook-test s3-test print-clang short-install-test always shipped training-programs clang-tidy-all compile_commands.json mixed-program short-mixed-test all unit-programs unit-test integration-programs integration-test install-test mixed-test scale-test run-scale-test queue-test transaction-test real-stores-test faults simulation simulation-program compare-simulations broken-guards check tidy format batches asan tsan thread-safety fuzz fuzz-programs bench bench-programs install deb tar clean
# The built-in rules would be tried on every header.
.SUFFIXES:
.DELETE_ON_ERROR:
.SECONDEXPANSION:
.SECONDARY:

all: $(PROGRAMS)

print-clang:
	@echo $(CLANGXX)

help:
	@sed -n 's/^## \{0,1\}//p' Makefile

# The headers that most sources include are precompiled for the tests, for the code with less
# optimization, and for the rest, because the compilers reject a header of another optimization level.
# g++ finds x.h.gch when x.h is included, and clang takes the name of the precompiled file.
PRECOMPILED := $(OUT)/precompiled.h.gch
COLD_PRECOMPILED := $(OUT)/$(if $(filter release shipped,$(VARIANT)),cold/)precompiled.h.gch
TEST_PRECOMPILED := $(OUT)/precompiled_test.h.gch
include_precompiled = $(if $(findstring clang,$(CXX)),-include-pch $(1),-include $(1:.gch=))
export CCACHE_SLOPPINESS := pch_defines,time_macros
# Precompiled headers are not reproducible, so ccache compares a checksum of their source text.
export CCACHE_PCH_EXTSUM := 1
# A clone in another directory reuses the cached objects.
export CCACHE_NOHASHDIR := 1
# On a miss, ccache reads the dependency file instead of running the preprocessor as well.
export CCACHE_DEPEND := 1

# Huge pages for its heap save the compiler a tenth of its time.
WITH_HUGE_PAGES := GLIBC_TUNABLES=glibc.malloc.hugetlb=1

$(OUT)/precompiled_test.%: PRECOMPILED_FLAGS := $(TEST_CXXFLAGS)
$(OUT)/cold/precompiled.%: PRECOMPILED_FLAGS := $(COLD_OPTIMIZATION)
$(OUT)/%.h.gch: scripts/dev/$$(notdir $$*).h $(OUT)/compile-flags
	@mkdir -p $(@D)
	@echo "c++   $<"
	@$(COMPILER) $(PRECOMPILED_FLAGS) $(if $(filter $(@:.h.gch=.o),$(INLINE_CODE) $(TEST_INLINE_CODE)),-fpch-codegen) \
	  -MD -MP -MT $@ -MF $(@:.gch=.d) -x c++-header $< -o $@
	@$(COMPILER) $(PRECOMPILED_FLAGS) -E -P -x c++-header $< | sha256sum > $@.sum
# Without optimization, clang emits the inline functions of a precompiled header once, into these
# objects, instead of into every batch.
ifneq ($(findstring clang,$(CXX)),)
INLINE_CODE := $(COLD_PRECOMPILED:.h.gch=.o)
TEST_INLINE_CODE := $(TEST_PRECOMPILED:.h.gch=.o)
# Some of those that nothing calls refer to functions that their library does not export.
LINK_FLAGS += -Wl,--gc-sections
# Optimizing this one object makes unoptimized code a quarter faster.
$(INLINE_CODE): OPTIMIZATION := $(if $(filter release debug,$(VARIANT)),-O1)
$(INLINE_CODE) $(TEST_INLINE_CODE): %.o: %.h.gch
	@echo "c++   $<"
	@$(WITH_HUGE_PAGES) $(COMPILER) -O0 $(if $(filter release debug,$(VARIANT)),-g0) $(OPTIMIZATION) -w -Qunused-arguments \
	  -ffunction-sections -fdata-sections -c $< -o $@
# These folders use most of the broker's large classes, and get a second layer of precompiled headers.
BROKER_LAYER := $(addprefix broker/,balance dashboard failover fetch group/diagnosis handlers handlers/share insight journal \
  link node peers queues queues/dead_letters queues/delivery queues/diagnosis recovery remote) \
  $(addprefix integration-tests/,operator simulation simulation/link simulation/restore)
$(OUT)/%.broker.gch: scripts/dev/precompiled_broker.h $(OUT)/%.h.gch
	@echo "c++   $<"
	@$(COMPILER) $(PRECOMPILED_FLAGS) -include-pch $(OUT)/$*.h.gch -MD -MP -MT $@ -MF $(@:.gch=.d) -x c++-header $< -o $@
	@$(COMPILER) $(PRECOMPILED_FLAGS) -E -x c++-header $< | cat - $(OUT)/$*.h.gch.sum | sha256sum > $@.sum
endif
NOT_COLD := $(HOT) $(MAINS) $(BENCHES) \
  $(if $(filter shipped,$(VARIANT)),$(filter-out $(FAKES) integration-tests/%,$(LIBRARY_SOURCES)))
first_layer_for = $(if $(filter %_test.cc,$(1)),$(TEST_PRECOMPILED),$(if $(filter $(NOT_COLD),$(1)),$(PRECOMPILED),$(COLD_PRECOMPILED)))
precompiled_for = $(patsubst %.h.gch,%.$(if $(filter $(BROKER_LAYER:=/),$(dir $(1))),broker,h).gch,$(call first_layer_for,$(1)))
# compile,sources,precompiled header,flags
define compile
	@mkdir -p $(@D)
	@echo "c++   $(firstword $(1))$(if $(word 2,$(1)), to $(notdir $(lastword $(1))))"
	@$(WITH_HUGE_PAGES) $(CCACHE) $(COMPILER) $(OPTIMIZATION) $(3) $(call include_precompiled,$(2)) \
	  $(addprefix -include ,$(filter-out $(lastword $(1)),$(1))) -MD -MP -c $(lastword $(1)) -o $@
endef
$(OUT)/%.o: %.cc $$(call precompiled_for,$$*.cc)
	$(call compile,$<,$(call precompiled_for,$<),$(if $(filter %_test.cc,$<),$(TEST_CXXFLAGS)))
define batch_rule
$(call object_of,$(1)): $(call sources_in,$(1)) $(call precompiled_for,$(call sources_in,$(1)))
	$$(call compile,$(call sources_in,$(1)),$(call precompiled_for,$(call sources_in,$(1))),$(if $(filter %_test.cc,$(call sources_in,$(1))),$(TEST_CXXFLAGS)))
endef
$(foreach batch,$(BATCHES),$(if $(findstring |,$(batch)),$(eval $(call batch_rule,$(batch)))))

ifneq ($(filter release shipped,$(VARIANT)),)
$(call objects,$(filter-out $(NOT_COLD),$(LIBRARY_SOURCES))): \
  OPTIMIZATION := $(COLD_OPTIMIZATION) $(if $(filter shipped,$(VARIANT)),-Wno-unused-result)
endif

# libFuzzer's coverage slows the build and the tests, so only the code that is fuzzed has it.
FUZZED := protocol/% coord/znodes/% $(addsuffix %,$(dir $(FUZZERS)))
COVERAGE := -fsanitize-coverage=inline-8bit-counters,indirect-calls,trace-cmp,pc-table
ifeq ($(VARIANT),asan)
$(call objects,$(filter $(FUZZED),$(LIBRARY_SOURCES))) $(FUZZERS:%.cc=$(OUT)/%.o): OPTIMIZATION := $(COVERAGE)
$(INLINE_CODE): OPTIMIZATION := $(COVERAGE) -fsanitize-coverage-allowlist=scripts/dev/coverage-allowlist.txt
endif

# These two files hold the flags of the last build, and are rewritten only when the flags differ.
# All objects depend on the first through the precompiled headers, and the programs on the second.
# WARNINGS is left out because it changes no object, so WERROR=1 alone rebuilds nothing.
compile-flags := $(strip $(filter-out $(WARNINGS),$(COMPILER)) gcc: $(GXX_VERSION) tests: $(TEST_CXXFLAGS) \
  $(if $(filter release shipped,$(VARIANT)),cold: $(COLD_OPTIMIZATION) hot: $(HOT)) \
  $(if $(filter asan,$(VARIANT)),fuzzed: $(COVERAGE) $(sort $(FUZZED))))
link-flags := $(strip $(if $(filter shipped,$(VARIANT)),PGO=$(PGO)) $(QUICK_LINKER) $(LINK_FLAGS) $(LDFLAGS) $(LIBS))
define flags_rule
ifneq ($$($(1)),$$(strip $$(file < $(OUT)/$(1))))
$(OUT)/$(1): always
endif
$(OUT)/$(1):
	@mkdir -p $$(@D)
	@printf '%s\n' '$$(subst ','\'',$$($(1)))' > $$@
endef
$(foreach name,compile-flags link-flags,$(eval $(call flags_rule,$(name))))
# The compiler is checked before the flags are rewritten, because new flags rebuild everything.
$(OUT)/compile-flags $(OUT)/link-flags: | check-compiler
check-compiler:
	@$(if $(CXX),,$(error VARIANT=$(VARIANT) needs clang 22 or newer, which scripts/check.sh installs))
	@$(if $(shell [ 0$(firstword $(subst ., ,$(GXX_VERSION))) -ge $(GXX_VERSION_MIN) ] || echo older), \
	  $(error the build needs GCC $(GXX_VERSION_MIN) or newer, but $(GXX) is $(or $(GXX_VERSION),missing). See docs/guides/install.md))

# In a batch, the constants of one source here shadow the parameters of the next.
$(OUT)/integration-tests/faults/%.o: private FLAGS += -Wno-shadow

# The page of the dashboard is compiled in.
$(filter $(OUT)/broker/dashboard/%,$(call library_of,broker)): $(wildcard broker/dashboard/*.html broker/dashboard/*.css broker/dashboard/*.js)

# The file is written only when the commit has changed, which avoids needless linking.
$(OUT)/commit.cc: always
	@mkdir -p $(@D)
	@echo 'namespace quokka { extern const char* const kCommit = "$(COMMIT)";' \
	  'extern const bool kIsProductionBuild = $(if $(filter shipped,$(VARIANT)),true,false); }' > $@.$$$$; \
	  if cmp -s $@.$$$$ $@; then rm $@.$$$$; else mv $@.$$$$ $@; fi
$(OUT)/commit.o: $(OUT)/commit.cc $(OUT)/link-flags
	@$(CXX) $(CROSS_FLAGS) -c $< -o $@
$(OUT)/libprotocol.a: $(OUT)/commit.o $(INLINE_CODE)

# The archives are thin: they refer to the objects instead of copying them.
define archive_rule
$(OUT)/lib$(1).a: $(call library_of,$(1))
	@rm -f $$@
	@ar rcsT $$@ $$^
endef
$(foreach r,$(ROOMS),$(eval $(call archive_rule,$(r))))

# libstdc++ precedes the archives. Otherwise mold takes std::string's functions, which GoogleTest
# needs, from an arbitrary member, and with it half of the product.
LINK = @mkdir -p $(@D); echo "link  $@"; $(CXX) $(LANGUAGE_FLAGS) $(FLAGS) $(CXXFLAGS) $(QUICK_LINKER) $(LINK_FLAGS) $(LDFLAGS) \
  -Wl,--as-needed -o $@ $(filter %.o $(TEST_LIBRARY),$^) $(if $(QUICK_LINKER),-lstdc++) -Wl,--start-group $(filter %.a,$^) -Wl,--end-group

HOT_SOURCES := $(filter-out $(FAKES),$(filter $(HOT),$(LIBRARY_SOURCES)))
ifeq ($(VARIANT) $(PGO),shipped 1)
include scripts/package/profile-guided.mk
else
BROKER_HOT_OBJECTS := $(call objects,$(filter-out tools/%,$(HOT_SOURCES)))
endif
# The linker keeps the first copy of a template function, so the -O2 objects precede the libraries.
$(OUT)/quokka-broker $(OUT)/portable/quokka-broker: $(OUT)/broker/main.o $(BROKER_HOT_OBJECTS) \
  $(call archives,broker coord protocol)
	$(LINK) $(LIBS)
$(OUT)/quokka-tools $(OUT)/portable/quokka-tools: $(OUT)/tools/main.o \
  $(call objects,$(filter tools/% protocol/%,$(HOT_SOURCES))) $(INLINE_CODE) $(call archives,tools coord protocol)
	$(LINK) $(LIBS)
# A server rarely has the libstdc++ of the compiler, so `make install` puts a copy into this folder.
RUNTIME_FOLDER := lib/quokka
ifeq ($(VARIANT),shipped)
$(PROGRAMS): private LINK_FLAGS += -Wl,-rpath,'$$ORIGIN/../$(RUNTIME_FOLDER)'
endif
# The programs of `make tar` load the libraries in the archive. OpenSSL is linked statically and not
# exported, so that the machine's Kerberos library and libcurl can load their own version.
PORTABLE_PROGRAMS := $(PROGRAMS:$(OUT)/%=$(OUT)/portable/%)
$(PORTABLE_PROGRAMS): private LINK_FLAGS += -Wl,--exclude-libs,libssl.a:libcrypto.a,--disable-new-dtags,-rpath,'$$ORIGIN/../libs'
# mold runs out of memory on this link.
$(PORTABLE_PROGRAMS): private QUICK_LINKER :=
$(PORTABLE_PROGRAMS): private LIBS := $(subst -lssl -lcrypto,-l:libssl.a -l:libcrypto.a,$(LIBS))
ifdef TEST_LIBRARY
# The library's unused inline functions have undefined references, so it needs lazy binding.
$(TEST_LIBRARY): $(OUT)/commit.o $(INLINE_CODE) $(TEST_INLINE_CODE) \
  $(foreach r,$(filter-out integration-tests,$(ROOMS)),$(call library_of,$(r)))
	$(LINK) $(LIBS) -shared -Wl,-Bsymbolic-functions,-z,lazy,-soname,$(@F)
$(UNIT_PROGRAMS) $(INTEGRATION_PROGRAMS): private LINK_FLAGS += -Wl,--allow-shlib-undefined \
  -Wl,-rpath,'$$ORIGIN$(subst $(space),,$(patsubst %,/..,$(subst /, ,$(@D:$(OUT)/%=%))))'
endif
TESTED_CODE := $(or $(TEST_LIBRARY),$(INLINE_CODE) $(TEST_INLINE_CODE) $(ARCHIVES))
$(UNIT_PROGRAMS): $(OUT)/%/unit-tests: $$(call objects,$$(wildcard $$*/*_test.cc)) $(TESTED_CODE)
	$(LINK) $(LIBS) -lgtest_main -lgmock -lgtest
$(INTEGRATION_PROGRAMS): $(OUT)/%/integration-tests: $$(call objects,$$(wildcard $$*/*_test.cc)) $(call archives,integration-tests) $(TESTED_CODE)
	$(LINK) $(LIBS) -lrdkafka++ -lrdkafka -lgtest_main -lgmock -lgtest
# Tests preload these libraries into a broker. They are built without sanitizers, whose runtime
# would have to be loaded first.
PRELOAD_LIBRARIES := $(patsubst integration-tests/faults/preload/%.cc,$(OUT)/integration-tests/faults/%.so,$(PRELOADS))
$(PRELOAD_LIBRARIES): $(OUT)/integration-tests/faults/%.so: integration-tests/faults/preload/%.cc $(OUT)/compile-flags
	@mkdir -p $(@D)
	@echo "link  $@"; $(CXX) $(filter $(GCC_OF_CLANG),$(FLAGS)) -std=c++23 -O1 -Wall -Wextra -Wconversion -Wshadow -shared -fPIC -o $@ $<
$(patsubst %,$(OUT)/integration-tests/%/integration-tests,faults links situations): $(PRELOAD_LIBRARIES)
FAULT_MATRIX := $(OUT)/integration-tests/faults/matrix
$(FAULT_MATRIX): $(OUT)/integration-tests/faults/main.o $(call archives,$(ROOMS))
	$(LINK) $(LIBS) -lrdkafka++ -lrdkafka -lgtest
# The librdkafka application of scripts/bench.py.
APPLICATION := $(OUT)/integration-tests/application/application
$(APPLICATION): $(OUT)/integration-tests/application/main.o $(call archives,coord protocol)
	$(LINK) $(LIBS) -lrdkafka++ -lrdkafka
$(OUT)/integration-tests/clients/integration-tests: | $(APPLICATION)
$(FUZZ_PROGRAMS): $(OUT)/%: $(OUT)/%.o $(call archives,testing broker coord protocol)
	$(LINK) $(LIBS) -fsanitize=fuzzer
$(BENCH_PROGRAMS): $(OUT)/%: $(OUT)/%.o $(ARCHIVES)
	$(LINK) $(LIBS) $(BENCH_LIBS) -lbenchmark -lbenchmark_main
$(filter $(OUT)/integration-tests/%,$(BENCH_PROGRAMS)): $(call archives,integration-tests)
$(filter $(OUT)/integration-tests/%,$(BENCH_PROGRAMS)): BENCH_LIBS := -lrdkafka++ -lrdkafka -lgtest

# `make unit-test ROOM=broker/log` runs the tests of one folder and those below it.
ROOM ?=
unit-programs: $(filter $(OUT)/$(ROOM)%,$(UNIT_PROGRAMS))
unit-test: unit-programs
	@scripts/dev/run_tests.py -j "$$(($$(nproc) + 1))" $(filter $(OUT)/$(ROOM)%,$(UNIT_PROGRAMS))
# The tests in mixed/ need an Apache Kafka installation. For example, `GTEST_FILTER='*Killed*' make
# mixed-test RUNS=2` kills 6 brokers per run in each of two clusters.
MIXED_TEST := $(OUT)/integration-tests/mixed/integration-tests
WITH_ZOOKEEPER := $(OUT)/integration-tests/cluster/with-zookeeper
$(WITH_ZOOKEEPER): $(OUT)/integration-tests/cluster/main.o $(call archives,$(ROOMS))
	$(LINK) $(LIBS) -lrdkafka++ -lrdkafka -lgtest
integration-programs: all $(WITH_ZOOKEEPER) $(filter-out $(MIXED_TEST),$(INTEGRATION_PROGRAMS))
# Integration tests mostly wait, so more of them run at a time than there are CPUs.
TEST_JOBS ?= 4
integration-test: integration-programs
	@$(WITH_ZOOKEEPER) scripts/dev/run_tests.py -j $(TEST_JOBS) --by-suite $(filter-out $(MIXED_TEST),$(INTEGRATION_PROGRAMS))
mixed-program: all $(MIXED_TEST)
# The long form starts the brokers of the shipped build, whatever the variant of the test program is.
# Kafka runs on Java 17, which is the reference for Quokka's TLS and tools. On Java 25, Kafka 3.9
# behaves differently in details, and the SASL client of Kafka 2 fails.
JAVA_17_BIN = $(dir $(or $(firstword $(wildcard /usr/lib/jvm/java-17-*/bin/java)), \
  $(error the tests with Kafka need Java 17: apt-get install openjdk-17-jdk-headless)))
RUN_MIXED_TEST = PATH="$(JAVA_17_BIN):$$PATH" QUOKKA_BIN="$${QUOKKA_BIN:-$(CURDIR)/$(if $(filter shipped,$^),build/shipped,$(OUT))}" \
  QUOKKA_KAFKA_TREE=$(CURDIR)/build/kafka-tree QUOKKA_RUNS=$(RUNS) scripts/dev/run_tests.py $(MIXED_TEST)
# The tests of take-overs and links also need these releases.
LAY_OUT_KAFKA := integration-tests/mixed/lay-out-kafka.sh build/kafka-tree 2.8.2 2.5.1 4.4.0
mixed-test: mixed-program shipped
	@if why=$$($(LAY_OUT_KAFKA)); \
	then $(RUN_MIXED_TEST) --timeout 3600; \
	else echo "mixed-test skipped: $$why"; printf 'skipped\t0\tmixed-test\n' >> "$${QUOKKA_TEST_RESULTS:-/dev/null}"; fi
# The form that CI runs. It fails if Kafka's jars cannot be fetched.
SHORT_MIXED_TESTS := TakeOverTest. MigrationGuideTest. MixedOutageTest. MixedRestoreTest. \
  MixedLateProposalTest. \
  $(addprefix TwoQuokkaOneKafka/,MixedTest.WhoeverIsController CoordinatorsTest.AnOpenTransaction)
short-mixed-test: mixed-program
	@$(LAY_OUT_KAFKA)
	@GTEST_FILTER='$(subst $(space),:,$(SHORT_MIXED_TESTS:%=%*))' $(RUN_MIXED_TEST) -j 2 --by-suite --timeout 600
# The long form of two tests that CI runs with small clusters: the controller alone, and then real
# brokers.
SCALE_BROKERS ?= 300
SCALE_PARTITIONS ?= 60000
SCALE_PROGRAMS := $(OUT)/coord/controller/runner/unit-tests $(OUT)/integration-tests/scale/integration-tests
run-scale-test: all $(SCALE_PROGRAMS)
	QUOKKA_SIMULATED_BROKERS=1000 QUOKKA_SIMULATED_PARTITIONS=1000000 $(word 1,$(SCALE_PROGRAMS)) --gtest_filter='LargeClusterTest.Failures*'
	QUOKKA_BROKERS=$(SCALE_BROKERS) QUOKKA_PARTITIONS=$(SCALE_PARTITIONS) $(word 2,$(SCALE_PROGRAMS))
scale-test:
	+@$(MAKE) --no-print-directory VARIANT=shipped run-scale-test
# The clients and tools of Kafka 4, which the script installs below build/.
queue-test: all
	@integration-tests/queues/real-clients.sh $(OUT)
transaction-test: all
	@integration-tests/transactions/real-clients.sh $(OUT)
# The integration tests that use SeaweedFS, which `check.sh --extras` installs.
s3-test: $(OUT)/integration-tests/tiering/integration-tests all
	@GTEST_FILTER='*S3*:RemoteRestore.*' scripts/dev/run_tests.py -j $(TEST_JOBS) --by-suite $<
PREVIOUS_RELEASE := dafb6e1c
PREVIOUS_BIN ?= build/$(PREVIOUS_RELEASE)/build/debug
build/$(PREVIOUS_RELEASE)/build/debug/quokka-broker:
	@git archive --prefix=$(PREVIOUS_RELEASE)/ $(PREVIOUS_RELEASE) | tar -x -C build
	+@$(MAKE) --no-print-directory -C build/$(PREVIOUS_RELEASE) VARIANT=debug WERROR=0 \
	  CLANGXX='$(CLANGXX) $(GCC_OF_CLANG)' all
upgrade-test: $(OUT)/integration-tests/situations/integration-tests all $(PREVIOUS_BIN)/quokka-broker
	@QUOKKA_PREVIOUS_BIN=$(abspath $(PREVIOUS_BIN)) GTEST_FILTER='RollingUpgrade.*' scripts/dev/run_tests.py --by-suite $<
runbook-test: $(OUT)/integration-tests/tiering/integration-tests all
	@QUOKKA_RUNBOOK_PAUSE_SECONDS=60 $< --gtest_filter='ZookeeperRunbookTest.*'
short-install-test: all
	@integration-tests/promises/install-test.sh $(VARIANT)
arm64-test:
	+@GTEST_FILTER="-$$(grep '^[^#]' scripts/dev/not-emulated.txt | tr '\n' :)" \
	  $(MAKE) --no-print-directory CROSS=arm64 VARIANT=debug unit-test
	+@$(MAKE) --no-print-directory CROSS=arm64 VARIANT=shipped tar
	@integration-tests/bare-systems/arm64-first-record.sh build/quokka-*-aarch64.tar.gz
# The tiering tests on real S3 servers, which the script installs below build/.
STORES ?= minio ceph
real-stores-test: $(OUT)/integration-tests/tiering/integration-tests all
	@integration-tests/tiering/real-stores.sh test $< $(STORES)

# `make simulation SEEDS=1-100` simulates one cluster per seed, in two processes. TRACE=1 prints the
# events, ONLY=kill injects only that fault, and DISTURBED sets for how many seconds faults occur.
# LINKS=1 simulates up to three linked clusters instead, RESTORES=1 restores of ZooKeeper, and CUTS=1 network cuts.
SEEDS ?= 1-20
SIMULATE := $(OUT)/integration-tests/simulation/simulate
SIMULATION := $(OUT)/integration-tests/simulation/main.o $(call objects,$(filter integration-tests/simulation/%,$(LIBRARY_SOURCES)))
$(SIMULATE): $(SIMULATION) $(ARCHIVES)
	$(LINK) $(LIBS)
simulation: $(SIMULATE)
	@$< $(SEEDS) $(if $(LINKS),--links) $(if $(RESTORES),--restores) $(if $(CUTS),--cuts) $(if $(TRACE),--trace) $(if $(ONLY),--only $(ONLY)) $(if $(DISTURBED),--seconds $(DISTURBED))
simulation-program: $(SIMULATE)
# Each seed must give the same run with clang (debug) and g++ (shipped).
compare-simulations:
	+@$(MAKE) --no-print-directory VARIANT=debug simulation-program
	+@$(MAKE) --no-print-directory VARIANT=shipped simulation-program
	@scripts/dev/compare-simulations.sh $(SEEDS) $(or $(DISTURBED),10)

# `make faults RUNS=10 ROWS=F1,F4` runs rows of the fault table and writes a report to build/.
# STEADY_SECONDS is the duration of row F50, which checks that there is no false failover.
# FAST_FAILOVER=0 runs F51 to F60 without it. MAY_SKIP=0 fails a row that this machine cannot run.
RUNS ?= 1
ROWS ?=
STEADY_SECONDS ?= 60
FAST_FAILOVER ?= 1
MAY_SKIP ?= 1
faults: all $(FAULT_MATRIX) $(PRELOAD_LIBRARIES)
	QUOKKA_STEADY_SECONDS=$(STEADY_SECONDS) QUOKKA_FAST_FAILOVER=$(FAST_FAILOVER) \
	  QUOKKA_MAY_SKIP=$(MAY_SKIP) $(FAULT_MATRIX) build/faults.md $(RUNS) "$(ROWS)" $(SEED)

# `make broken-guards GUARDS=H14` disables a guard of integration-tests/hazards.md and expects its
# tests to fail. With GUARDS="--simulation H4", the simulation must detect the fault.
GUARDS ?=
broken-guards:
	+@$(MAKE) --no-print-directory $(if $(findstring --simulation,$(GUARDS)),VARIANT=guards build/guards/$(SIMULATE:$(OUT)/%=%),VARIANT=asan unit-programs)
	@integration-tests/break-guards.py $(GUARDS)

check: export WERROR := 1
check:
	@scripts/check.sh --no-install

tidy:
	@CPPFLAGS="$(DEFINES) $(GCC_OF_CLANG)" scripts/dev/tidy.sh $(if $(filter required,$(LINTERS)),--require-linters)
# Also checks the files that have passed before.
clang-tidy-all:
	@CPPFLAGS="$(DEFINES) $(GCC_OF_CLANG)" python3 scripts/dev/run_clang_tidy.py --all clang-tidy-22
format:
	@CPPFLAGS="$(DEFINES) $(GCC_OF_CLANG)" scripts/dev/tidy.sh --fix
# Editors and clangd read this file. It lists each source alone, although the build uses batches.
compile_commands.json:
	@{ separator='['; for source in $(SOURCES); do \
	  printf '%s\n{"directory": "%s", "file": "%s", "command": "%s -c %s"}' "$$separator" '$(CURDIR)' $$source \
	    '$(CXX) $(DEFINES) $(filter $(GCC_OF_CLANG),$(FLAGS)) -std=c++23 -Wall -Wextra' $$source; separator=,; done; printf '\n]\n'; } > $@
# Prints each batch on a line, for run_clang_tidy.py.
batches:
	@printf '%s\n' $(foreach batch,$(BATCHES),'$(batch)')

asan tsan:
	+@$(MAKE) --no-print-directory VARIANT=$@ unit-test
# Clang analyses locks while it builds this variant.
thread-safety:
	+@$(MAKE) --no-print-directory VARIANT=asan all

fuzz:
	+@$(MAKE) --no-print-directory VARIANT=asan fuzz-programs
	@scripts/dev/fuzz-seeds.py build/asan/protocol/messages/messages_fuzz_seeds
	@scripts/dev/run-fuzzers.sh $(FUZZ_SECONDS) $(FUZZ_SEED) $(patsubst %.cc,build/asan/%,$(FUZZERS))
fuzz-programs: $(FUZZ_PROGRAMS)

# Scripts that work only in the source tree are not installed.
USER_SCRIPTS = $(filter-out scripts/check.sh scripts/quickstart.sh scripts/packages.sh,$(wildcard scripts/*.sh))
KAFKA_SCRIPTS = $(filter scripts/kafka-% scripts/zookeeper-% scripts/connect-% scripts/trogdor.sh,$(USER_SCRIPTS))
BIN := $(DESTDIR)$(PREFIX)/bin
RUNTIME := $(DESTDIR)$(PREFIX)/$(RUNTIME_FOLDER)
SHARED := $(DESTDIR)$(PREFIX)/share/quokka
MAN := $(DESTDIR)$(PREFIX)/share/man/man1
MANUAL := $(DESTDIR)$(PREFIX)/share/doc/quokka
COMPLETIONS := $(DESTDIR)$(PREFIX)/share/bash-completion/completions
# It installs the programs of VARIANT. For production, use `make install VARIANT=shipped`.
install: all
	install -d "$(BIN)" "$(SHARED)/scripts" "$(SHARED)/config"
ifeq ($(VARIANT),shipped)
	scripts/package/copy-libstdcxx.sh '$(GXX)' "$(RUNTIME)"
	@# This fails if the copy is older than a program needs.
	for program in $(PROGRAMS); do LD_LIBRARY_PATH="$(RUNTIME)$${LD_LIBRARY_PATH:+:$$LD_LIBRARY_PATH}" \
	  $(QUOKKA_EMULATOR) $$program --version > /dev/null || exit 1; done
endif
	install -m 755 $(PROGRAMS) "$(BIN)"
	install -m 755 $(USER_SCRIPTS) "$(SHARED)/scripts"
	@# Existing configuration files are kept, because the user may have edited them.
	for file in config/*; do [ -e "$(SHARED)/$$file" ] || install -m 644 "$$file" "$(SHARED)/config" || exit 1; done
	ln -sfn scripts "$(SHARED)/bin"
	for file in README.md $$(find docs -type f); do install -D -m 644 "$$file" "$(MANUAL)/$$file" || exit 1; done
	@# As in Kafka, the scripts are in bin/ with config/ beside it, except below /usr.
	for script in $(KAFKA_SCRIPTS); do ln -sf "../share/quokka/$$script" "$(BIN)" || exit 1; done
	ln -sf quokka-tools "$(BIN)/quokka"
	@# The tools generate their man pages and completions. bash looks for a completion file with
	@# the name of the command.
	install -d "$(MAN)" "$(COMPLETIONS)" "$(DESTDIR)$(PREFIX)/share/zsh/site-functions"
	$(QUOKKA_EMULATOR) $(OUT)/quokka-tools --completion bash > "$(COMPLETIONS)/quokka-tools"
	$(QUOKKA_EMULATOR) $(OUT)/quokka-tools --completion zsh > "$(DESTDIR)$(PREFIX)/share/zsh/site-functions/_quokka"
	for tool in $$($(QUOKKA_EMULATOR) $(OUT)/quokka-tools --names); do \
	  $(QUOKKA_EMULATOR) $(OUT)/quokka-tools --man $$tool > "$(MAN)/$$tool.1" && ln -sf quokka-tools "$(COMPLETIONS)/$$tool.sh" || exit 1; done
ifneq ($(PREFIX),/usr)
	[ -e "$(DESTDIR)$(PREFIX)/config" ] || ln -sfn share/quokka/config "$(DESTDIR)$(PREFIX)/config"
	@# The scripts log to share/quokka/logs. If an earlier release created that directory, it stays.
	[ -e "$(SHARED)/logs" ] || { mkdir -p "$(DESTDIR)$(PREFIX)/logs" && ln -sfn ../../logs "$(SHARED)/logs"; }
	[ -e "$(DESTDIR)$(PREFIX)/logs" ] || ln -sfn share/quokka/logs "$(DESTDIR)$(PREFIX)/logs"
	@# Confluent's names have no .sh. In /usr/bin they would conflict with the files of its packages.
	for name in $(basename $(notdir $(KAFKA_SCRIPTS))); do ln -sf "$$name.sh" "$(BIN)/$$name" || exit 1; done
	for tool in $$($(QUOKKA_EMULATOR) $(OUT)/quokka-tools --names); do ln -sf quokka-tools "$(COMPLETIONS)/$$tool" || exit 1; done
endif
ifneq ($(VARIANT),shipped)
	@echo "This is a development build (VARIANT=$(VARIANT)), which is not for production." \
	  "For production, run: make -j2 shipped && make install VARIANT=shipped" >&2
endif

# These targets use the shipped build whatever VARIANT is. One sub-make builds all that are asked
# for, because two would write the same objects at once.
SHIPPED_TARGETS := deb tar install-test bare-install-test bench bench-programs
ifneq ($(VARIANT),shipped)
$(SHIPPED_TARGETS): shipped
	@:
shipped:
	+@$(MAKE) --no-print-directory VARIANT=shipped all $(filter $(SHIPPED_TARGETS),$(MAKECMDGOALS))
else
shipped: all
# The Debian package runs on the release that built it. The archive runs on glibc 2.34.
deb: all
	+@scripts/package/make-deb.sh "$(VERSION)"
tar: all $(PORTABLE_PROGRAMS)
	+@scripts/package/make-tar.sh "$(VERSION)" $(PORTABLE_PROGRAMS)
install-test: all $(PORTABLE_PROGRAMS)
	@integration-tests/promises/install-test.sh
bare-install-test: tar
	@integration-tests/bare-systems/run.sh build/quokka-*-$$(uname -m).tar.gz
# BENCH_OPTIONS are passed to scripts/bench.py, for example "--workloads librdkafka-wide".
BENCH_OPTIONS ?=
bench-programs: all $(APPLICATION)
bench: $(BENCH_PROGRAMS) bench-programs
	@for program in $(BENCH_PROGRAMS); do $$program || exit 1; done
	@scripts/bench.py --lay-out-kafka $(BENCH_OPTIONS)
endif

clean:
	rm -rf build

# A dependency file from ccache may name the headers of another clone, which may be gone by now.
/%.h: ;
PRECOMPILED_DEPENDENCIES := $(wildcard $(OUT)/precompiled*.d $(OUT)/cold/precompiled*.d)
-include $(PRECOMPILED_DEPENDENCIES)
# A system header from an updated package has the mtime of that package, which can precede the build.
# Only its ctime shows the update, after which clang rejects the precompiled header.
updated_header = $(shell find $$(sed -n 's|^\(/.*\):$$|\1|p' $(1)) -maxdepth 0 -cnewer $(1:.d=.gch) -print -quit 2> /dev/null)
$(foreach each,$(PRECOMPILED_DEPENDENCIES),$(if $(call updated_header,$(each)),$(each:.d=.gch))): always
-include $(patsubst %.o,%.d,$(foreach batch,$(BATCHES),$(call object_of,$(batch))) $(patsubst %.cc,$(OUT)/%.o,$(MAINS) $(FUZZERS) $(BENCHES)))
