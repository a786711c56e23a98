# Tests. `make check` runs them all; every program and script writes TAP and
# tests/run sums them up.

# Unit tests of base, model, plan, live, compare, lint, explain, letter and
# policy link only jansson, libcrypto and zlib, but for those of its doors and what needs
# them.
PURE_TESTS := $(wildcard tests/unit/base/test_*.c tests/unit/plan/test_*.c \
	tests/unit/compare/test_*.c tests/unit/live/test_*.c \
	tests/unit/lint/test_*.c tests/unit/explain/test_*.c tests/unit/letter/test_*.c \
	tests/unit/model/test_*.c tests/unit/import/test_solve.c)
PURE_TESTS += $(wildcard tests/unit/policy/test_*.c)
PURE_TESTS := $(filter-out %/test_pcre.c %/test_sha256.c %/test_digest.c \
	%/test_line.c,$(PURE_TESTS))
GOLDEN_TESTS := $(wildcard tests/golden/test_*.c)
GOLDEN_PARTS := $(filter-out $(GOLDEN_TESTS),$(wildcard tests/golden/*.c))
# The AMQP client talks to a peer in the test's own process.
PEER_TESTS := $(wildcard tests/unit/broker/test_amqp*.c)
PEER_PARTS := $(wildcard tests/unit/broker/peer*.c)
LINKED_TESTS := $(filter-out $(PURE_TESTS),$(wildcard tests/unit/*/test_*.c)) \
	$(GOLDEN_TESTS)
PURE_BINARIES := $(PURE_TESTS:%.c=$(BUILD)/%)
LINKED_BINARIES := $(LINKED_TESTS:%.c=$(BUILD)/%)
UNIT_BINARIES := $(PURE_BINARIES) $(LINKED_BINARIES)

# Programs that scripts run, for parts of the library that no command uses.
DRIVERS := $(addprefix $(BUILD)/tests/,http/survey broker/carry broker/hold broker/letters broker/look \
	migrate/walk)
DRIVERS += $(BUILD)/tests/broker/transfer

CLI_SCRIPTS := $(wildcard tests/cli/*.t)
HTTP_SCRIPTS := $(wildcard tests/http/*.t)
GOLDEN_SCRIPTS := $(wildcard tests/cli/golden*.t)
# It simulates millions of messages.
PLAIN_UNITS := $(BUILD)/tests/unit/explain/test_simulation
# They run the program too often, or with too much, for a sanitized one.
PLAIN_SCRIPTS := $(addprefix tests/,cli/vectors.t cli/large-input.t cli/schema.t \
	cli/usage.t cli/explain.t cli/drawing.t http/secrets.t)
BROKER_SCRIPTS := $(wildcard tests/broker/*.t tests/dlq/*.t tests/migrate/*.t tests/rehearse/*.t)
BROKER_SCRIPTS += $(wildcard tests/release/*.t)
# It starts a broker of its own, whose timers it changes.
CONSERVATION_SCRIPT := tests/conservation/conservation.t
BROKER_SCRIPTS += $(CONSERVATION_SCRIPT)
CLUSTER_SCRIPTS := $(wildcard tests/cluster/*.t)
BROKERS ?= 3.10 3.12 3.13 4.0 4.1 4.2 newest
# The one that takes minutes starts first.
HAZARD_SCRIPTS := tests/hazards/quorum-at-least-once-rounds.t
HAZARD_SCRIPTS += $(filter-out $(HAZARD_SCRIPTS),$(wildcard tests/hazards/*.t))
FAULT_SCRIPTS := $(wildcard tests/faults/*.t) $(CLUSTER_SCRIPTS)
OTHER_SCRIPTS := $(wildcard tests/api/*.t tests/oom/*.t tests/build/*.t)

SAN := $(BUILD)/san
SAN_FLAGS := -fsanitize=address,undefined -fno-sanitize-recover=all \
	-fno-omit-frame-pointer
SAN_SETTINGS := BUILD=$(SAN) VECTORS_STEP=12 UBSAN_OPTIONS=print_stacktrace=1
ASAN_WANTS := abort_on_error=1:allocator_may_return_null=1:detect_stack_use_after_return=1:strict_string_checks=1
# The search for leaks takes half the time of a short run: the library's tests do it.
SAN_UNITS = $(SAN_SETTINGS) ASAN_OPTIONS=$(ASAN_WANTS) \
	$(patsubst $(BUILD)/%,$(SAN)/%,$(filter-out $(PLAIN_UNITS),$(UNIT_BINARIES)))
SAN_SCRIPTS = ASAN_OPTIONS=$(ASAN_WANTS):detect_leaks=0 \
	$(filter-out $(PLAIN_SCRIPTS),$(CLI_SCRIPTS) $(HTTP_SCRIPTS))
# clang: so both compilers see every file, and what they warn of ends the check.
# A program that stays where it was linked starts in five sixths of the time; lld
# links one in a third of what the usual linker takes.
SAN_MAKE = $(MAKE) BUILD=$(SAN) CC=clang SANITIZE='$(SAN_FLAGS)' CFLAGS='-O0 -g1' \
	LDFLAGS='-no-pie -fuse-ld=lld' $(SAN)/lilyq

.PHONY: check check-brokers check-built check-conservation check-faults check-frameworks check-hazards check-san check-valgrind coverage units

units: $(UNIT_BINARIES) $(DRIVERS)

$(GOLDEN_TESTS:%.c=$(BUILD)/%): $(GOLDEN_PARTS:%.c=$(BUILD)/obj/%.o)

$(PEER_TESTS:%.c=$(BUILD)/%): $(PEER_PARTS:%.c=$(BUILD)/obj/%.o)

$(PURE_BINARIES): $(BUILD)/%: $(BUILD)/obj/%.o $(BUILD)/liblilyq.a
	@mkdir -p $(@D)
	$(call say,LINK,$@)$(CC) $(LDFLAGS) -o $@ $^ -lcmocka \
		$(shell $(PKG_CONFIG) --libs jansson libcrypto zlib) -lm

$(LINKED_BINARIES): $(BUILD)/%: $(BUILD)/obj/%.o $(BUILD)/liblilyq.a
	@mkdir -p $(@D)
	$(call say,LINK,$@)$(CC) $(LDFLAGS) -o $@ $(filter %.o,$^) $(filter %.a,$^) -lcmocka \
		$(TEST_LIBS) -lm

$(DRIVERS): $(BUILD)/%: $(BUILD)/obj/%.o $(BUILD)/liblilyq.a
	@mkdir -p $(@D)
	$(call say,LINK,$@)$(CC) $(LDFLAGS) -o $@ $^ $(DEP_LIBS) -lm

# Two steps, because pkg-config must be installed before make asks it. A warning
# of the compiler ends it.
check: ## install what tests need, run all tests, plain and sanitized
	@tests/lib/localhost
	.mk/packages $(TEST_PACKAGES)
	$(MAKE) -j$(JOBS) check-built STRICT=-Werror

# The program as it is installed works with brokers, with all vectors and with
# large input; everything else runs once, with sanitizers. Scripts with a broker
# mostly wait: they share a few, and two programs more than there are processors
# keep those busy.
check-built: all $(DRIVERS) $(PLAIN_UNITS) $(BUILD)/fail_alloc.so
	+$(SAN_MAKE) units
	@tests/run -j $$(($(JOBS) + 2)) -s 3 -o $(BUILD)/tap BUILD=$(BUILD) $(PLAIN_UNITS) \
		$(OTHER_SCRIPTS) $(PLAIN_SCRIPTS) $(BROKER_SCRIPTS) \
		$(SAN_UNITS) $(SAN_SCRIPTS)

check-san: ## run unit and command-line tests with ASan and UBSan only
	$(SAN_MAKE) -j$(JOBS) units
	@tests/run -j $(JOBS) $(SAN_UNITS) $(SAN_SCRIPTS)

check-valgrind: ## run unit and command-line tests under valgrind
	.mk/packages $(VALGRIND_PACKAGES)
	$(MAKE) -j$(JOBS) all units
	@tests/run -j $(JOBS) -t 3600 -w tests/lib/valgrind \
		BUILD=$(BUILD) LILYQ=tests/lib/valgrind-lilyq VECTORS_STEP=20 \
		$(UNIT_BINARIES) $(CLI_SCRIPTS) $(HTTP_SCRIPTS)

# Each script starts its own broker, and may take up to 15 minutes.
check-faults: ## kill brokers and nodes; cut, silence and change what they say
	.mk/packages $(TEST_PACKAGES)
	$(MAKE) -j$(JOBS) all $(DRIVERS)
	+$(SAN_MAKE) -j$(JOBS)
	@tests/run -j $(JOBS) -t 840 BUILD=$(BUILD) $(FAULT_SCRIPTS)

# Versions that are not installed are unpacked in BUILD/brokers.
check-brokers: ## run the broker tests on BROKERS="3.10 3.12 3.13 4.0 4.1 4.2 newest"
	.mk/packages $(TEST_PACKAGES)
	$(MAKE) -j$(JOBS) all $(DRIVERS)
	JOBS=$(JOBS) tests/broker/versions $(BUILD) $(BROKERS) -- \
		$(BROKER_SCRIPTS) $(CLUSTER_SCRIPTS)

check-frameworks: ## replay the failed tasks of real Celery and rascal workers
	.mk/packages $(FRAMEWORK_PACKAGES)
	npm install --prefix $(BUILD)/frameworks --ignore-scripts --no-audit --no-fund \
		rascal@21.0.1 amqplib@0.10.9
	$(MAKE) -j$(JOBS) $(BUILD)/lilyq
	tests/broker/versions $(BUILD) 3.10 newest -- tests/frameworks/workers.t

# A hundred scenarios take about two minutes on each version.
SCENARIOS ?= 100
FIRST_SEED ?= 1
check-conservation: ## count messages in SCENARIOS=100 random states on BROKERS="..."
	.mk/packages $(TEST_PACKAGES)
	$(MAKE) -j$(JOBS) all
	SEEDS=$(FIRST_SEED)-$$(($(FIRST_SEED) + $(SCENARIOS) - 1)) \
		tests/broker/versions $(BUILD) $(BROKERS) -- \
		-c -t $$((900 + 10 * $(SCENARIOS))) $(CONSERVATION_SCRIPT)

# They mostly wait, so several run on one broker. Each version takes four minutes,
# because the broker itself takes three.
check-hazards: ## show what is lost, duplicated or stalled on BROKERS="..."
	.mk/packages $(TEST_PACKAGES)
	$(MAKE) -j$(JOBS) all
	JOBS=4 tests/broker/versions $(BUILD) $(BROKERS) -- -c -t 420 $(HAZARD_SCRIPTS)

# Line coverage of the library: first by the tests that need no broker, which must
# reach the limit alone, then by all tests, for information.
COV := $(BUILD)/cov
COVERAGE_MINIMUM := 95
GCOVR = gcovr --root . --object-directory $(COV) --filter lib/ $(COV)/obj/lib

coverage: ## measure the line coverage of lib/, 95 % wanted without a broker
	.mk/packages $(COVERAGE_PACKAGES)
	rm -rf $(COV)
	$(MAKE) -j$(JOBS) BUILD=$(COV) SANITIZE=--coverage CFLAGS='-O0 -g' all units
	@tests/run -j $(JOBS) BUILD=$(COV) $(UNIT_BINARIES:$(BUILD)/%=$(COV)/%) \
		$(GOLDEN_SCRIPTS) $(HTTP_SCRIPTS)
	$(GCOVR) --fail-under-line $(COVERAGE_MINIMUM)
	@tests/run -j $(JOBS) BUILD=$(COV) $(BROKER_SCRIPTS)
	$(GCOVR)

$(BUILD)/fail_alloc.so: tests/oom/fail_alloc.c Makefile .mk/check.mk
	@mkdir -p $(@D)
	$(call say,LINK,$@)$(CC) $(CPPFLAGS) $(CFLAGS) -fvisibility=default \
		-shared -o $@ $<
