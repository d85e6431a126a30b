# witan: make, make demo, make check, make help
#
# Objects live under build/$(MODE). A folder becomes one archive; a unit test links only its own folder's archive and
# those it may depend on, so a build error in one folder does not block the tests of the others.

# The built-in rules only slow down the search for each header's rule.
MAKEFLAGS += --no-builtin-rules
# On a full disk, a half-written file would otherwise count as up to date.
.DELETE_ON_ERROR:

# `make install` builds in release mode; everything else defaults to debug.
MODE    ?= $(if $(filter install,$(MAKECMDGOALS)),release,debug)
CC      ?= gcc
B       ?= build/$(MODE)
V       ?= 0
PREFIX  ?= /usr/local
DESTDIR ?=
Q       := $(if $(filter 1,$(V)),,@)

# A new compiler's warning must not stop a user's build. Every other goal is a developer's.
WERROR  ?= $(if $(filter-out all clean demo deb dist dist-binaries install,$(MAKECMDGOALS)),1,0)
WARN := -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Wstrict-prototypes -Wmissing-prototypes \
        -Wundef -Wvla -Wswitch-enum
VERSION := 0.7.0
MSGPACK := $(shell pkg-config --exists msgpack-c 2>/dev/null && echo msgpack-c || echo msgpack)
PKGS := libuv libsodium $(MSGPACK) inih libsystemd jansson
PKG_CFLAGS := $(shell pkg-config --cflags $(PKGS) 2>/dev/null)
# witan-slurm needs only the headers of libpmix. Its dependencies' paths would reorder a cross compiler's own.
PKG_CFLAGS += $(patsubst -I%,-isystem%,$(shell pkg-config --cflags-only-I pmix 2>/dev/null | grep -o '[^ ]*pmix[^ ]*'))
PKG_LIBS   := $(shell pkg-config --libs $(PKGS) 2>/dev/null)
# libcsv has no pkg-config file.
PKG_LIBS   += -lcsv
# Before glibc 2.34, these are libraries of their own.
PKG_LIBS   += -lpthread -ldl -lresolv -lrt -lutil
# Only witan-fetch and the tests of its response parsers link these; the agent never does.
READER_LIBS := -lexpat
# Likewise for witan-http.
HTTP_LIBS := -lmicrohttpd -lgnutls -lhogweed -lgmp
CURL_LIBS  := -lcurl
IMAGE_LIBS := -lyaml
PACK_LIBS  := -lzstd
TAR_LIBS   := -larchive
TLS_LIBS   := -lgnutls
UNIT_LIBS  := -lcmocka
SWIM_LIBS  := -lm
LAUNCHER_CFLAGS  := -ffunction-sections -fdata-sections
LAUNCHER_LDFLAGS := -Wl,--gc-sections

CFLAGS_debug := -O1 -g
CFLAGS_release := -O2 -g -fstack-protector-strong -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2 -fPIE
CFLAGS_asan  := -O1 -g -fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer
# CI's build with sanitizers, for the fuzzers' saved inputs. Unoptimized, it compiles in a third of the time.
CFLAGS_asan-clang := $(CFLAGS_asan) -O0 -g1
CFLAGS_coverage := -O0 -g --coverage -fprofile-abs-path
CFLAGS_tsan  := -O1 -g -fsanitize=thread
CFLAGS_fuzz  := -O1 -g -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=undefined
# The unit tests link the release's objects. Their own code compiles sooner without its optimization and hardening.
UNIT_CFLAGS_release := -O1 -U_FORTIFY_SOURCE
LDFLAGS_release := -pie -Wl,-z,relro,-z,now
LDFLAGS_asan := -fsanitize=address,undefined
LDFLAGS_asan-clang := $(LDFLAGS_asan) -fuse-ld=lld-22
LDFLAGS_coverage := --coverage
LDFLAGS_tsan := -fsanitize=thread
LDFLAGS_fuzz := -fsanitize=fuzzer,address,undefined
ifeq ($(MODE),asan-clang)
override CC := clang-22
FUZZ_TARGET_CFLAGS  := -fprofile-instr-generate -fcoverage-mapping -fcoverage-compilation-dir=.
FUZZ_TARGET_LDFLAGS := -fsanitize=fuzzer -fprofile-instr-generate
endif

# A flag belongs in one of the variables that "recorded flags" below names, so that changing it rebuilds.
OWN_CFLAGS  = -std=c23 $(WARN) $(CFLAGS_$(MODE)) -I. -D_GNU_SOURCE -DWITAN_VERSION='"$(VERSION)"' -MMD -MP
OWN_LDFLAGS = $(LDFLAGS_$(MODE)) -Wl,--as-needed
# Events and messages are unions. Without this, gcc's initializers zero only the member that they name; clang zeroes all.
CC_CFLAGS  := $(if $(findstring clang,$(shell $(CC) --version 2>/dev/null)),,-fzero-init-padding-bits=all)
ALL_CFLAGS  = $(if $(filter 1,$(WERROR)),-Werror) $(CPPFLAGS) $(OWN_CFLAGS) $(CC_CFLAGS) $(PKG_CFLAGS) $(CFLAGS)
ALL_LDFLAGS = $(OWN_LDFLAGS) $(flags_ldflags)

# Tests must not reach the cluster that a developer is logged in to.
unexport WITAN_ADDRESS WITAN_TOKEN
export XDG_CONFIG_HOME := $(CURDIR)/build/config

FOLDERS := core gossip discovery sched net cli
# The unit tests of the store also use the simulated cluster in test/proof.
WORLD       := $(B)/libworld.a
with_sched  := $(WORLD)
# witan-fetch's response parsers are a separate archive. Discovery tests use it to read recorded responses.
READER         := $(B)/libreader.a
# witan-http without its main().
HTTP           := $(B)/libhttp.a
# Models of etcd and DynamoDB, and a harness for stores.
MODELS         := $(B)/libmodels.a
with_net       := $(MODELS) $(WORLD) $(HTTP) $(READER)
with_discovery := $(READER)
# $(call find,FOLDERS,PATTERN): the matching files, at any depth.
find     = $(sort $(foreach d,$(1),$(wildcard $(d)/$(2)) $(call find,$(patsubst %/.,%,$(wildcard $(d)/*/.)),$(2))))
sources  = $(filter-out cli/main.c cli/docgen.c cli/slurm/% net/fetch/% sched/files/archive/% sched/worker/image/% sched/worker/report/% sched/worker/supervisor/% sched/worker/launcher/os/% net/http/% net/https_client/%,$(call find,$(1),*.c))
archive  = $(B)/lib$(1).a

deps_core      := core
deps_gossip    := gossip core
deps_discovery := discovery core
deps_sched     := sched core
deps_net       := net discovery gossip sched core
deps_cli       := cli $(deps_net)
link = -Wl,--start-group $(foreach f,$(deps_$(1)),$(call archive,$(f))) -Wl,--end-group

.PHONY: all
all: $(B)/witan $(B)/witan-fetch $(B)/witan-http $(B)/witan-files $(B)/witan-image $(B)/witan-launcher $(B)/witan-slurm

check_tools    = $(call require,$(shell CC='$(CC)' CPPFLAGS='$(subst ','\'',$(CPPFLAGS))' test/need --check build))
require        = $(if $(1),$(error $(1)))
check_writable = $(if $(shell test ! -e build -o -w build || echo no),$(error cannot write to build/; use a clone of your own or run: sudo chown -R $(shell id -un) build))
# Before the first compilation only: installing a finished build needs no compiler.
check_once     = $(if $(checked),,$(eval checked := yes)$(check_writable)$(check_tools))
.PHONY: writable
writable:
	$(check_writable)

# One line for each folder at the top, as its first file is compiled.
announce = $(if $(and $(Q),$(filter-out $(announced),$(1))),$(eval announced += $(1))@echo "  CC    $(1)/")

$(B)/%.o: %.c $(B)/flags/compile
	$(check_once)
	@mkdir -p $(@D)
	$(call announce,$(firstword $(subst /, ,$<)))
	$(Q)$(CC) $(ALL_CFLAGS) -c $< -o $@

# $(call library,NAME,SOURCES). The sources are recorded like flags, so that the archive loses a removed file's object.
define library
libraries += lib$(1)
flags_lib$(1) := $(2)
$(call archive,$(1)): $(patsubst %.c,$(B)/%.o,$(2)) $(B)/flags/lib$(1) $(B)/flags/link $(B)/flags/ldflags
	@rm -f $$@
	$$(Q)ar qcs $$@ $$(filter %.o,$$^)
endef
$(foreach f,$(FOLDERS),$(eval $(call library,$(f),$(call sources,$(f)))))
$(eval $(call library,reader,$(filter-out net/fetch/main.c,$(sort $(wildcard net/fetch/*.c net/https_client/*.c)))))
$(eval $(call library,http,$(filter-out net/http/main.c,$(call find,net/http,*.c))))
$(eval $(call library,world,$(filter-out %/main.c,$(call find,test/proof,*.c))))
$(eval $(call library,models,$(call find,test/database,*.c)))

define folder
unit_$(1) := $$(patsubst %.c,$(B)/%,$$(call find,test/unit/$(1),test_*.c))
$$(unit_$(1)): $(B)/test/unit/$(1)/%: $(B)/test/unit/$(1)/%.o $(with_$(1)) $(foreach f,$(deps_$(1)),$(call archive,$(f)))
	$$(Q)$$(CC) $$(ALL_LDFLAGS) -o $$@ $$< $(with_$(1)) $(call link,$(1)) $$(test_libs) $(PKG_LIBS) \
		$(if $(filter $(READER),$(with_$(1))),$(READER_LIBS)) $(UNIT_LIBS) $(if $(filter net,$(1)),$(HTTP_LIBS) $(CURL_LIBS))
unit += $$(unit_$(1))
.PHONY: unit-$(1)
unit-$(1): $$(unit_$(1))
	$$(Q)test/unit/run $(B)/unit-log-$(1) $$^
endef
$(foreach f,$(FOLDERS),$(eval $(call folder,$(f))))
# cmocka 2 deprecates assert_in_range(), and cmocka 1 lacks its successor. Its releases spell the switch in two ways.
$(unit:%=%.o): ALL_CFLAGS += $(UNIT_CFLAGS_$(MODE)) -DCMOCKA_DISABLE_DEPRECATION_WARNINGS -DCMOCKA_DISABLE_DEPRECTATION_WARNINGS
$(unit:%=%.o): $(B)/flags/unit

$(B)/witan: $(B)/cli/main.o $(foreach f,$(FOLDERS),$(call archive,$(f)))
	@[ "$(V)" = 1 ] || echo "  LINK  $@"
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $< $(call link,cli) $(PKG_LIBS)

# It is called through links, in a directory that users put on their PATH.
SLURM_COMMANDS := sbatch srun salloc squeue scancel sacct sinfo scontrol sacctmgr
$(B)/witan-slurm: $(patsubst %.c,$(B)/%.o,$(call find,cli/slurm,*.c)) $(foreach f,$(FOLDERS),$(call archive,$(f)))
	@[ "$(V)" = 1 ] || echo "  LINK  $@"
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) $(call link,cli) $(PKG_LIBS)
	$(Q)mkdir -p $(B)/slurm && for name in $(SLURM_COMMANDS); do ln -sf ../witan-slurm $(B)/slurm/$$name; done

$(B)/docgen: $(B)/cli/docgen.o $(foreach f,$(FOLDERS),$(call archive,$(f)))
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $< $(call link,cli) $(PKG_LIBS)

# $(call regenerate,KIND,FILE): replace the lines between FILE's markers with the output of `docgen KIND`.
regenerate = { sed '/ BEGIN GENERATED /q' $(2) && $(B)/docgen $(1) && sed -n '/ END GENERATED/,$$p' $(2); } \
	>$(B)/docgen.out && cp $(B)/docgen.out $(2)
.PHONY: cli-docs
cli-docs: $(B)/docgen
	$(Q)$(call regenerate,man,conf/man/witan.1)
	$(Q)$(call regenerate,completion,conf/completion/witan)
	$(Q)$(call regenerate,attributes,conf/guide/job-attributes.md)

$(B)/witan-fetch: $(B)/net/fetch/main.o $(READER) $(foreach f,$(deps_net),$(call archive,$(f)))
	@[ "$(V)" = 1 ] || echo "  LINK  $@"
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $< $(READER) $(call link,net) $(PKG_LIBS) $(READER_LIBS) $(CURL_LIBS)

# Both programs contain the supervisor of a job. witan-files opens libarchive at run time, if it needs it.
SUPERVISOR := $(filter-out %/main.c,$(wildcard sched/worker/supervisor/*.c sched/worker/image/*.c sched/worker/report/*.c))
$(B)/witan-files: $(patsubst %.c,$(B)/%.o,$(SUPERVISOR) $(wildcard sched/files/archive/*.c)) $(foreach f,$(deps_sched),$(call archive,$(f)))
	@[ "$(V)" = 1 ] || echo "  LINK  $@"
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) $(call link,sched) $(PKG_LIBS) $(PACK_LIBS) $(IMAGE_LIBS)

$(B)/witan-image: $(patsubst %.c,$(B)/%.o,$(SUPERVISOR) sched/worker/supervisor/main.c) $(foreach f,$(deps_sched),$(call archive,$(f)))
	@[ "$(V)" = 1 ] || echo "  LINK  $@"
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) $(call link,sched) $(PKG_LIBS) $(IMAGE_LIBS)

# The launcher runs as root. It shares a few functions with the worker and the keeper, and links only those.
LAUNCHER_SHARED := $(addprefix sched/worker/spawn/,exec files_helper image_helper) sched/shared/proto/messages/worker_protocol core/os/process
$(LAUNCHER_SHARED:%=$(B)/%.o): ALL_CFLAGS += $(LAUNCHER_CFLAGS)
$(LAUNCHER_SHARED:%=$(B)/%.o): $(B)/flags/launcher
$(B)/witan-launcher: $(patsubst %.c,$(B)/%.o,$(wildcard sched/worker/launcher/os/*.c)) $(foreach f,$(deps_sched),$(call archive,$(f)))
	@[ "$(V)" = 1 ] || echo "  LINK  $@"
	$(Q)$(CC) $(ALL_LDFLAGS) $(LAUNCHER_LDFLAGS) -o $@ $(filter %.o,$^) $(call link,sched) $(PKG_LIBS)

# The folders are prerequisites too, so that removing a file counts as a change.
$(B)/assets.c: $(B)/flags/link net/http/embed-assets $(wildcard net/http/assets) $(call find,net/http/assets,*)
	@mkdir -p $(@D)
	$(Q)net/http/embed-assets net/http/assets >$@.new && mv $@.new $@
$(B)/assets.o: $(B)/assets.c $(B)/flags/compile
	$(Q)$(CC) $(ALL_CFLAGS) --embed-dir=. -c $< -o $@

$(B)/witan-http: $(B)/net/http/main.o $(B)/assets.o $(HTTP) $(foreach f,$(deps_net),$(call archive,$(f)))
	@[ "$(V)" = 1 ] || echo "  LINK  $@"
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) $(HTTP) $(call link,net) $(PKG_LIBS) $(HTTP_LIBS)

# These tests give the same job to the CLI and to the API.
$(B)/test/unit/cli/job/test_attribute_inputs $(B)/test/unit/cli/job/test_compound_attributes: $(HTTP)
$(B)/test/unit/cli/job/test_attribute_inputs $(B)/test/unit/cli/job/test_compound_attributes: test_libs = $(HTTP) $(call link,net) $(HTTP_LIBS)

# The test stands in for results_writer.c.
CONFINED_OBJECTS := $(patsubst %.c,$(B)/%.o,$(filter-out $(addprefix %/,main.c attempt_files.c checkpoint.c results_writer.c),$(wildcard sched/files/archive/*.c sched/worker/report/*.c)))
$(B)/test/unit/sched/archive/test_confined_results: $(CONFINED_OBJECTS)
$(B)/test/unit/sched/archive/test_confined_results: test_libs = $(CONFINED_OBJECTS) $(call link,sched) $(PACK_LIBS) $(TAR_LIBS)

$(B)/test/unit/net/uv/test_fetch $(B)/test/unit/net/uv/test_fetch_tls: | $(B)/witan-fetch

# ThreadSanitizer turns vfork into fork, so the keeper no longer waits for the exec. Skip the tests that depend on it.
unit_here := $(if $(filter tsan,$(MODE)),$(filter-out %/test_keeper_process %/keeper/os/test_exec,$(unit)),$(unit))
# TEST has shell patterns for the program's name, with or without `test_`, or for the end of its path.
# IO=yes runs only the programs that may do I/O, and IO=no the others.
ifdef TEST
selected  := $(shell find test/unit -name 'test_*.c' \( -false $(foreach t,$(TEST),-o -name 'test_$(t).c' -o -path '*/$(t).c') \))
unit_here := $(filter $(selected:%.c=$(B)/%),$(unit_here))
endif
unit $(FOLDERS:%=unit-%) lab: export TSAN_OPTIONS ?= suppressions=$(CURDIR)/test/unit/tsan
.PHONY: unit unit-build
unit-build: $(unit_here)
unit: $(unit_here)
	$(if $^,,$(error no unit test matches TEST=$(TEST)))
	$(Q)test/unit/run $(B)/unit-log$(IO:%=-io-%) $^

# The lines of the product that the unit tests run. TEST= selects as for `make unit`.
.PHONY: coverage
coverage: writable
	@DEPS=$(DEPS) test/need build check coverage
	$(Q)test ! -d build/coverage || find build/coverage -name '*.gcda' -delete
	@$(MAKE) --no-print-directory MODE=coverage all unit
	$(Q)mkdir -p build/coverage/html
	$(Q)gcovr -j $$(nproc) --print-summary --html-details build/coverage/html/index.html $(addprefix build/coverage/,$(FOLDERS))
	@echo 'report: build/coverage/html/index.html'

$(B)/proof: $(B)/test/proof/main.o $(WORLD) $(foreach f,$(deps_sched),$(call archive,$(f)))
	@[ "$(V)" = 1 ] || echo "  LINK  $@"
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $< $(WORLD) $(call link,sched) $(PKG_LIBS)

SIM_SOURCES := $(filter-out test/database/cluster.c,$(wildcard test/sim/*.c test/database/*.c))
# Cryptographic functions that the simulator replaces with fast fakes (test/sim/cipher.c).
SIM_WRAPS := $(foreach c,aead_chacha20poly1305_ietf aead_xchacha20poly1305_ietf,$(c)_encrypt $(c)_decrypt) \
	scalarmult_curve25519 scalarmult_curve25519_base sign_ed25519_pk_to_curve25519 sign_ed25519_sk_to_curve25519 \
	generichash_init generichash_update
# See test/sim/scramble.c.
SIM_ENCODERS := attach_request attempt_report job keeper_message kill_request spool_status
$(B)/sim: $(patsubst %.c,$(B)/%.o,$(SIM_SOURCES)) $(READER) $(foreach f,$(deps_net),$(call archive,$(f)))
	@[ "$(V)" = 1 ] || echo "  LINK  $@"
	$(Q)$(CC) $(ALL_LDFLAGS) $(SIM_WRAPS:%=-Wl,--wrap=crypto_%) $(SIM_ENCODERS:%=-Wl,--wrap=%_encode) -o $@ \
		$(patsubst %.c,$(B)/%.o,$(SIM_SOURCES)) $(READER) $(call link,net) $(PKG_LIBS) $(READER_LIBS)

# See test/sim/schedule/trivial.c.
SCHEDULE_WRAPS := trivial_plan_find trivial_plan_find_for_one
$(B)/sim-schedule: $(patsubst %.c,$(B)/%.o,$(wildcard test/sim/schedule/*.c)) $(foreach f,$(deps_sched),$(call archive,$(f)))
	@[ "$(V)" = 1 ] || echo "  LINK  $@"
	$(Q)$(CC) $(ALL_LDFLAGS) $(SCHEDULE_WRAPS:%=-Wl,--wrap=%) -o $@ $(filter %.o,$^) $(call link,sched) $(PKG_LIBS)

GROWTH_SOURCES := $(wildcard test/sim/growth/*.c) $(addprefix test/sim/schedule/,cluster.c requests.c room.c workload.c)
$(B)/sim-growth: $(patsubst %.c,$(B)/%.o,$(GROWTH_SOURCES)) $(foreach f,$(deps_sched),$(call archive,$(f)))
	@[ "$(V)" = 1 ] || echo "  LINK  $@"
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) $(call link,sched) $(PKG_LIBS)

SWIM_SOURCES := $(wildcard test/swim/*.c)
$(B)/swim: $(patsubst %.c,$(B)/%.o,$(SWIM_SOURCES)) $(foreach f,$(deps_gossip),$(call archive,$(f)))
	@[ "$(V)" = 1 ] || echo "  LINK  $@"
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $(patsubst %.c,$(B)/%.o,$(SWIM_SOURCES)) $(call link,gossip) $(PKG_LIBS) $(SWIM_LIBS)

# --- recorded flags ---

# Outputs depend on files in $(B)/flags instead of on this one. Those leave out the caller's CC and CFLAGS, and whatever
# pkg-config says: `sudo make install` must install what `make CFLAGS=...` has built.
# Checksums cover edits to the rules: for objects those that use the flags, and for the quicker linking all of them.
build_rules    := sed -e '/^\# --- main targets/,/^\# ---/d' -e '/^\# --- static checks/,$$d' -e '/^\#/d' -e '/^$$/d' Makefile
flags_compile  := $(OWN_CFLAGS) $(shell $(build_rules) | grep -E 'ALL_CFLAGS|\<(PKG_C|C|CPP)FLAGS *[:+?]?=' | cksum)
flags_launcher := $(LAUNCHER_CFLAGS) $(LAUNCHER_SHARED)
flags_unit     := $(UNIT_CFLAGS_$(MODE))
flags_fuzzers  := $(FUZZ_TARGET_CFLAGS) $(FUZZ_TARGET_LDFLAGS)
# The archives depend on these, and every program links an archive.
flags_link     := $(OWN_LDFLAGS) $(shell $(build_rules) | grep -v '^[A-Z_]*CFLAGS_' | cksum)
# The caller's LDFLAGS stay in effect until others are given.
flags_ldflags  := $(if $(filter undefined,$(origin LDFLAGS)),$(file <$(B)/flags/ldflags),$(LDFLAGS))

define record_flags
ifneq ($$(strip $$(file <$(B)/flags/$(1))),$$(strip $$(flags_$(1))))
$(B)/flags/$(1): writable
endif
$(B)/flags/$(1):
	@mkdir -p $$(@D)
	@printf '%s\n' '$$(subst ','\'',$$(flags_$(1)))' >$$@
endef
$(foreach name,compile launcher unit fuzzers link ldflags $(libraries),$(eval $(call record_flags,$(name))))

# --- main targets ---

.PHONY: demo check check-changed check-ci check-all vm deb dist dist-binaries sim proof mutations lab
demo: writable
	@DEPS=$(DEPS) test/need build
	@test -e build/release/witan || echo 'Building witan. The first time, this takes a few minutes.'
	@$(MAKE) --no-print-directory -s MODE=release -j$$(nproc)
	@test/demo/story build/release/witan build/demo

# The groups of test/dependencies for each tier of test/manifest.
packages_quick   := build check
packages_ci      := $(packages_quick) lint lab vm deb
packages_all     := $(packages_ci) dist portals
packages_release := $(packages_all) cross
check: TIER = quick
check-ci: TIER = ci
check-all: TIER = all
check check-ci check-all: writable
	$(if $(packages_$(TIER)),,$(error unknown TIER "$(TIER)"; the tiers are quick, ci, all and release))
	@DEPS=$(DEPS) test/need $(packages_$(TIER)) $(if $(filter arm64%,$(CHECK) $(SHARD)),cross)
	@test/check $(TIER) $(CHECK) $(SHARD:%=--shard=%)

check-changed: writable
	@DEPS=$(DEPS) test/need build check lint $(if $(IS_ROOT),lab)
	@test/changed/run $(if $(BASE),--base='$(BASE)')

vm: writable
	@DEPS=$(DEPS) test/need vm
	@test/vm/run $(VM)

# Built in a copy: dpkg-buildpackage cleans its source tree and writes beside it.
# DEB_OBJECTS names a release build whose objects are used instead, to test only the packaging.
deb: writable
	@command -v dpkg >/dev/null || { echo 'make deb needs Debian or Ubuntu; elsewhere, run: sudo make install' >&2; exit 69; }
	@DEPS=$(DEPS) test/need build deb
	$(Q)rm -rf build/deb build/witan_*.deb build/witan-slurm_*.deb && mkdir -p build/deb/witan
	$(Q)cp -R Makefile README.md LICENSE $(FOLDERS) conf test debian build/deb/witan
	$(if $(DEB_OBJECTS),$(Q)mkdir -p build/deb/witan/build/release && cd $(DEB_OBJECTS) && \
		cp -R flags $(CURDIR)/build/deb/witan/build/release && \
		find $(FOLDERS) -name '*.o' -exec cp --parents -t $(CURDIR)/build/deb/witan/build/release {} +)
	$(Q)cd build/deb/witan && env -u MAKEFLAGS -u MAKELEVEL dpkg-buildpackage --build=binary --no-sign \
		--build-profiles=pkg.witan.own-compiler $(if $(DEB_OBJECTS),--no-pre-clean)
	$(Q)cp build/deb/witan_*.deb build/deb/witan-slurm_*.deb build/ && ls build/witan*.deb

dist dist-binaries: writable
	@DEPS=$(DEPS) test/need build deb dist
	$(Q)env -u MAKEFLAGS -u MAKELEVEL conf/dist/make-dist $(VERSION) $(if $(filter dist-binaries,$@),--binaries)

SEED  ?= 1
SEEDS ?= 20
NODES ?= 7
T     ?= 60
sim: $(B)/sim
	$(B)/sim --seed $(SEED) --seeds $(SEEDS) --hosts $(NODES) --seconds $(T) --faults

proof: $(B)/proof
	$(B)/proof --schedule all
	$(B)/proof --seed $(SEED) --seeds $(SEEDS)
mutations:
	test/proof/mutate

.PHONY: swim
swim:
	@$(MAKE) --no-print-directory MODE=release build/release/swim
	build/release/swim threshold --jobs $$(nproc) swim lifeguard ours
	build/release/swim interval --jobs $$(nproc) swim lifeguard ours
	build/release/swim stable
	build/release/swim outage 1000 500
	build/release/swim outage 400 40 1.5 3 5 8 20

lab: writable
	@DEPS=$(DEPS) test/need build check lab
	@test/check --verbose --mode=$(MODE) --build=$(B) $(or $(LAB:%=lab/%),lab)

# --- benchmarks ---

bench_store  := store voter ceiling bare etcd restart
bench_queued := queued agent
bench_seen   := seen
bench_output := output
bench_jobs   := jobs agent bare gearman
$(B)/bench-%: $(foreach f,$(deps_cli),$(call archive,$(f)))
	@[ "$(V)" = 1 ] || echo "  LINK  $@"
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) $(call link,cli) $(PKG_LIBS)
$(B)/bench-store: $(bench_store:%=$(B)/test/bench/%.o)
$(B)/bench-queued: $(bench_queued:%=$(B)/test/bench/%.o)
$(B)/bench-seen: $(bench_seen:%=$(B)/test/bench/%.o)
$(B)/bench-output: $(bench_output:%=$(B)/test/bench/%.o)
.PHONY: bench-output
bench-output:
	@$(MAKE) --no-print-directory MODE=release all build/release/bench-output
	@rm -rf build/bench-output && mkdir -p build/bench-output
	build/release/bench-output build/release/witan build/bench-output/dev
	@rm -rf build/bench-output
$(B)/bench-jobs: $(bench_jobs:%=$(B)/test/bench/%.o)
.PHONY: bench-store
bench-store:
	@$(MAKE) --no-print-directory MODE=release all build/release/bench-store build/release/bench-queued
	@rm -rf build/bench-store && mkdir -p build/bench-store
	build/release/bench-store build/bench-store/commits $(ROUNDS)
	build/release/bench-queued build/release/witan build/bench-store/queued
.PHONY: bench-jobs
bench-jobs:
	@$(MAKE) --no-print-directory MODE=release all build/release/bench-jobs
	@rm -rf build/bench-jobs
	build/release/bench-jobs build/release/witan build/bench-jobs $(ROUNDS)
	test/bench/parallel build/release/witan || [ $$? = 77 ]
	test/bench/nomad build/release/witan || [ $$? = 77 ]
	test/bench/slurm build/release/witan || [ $$? = 77 ]
	test/bench/slurm-listings build/release/witan || [ $$? = 77 ]
	test/bench/executor build/release/witan || [ $$? = 77 ]
	test/bench/python-costs build/release/witan || [ $$? = 77 ]
$(B)/bench-submits: $(B)/test/bench/submits.o $(B)/test/bench/agent.o
$(B)/bench-submits: PKG_LIBS += $(TLS_LIBS)
.PHONY: bench-api
bench-api:
	@$(MAKE) --no-print-directory MODE=release all build/release/bench-submits
	test/bench/api build/release/witan
.PHONY: bench-schedule
bench-schedule:
	@$(MAKE) --no-print-directory MODE=release build/release/sim-schedule
	build/release/sim-schedule $(OPTIONS) $(TRACE)
.PHONY: bench-growth
bench-growth:
	@$(MAKE) --no-print-directory MODE=release all
	test/bench/growth build/release/witan $(OPERATIONS)
.PHONY: bench-interfaces
bench-interfaces:
	@$(MAKE) --no-print-directory MODE=release all
	test/bench/interfaces/run build/release/witan $(OPTIONS)
.PHONY: bench-files
bench-files:
	@$(MAKE) --no-print-directory MODE=release all build/release/sim
	test/bench/files build/release/witan
	test/bench/edits build/release/witan
	test/bench/fan-out build/release/witan
	build/release/sim --sharing 256
	test/bench/files-release build/release/witan
.PHONY: bench-sessions
bench-sessions:
	@$(MAKE) --no-print-directory MODE=release all
	test/bench/sessions build/release/witan
.PHONY: bench-images
bench-images:
	@$(MAKE) --no-print-directory MODE=release all
	test/bench/images build/release/witan
	test/bench/pulls build/release/witan || [ $$? = 77 ]
.PHONY: bench-secure
bench-secure:
	@$(MAKE) --no-print-directory MODE=release all
	test/bench/secure build/release/witan
.PHONY: bench-accounts
bench-accounts:
	@$(MAKE) --no-print-directory MODE=release all
	test/bench/accounts build/release/witan
.PHONY: bench-holders
bench-holders:
	@$(MAKE) --no-print-directory MODE=release all
	test/bench/holders build/release/witan

.PHONY: bench-gossip
bench-gossip:
	@$(MAKE) --no-print-directory MODE=release all build/release/bench-seen
	test/bench/gossip build/release/witan

# --- fuzz: one target for each decoder ---

fuzzers := $(patsubst test/fuzz/%.c,%,$(wildcard test/fuzz/fuzz_*.c))
.PHONY: fuzz fuzz-build
$(addprefix $(B)/,$(fuzzers)): $(B)/%: $(B)/test/fuzz/%.o $(HTTP) $(READER) $(foreach f,$(deps_net),$(call archive,$(f)))
	$(Q)$(CC) $(ALL_LDFLAGS) $(FUZZ_TARGET_LDFLAGS) -o $@ $(filter %.o,$^) $(HTTP) $(READER) $(call link,net) $(PKG_LIBS) $(READER_LIBS) $(HTTP_LIBS)
$(B)/test/fuzz/%.o: ALL_CFLAGS += $(FUZZ_TARGET_CFLAGS)
$(fuzzers:%=$(B)/test/fuzz/%.o): $(B)/flags/fuzzers
$(B)/fuzz_upload_parts: $(patsubst %,$(B)/sched/files/archive/%.o,manifest pack_reader parallel tree upload_index)
$(B)/fuzz_upload_parts: $(B)/sched/worker/report/disk_room.o
$(B)/fuzz_upload_parts: READER_LIBS += $(PACK_LIBS)
$(B)/fuzz_input_bundle: $(patsubst %.c,$(B)/%.o,$(filter-out %/main.c %/attempt_files.c,$(wildcard sched/files/archive/*.c sched/worker/report/*.c)))
$(B)/fuzz_input_bundle: READER_LIBS += $(PACK_LIBS)
$(B)/fuzz_earlier_results: $(patsubst %,$(B)/sched/%.o,files/archive/digest files/archive/earlier_results files/archive/verified_file worker/report/report)
$(B)/fuzz_earlier_results $(B)/fuzz_tar_reader: $(patsubst %,$(B)/sched/files/archive/%.o,foreign_tar gzip_reader tar_reader tar_writer)
$(B)/fuzz_earlier_results $(B)/fuzz_tar_reader: READER_LIBS += $(TAR_LIBS)
$(B)/fuzz_image: $(patsubst %,$(B)/sched/worker/%.o,image/config supervisor/plan report/report)
$(B)/fuzz_cdi: $(B)/sched/worker/image/cdi.o $(B)/sched/worker/report/report.o
$(B)/fuzz_cdi: READER_LIBS += $(IMAGE_LIBS)
$(B)/fuzz_slurm: $(patsubst %,$(B)/cli/slurm/%.o,listings/format mpi/pmi runtime/protocol strings \
	$(addprefix options/,foreign_directives options request script values))
$(B)/fuzz_slurm_handshake: $(patsubst %,$(B)/cli/%.o,slurm/runtime/connection base/clock base/fail base/retry base/status_line)
$(B)/fuzz_rerun: $(patsubst %,$(B)/cli/job/%.o,sweep/element_names sweep/results_index sweep/shared_files files/upload_origin files/job_notes)
$(B)/fuzz_row_files: $(patsubst %,$(B)/cli/%.o,job/sweep/element_names job/sweep/result_origin job/sweep/results_index job/sweep/results_table job/sweep/metrics job/sweep/metric_label format/csv)
$(B)/fuzz_staged_index: $(B)/cli/job/files/staged_index.o
$(B)/fuzz_problem_tracker: $(B)/cli/watcher/problem_tracker.o
$(B)/fuzz_settings_record: $(B)/cli/doctor/settings_record.o
$(B)/fuzz_error_line: $(B)/cli/job/follow/error_line.o
fuzz-build: $(addprefix $(B)/,$(fuzzers))
fuzz:
	@$(MAKE) --no-print-directory MODE=fuzz CC=clang-22 fuzz-build
	@test/fuzz/run build/fuzz $(T) $(fuzzers)

# --- static checks ---

product_sources := $(call find,$(FOLDERS),*.c)
all_sources := $(call find,$(FOLDERS) test,*.[ch])
# LINT_ONLY limits format, lint and the analyzers to the files that it names.
to_lint = $(if $(LINT_ONLY),$(filter $(LINT_ONLY),$(1)),$(1))
analyzers := analyzer cppcheck clang-tidy
LINT_CFLAGS = $(filter-out -W% -O% -g -M% $(CC_CFLAGS) -DWITAN_VERSION%,$(ALL_CFLAGS)) -DWITAN_VERSION=""
.PHONY: layers format sizes lint tidy clean help $(analyzers)
layers: $(patsubst %.c,$(B)/%.o,$(call find,$(FOLDERS),*.c))
	$(Q)test/tidy/layers.py test/tidy/layers.conf $(B) $(filter-out test/%,$(all_sources))
format:
	$(Q)clang-format-14 --dry-run -Werror $(call to_lint,$(all_sources)) </dev/null
sizes:
	$(Q)test/tidy/sizes $(all_sources)
$(analyzers):
	$(Q)CFLAGS='$(LINT_CFLAGS)' test/tidy/deep $@ $(call to_lint,$(product_sources))
lint:
	$(Q)CFLAGS='$(LINT_CFLAGS)' test/tidy/lint $(LINT_ONLY)
tidy:
	$(Q)test/check layers sizes format lint $(analyzers)

# For clangd and other editors' tools. Phony, because it is quick and any new file outdates it.
.PHONY: compile_commands.json
compile_commands.json:
	$(Q)test/tidy/compile_commands.py $(filter %.c,$(all_sources)) -- $(CC) $(filter-out -M% $(CC_CFLAGS),$(ALL_CFLAGS)) >$@

clean:
	$(Q)rm -rf build compile_commands.json

help:
	@echo 'make              build build/debug/witan and its helpers (MODE=release, asan or tsan)'
	@echo 'make demo         run a small cluster on this machine'
	@echo 'make check-changed run the tests and linters that fit your changes; BASE=commit adds the commits since then'
	@echo 'make check        run the quick tests, without root; check-ci adds more simulations, linters and labs, check-all sanitizers and the long runs (root)'
	@echo 'make check-all    goes on where it was interrupted; TIER=release adds Debian 13, arm64 and the mutation tests'
	@echo '                  CHECK=name or SHARD=name runs a part; test/check --list release prints the names'
	@echo 'make unit         run the unit tests; TEST="lease*" or TEST="gossip/*" for some'
	@echo 'make coverage     report the lines that the unit tests run: TEST='
	@echo 'make compile_commands.json  write the compilation database for clangd'
	@echo 'make tidy         check layers, sizes and format; run gcc -fanalyzer, cppcheck, clang-tidy, shellcheck and flake8 if installed'
	@echo 'make cli-docs     regenerate the man page, bash completion and job attribute reference from their tables'
	@echo 'make sim          simulate clusters in virtual time: SEED= SEEDS= NODES= T=seconds'
	@echo 'make proof        test the store with scripted and random schedules: SEED= SEEDS='
	@echo 'make mutations    check that the store tests catch injected bugs'
	@echo 'make swim         compare the failure detector with SWIM and Lifeguard; test 1,000 members under lasting faults'
	@echo 'make bench-store  benchmark the store against the raw disk and etcd, if installed: ROUNDS='
	@echo 'make bench-jobs   benchmark job throughput and latency: ROUNDS='
	@echo 'make bench-schedule compare waits with EASY backfilling, in virtual time: TRACE=file.swf OPTIONS='
	@echo 'make bench-output benchmark live job output, direct and relayed, against a bare socket'
	@echo 'make bench-secure compare secure mode with shared-key mode (root): ROUNDS= NODES= JOBS= IDLE='
	@echo 'make bench-accounts compare jobs that run as their submitter with isolated ones (root): ROUNDS= JOBS='
	@echo 'make bench-api    benchmark submits, paging and streams over HTTPS (root): ROUNDS= JOBS= STREAMS='
	@echo 'make bench-sessions compare keystroke echo and port forwarding with OpenSSH (root): ROUNDS= MIB='
	@echo 'make bench-images compare the start of a cached image with runc, and pulls with Podman (root): ROUNDS='
	@echo 'make bench-holders compare the move of a job with --always with etcd, Consul and keepalived (root): ROUNDS='
	@echo 'make bench-interfaces find the commands, routes and Python calls whose cost outgrows their answer (root): OPTIONS='
	@echo 'make bench-gossip benchmark membership against serf, if installed (root)'
	@echo 'make lab          test real processes in network namespaces (root): LAB=name; see test/INDEX.md'
	@echo 'make fuzz T=60    fuzz every decoder for T seconds each'
	@echo 'make vm           install and use witan on Debian 12 and 13 in QEMU (root): VM="--short 12"'
	@echo 'make deb          build the Debian packages, build/witan_*.deb and build/witan-slurm_*.deb'
	@echo 'make dist         build an archive and RPMs for glibc 2.28 and later, in build/; needs micromamba'
	@echo 'make dist-binaries  the same, without downloading the sources of the LGPL libraries'
	@echo 'make install      PREFIX=/usr/local DESTDIR=; make uninstall'

# --- install ---

# As root and without DESTDIR, the user and group are created too. The configuration is never overwritten, and data is
# never removed.
UNITDIR ?= /lib/systemd/system
UNITS   := $(notdir $(wildcard conf/systemd/*.*))
USER_UNIT := $(DESTDIR)$(PREFIX)/lib/systemd/user/witan-agent.service
SHARE   := $(DESTDIR)$(PREFIX)/share
SLURM_DIR := $(DESTDIR)$(PREFIX)/lib/witan/slurm
DATADIR := $(DESTDIR)/var/lib/witan
IS_ROOT := $(filter 0,$(shell id -u))
AS_ROOT := $(if $(DESTDIR),,$(IS_ROOT))
# Set under sudo in a user's checkout, where the build runs as that user.
OWNER   := $(if $(IS_ROOT),$(filter-out 0,$(shell stat -c %u .)))
CATALOG := /usr/lib/systemd/catalog/witan.catalog
# For the package, systemd's dpkg trigger does this.
update_catalog = $(if $(AS_ROOT),$(Q)! command -v journalctl >/dev/null || journalctl --update-catalog)

.PHONY: install uninstall all-as-owner not-packaged
all-as-owner:
	$(if $(wildcard $(B)/witan),,$(check_tools))
	$(Q)test ! -d $(B) || { chown -h --from=0 --reference=. $(wildcard build) $(B) && chown -hR --from=0 --reference=. $(B); }
	$(Q)setpriv --reuid=$(OWNER) --regid=$$(stat -c %g .) --clear-groups $(MAKE) --no-print-directory MODE=$(MODE) $(if $(Q),-s) all

# The package and `make install` use the same unit files.
not-packaged:
	$(foreach name,DESTDIR PREFIX UNITDIR,$(if $(word 2,x$($(name))x),$(error $(name) must not contain spaces)))
	$(if $(and $(AS_ROOT),$(filter installed,$(shell dpkg-query -W -f '$${db:Status-Status}' witan 2>/dev/null))), \
		$(error witan is installed as a package; to remove it, run: sudo apt remove witan))

install: not-packaged $(if $(OWNER),all-as-owner,all)
	$(if $(AS_ROOT),$(Q). conf/check-upgrade && check_upgrade $(PREFIX)/bin/witan)
	$(Q)install -D -m 755 -t $(DESTDIR)$(PREFIX)/bin $(B)/witan $(B)/witan-fetch $(B)/witan-http $(B)/witan-files $(B)/witan-image $(B)/witan-launcher
	$(Q)install -m 755 -t $(DESTDIR)$(PREFIX)/bin $(B)/witan-slurm
	$(Q)install -d $(SLURM_DIR) && for name in $(SLURM_COMMANDS); do ln -sf ../../../bin/witan-slurm $(SLURM_DIR)/$$name || exit 1; done
	$(Q)install -d $(DESTDIR)$(UNITDIR) $(DESTDIR)/etc/witan $(DATADIR) $(SHARE)/man/man5
	$(Q)umask 022 && for unit in $(UNITS); do \
		sed 's|@PREFIX@|$(PREFIX)|' conf/systemd/$$unit >$(DESTDIR)$(UNITDIR)/$$unit || exit 1; \
	done
	$(Q)install -d $(dir $(USER_UNIT)) && umask 022 && \
		sed 's|@PREFIX@|$(PREFIX)|' conf/systemd/user/$(notdir $(USER_UNIT)) >$(USER_UNIT)
	$(Q)mkdir -p -m 750 $(DATADIR)/scheduler $(DATADIR)/worker $(DATADIR)/member
	$(Q)install -D -m 644 conf/sysusers/witan.conf $(DESTDIR)/usr/lib/sysusers.d/witan.conf
	$(Q)install -D -m 644 conf/witan.catalog $(DESTDIR)$(CATALOG)
	$(Q)install -D -m 644 conf/needrestart/witan.conf $(DESTDIR)/etc/needrestart/conf.d/witan.conf
	$(Q)test -e $(DESTDIR)/etc/witan/witan.conf || \
		install -m 640 conf/witan.conf $(DESTDIR)/etc/witan/witan.conf
	$(Q)install -D -m 644 -t $(SHARE)/man/man1 conf/man/*.1
	$(Q)umask 022 && awk -f conf/man/settings.awk conf/witan.conf conf/man/witan.conf.5.in >$(SHARE)/man/man5/witan.conf.5
	$(Q)install -D -m 644 conf/completion/witan $(SHARE)/bash-completion/completions/witan
	$(if $(AS_ROOT),$(Q)conf/sysusers/make-user)
	$(update_catalog)

uninstall: not-packaged
	$(if $(AS_ROOT),$(Q)conf/stop-node $(PREFIX)/bin/witan)
	$(if $(AS_ROOT),$(Q)test ! -d /run/systemd/system || systemctl --quiet disable scheduler.service worker.service member.service || true)
	$(Q)rm -f $(addprefix $(DESTDIR)$(PREFIX)/bin/,witan witan-fetch witan-http witan-files witan-image witan-launcher) $(addprefix $(DESTDIR)$(UNITDIR)/,$(UNITS)) \
		$(DESTDIR)/usr/lib/sysusers.d/witan.conf $(SHARE)/bash-completion/completions/witan \
		$(addprefix $(SHARE)/man/,man1/witan.1 man1/witan-fetch.1 man1/witan-http.1 man1/witan-files.1 man1/witan-image.1 man1/witan-launcher.1 man5/witan.conf.5) \
		$(DESTDIR)/etc/needrestart/conf.d/witan.conf $(DESTDIR)$(CATALOG) $(USER_UNIT)
	$(Q)rm -f $(DESTDIR)$(PREFIX)/bin/witan-slurm $(SHARE)/man/man1/witan-slurm.1 $(addprefix $(SLURM_DIR)/,$(SLURM_COMMANDS))
	$(Q)test ! -d $(SLURM_DIR) || rmdir --ignore-fail-on-non-empty $(SLURM_DIR) $(dir $(SLURM_DIR))
	$(update_catalog)
	$(if $(AS_ROOT),$(Q)test ! -d /run/systemd/system || systemctl daemon-reload)
	@echo 'kept: $(DESTDIR)/etc/witan, $(DATADIR), user and group witan'

-include $(shell find $(B) -type f -name '*.d' 2>/dev/null)
