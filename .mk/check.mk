# Tests. Every program and script writes TAP, and tests/run sums them up.
# `check`, `check-more` and `check-slow` divide PLAIN_TESTS and SAN_TESTS between them.

# Unit tests of base, model, v2, state, findings, lint, explain, format and
# policy link only jansson, libcrypto, PCRE2 and zlib, but for those of its doors and what
# needs them.
PURE_TESTS := $(wildcard tests/unit/base/test_*.c tests/unit/v2/test_*.c \
	tests/unit/findings/test_*.c tests/unit/state/test_*.c \
	tests/unit/lint/test_*.c tests/unit/explain/test_*.c tests/unit/format/test_*.c \
	tests/unit/model/test_*.c tests/unit/import/test_solve.c)
PURE_TESTS += $(wildcard tests/unit/policy/test_*.c)
PURE_TESTS := $(filter-out %/test_sha256.c %/test_digest.c %/test_line.c,$(PURE_TESTS))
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
# The program without some refusals of migrate.
UNGUARDED := $(BUILD)/tests/migrate/unguarded

CLI_SCRIPTS := $(wildcard tests/cli/*.t)
HTTP_SCRIPTS := $(wildcard tests/http/*.t)
GOLDEN_SCRIPTS := $(wildcard tests/cli/golden*.t)
# It simulates millions of messages.
PLAIN_UNITS := $(BUILD)/tests/unit/explain/test_simulation
# They run the program too often, or with too much, for a sanitized one.
PLAIN_SCRIPTS := $(addprefix tests/,cli/vectors.t cli/large-input.t cli/schema.t \
	cli/usage.t cli/explain.t cli/drawing.t http/secrets.t)
BROKER_SCRIPTS := $(wildcard tests/broker/*.t tests/dlq/*.t tests/migrate/*.t tests/rehearse/*.t)
BROKER_SCRIPTS += $(wildcard tests/definitions/*.t tests/mcp/*.t tests/release/*.t tests/sync/*.t)
# It starts a broker of its own, whose timers it changes.
CONSERVATION_SCRIPT := tests/conservation/conservation.t
# It raises alarms, so it does too.
READS_SCRIPT := tests/conservation/reads.t
ADVICE_SCRIPT := tests/conservation/definitions.t
RECORDS_SCRIPT := tests/conservation/records.t
LIVE_SCRIPT := tests/conservation/live.t
OWNERS_SCRIPT := tests/conservation/owners.t
BROKER_SCRIPTS += $(CONSERVATION_SCRIPT) $(READS_SCRIPT) $(ADVICE_SCRIPT) $(RECORDS_SCRIPT) \
	$(LIVE_SCRIPT) $(OWNERS_SCRIPT)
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
# $(call sanitized,TESTS) gives the arguments of tests/run.
sanitized = $(SAN_SETTINGS) ASAN_OPTIONS=$(ASAN_WANTS):detect_leaks=0 $(filter %.t,$(1)) \
	ASAN_OPTIONS=$(ASAN_WANTS) $(filter-out %.t,$(1))
# clang: so both compilers see every file, and what they warn of ends the check.
# A program that stays where it was linked starts in five sixths of the time; lld
# links one in a third of what the usual linker takes.
SAN_MAKE = $(MAKE) BUILD=$(SAN) CC=clang SANITIZE='$(SAN_FLAGS)' CFLAGS='-O0 -g1' \
	LDFLAGS='-no-pie -fuse-ld=lld' $(SAN)/lilyq

# The program as it is installed works with brokers, with all vectors and with
# large input; everything else runs with sanitizers.
PLAIN_TESTS := $(PLAIN_SCRIPTS) $(OTHER_SCRIPTS) $(PLAIN_UNITS) $(BROKER_SCRIPTS)
SAN_TESTS := $(filter-out $(PLAIN_SCRIPTS),$(CLI_SCRIPTS) $(HTTP_SCRIPTS)) tests/fuzz/seeds.t \
	$(patsubst $(BUILD)/%,$(SAN)/%,$(filter-out $(PLAIN_UNITS),$(UNIT_BINARIES)))

# The plain tests of `make check`, longest first. They take every command through
# a real broker.
QUICK_PLAIN := $(patsubst %,tests/%.t,rehearse/rehearse dlq/replay dlq/discard dlq/named \
	definitions/apply dlq/origins dlq/repeat sync/quick \
	migrate/migrate migrate/prune mcp/tools broker/amqp-diff broker/own-policies \
	release/files release/interface release/definitions dlq/list dlq/show dlq/export broker/apply broker/lint \
	broker/import broker/migrator broker/toml release/abi cli/usage build/layers build/library \
	build/versions build/html build/harness)
# The tests of `make check-slow`, which CI does not run: they take much processor time,
# and do not count messages. `make check-versions` runs the last eight on 4.2
# or on the newest version.
SLOW_PLAIN := $(patsubst %,tests/%.t,rehearse/large oom/oom broker/permissions broker/hangs \
	definitions/oracle definitions/oracle-whole definitions/violations definitions/drift \
	definitions/records broker/one-target definitions/prune-whole conservation/records)
# Most of these do count messages. `make check-versions` runs them on 3.13, 4.2 or the
# newest version, so CI leaves out their run on the installed version.
SLOW_PLAIN += $(patsubst %,tests/%.t,definitions/routes definitions/migrate \
	definitions/migrate-counts definitions/prune definitions/prune-routes \
	definitions/records-backlog definitions/review sync/plan sync/review sync/pipeline \
	sync/live conservation/live sync/routes release/live definitions/to-quorum \
	definitions/default-type definitions/export definitions/migrate-bytes \
	definitions/migrate-exchanges definitions/rename)
# The sanitized tests that `make check` leaves to `make check-more`.
SLOW_SAN := $(patsubst %,tests/cli/%.t,alerts lint completion completion-names connect diff \
	graphviz hidden import lint-all-queues manual own-policies policies spellings terraform) \
	$(HTTP_SCRIPTS) $(addprefix $(SAN)/tests/golden/test_,diff_vectors unexpected_vectors \
	saved_plans import_vectors policy_vectors)
QUICK_SAN := $(filter-out $(SLOW_SAN),$(SAN_TESTS))
# Replacements beside running consumers, and changes of routes. They mostly wait.
LIVE_AND_ROUTE_SCRIPTS := tests/sync/live.t $(LIVE_SCRIPT) tests/sync/routes.t
# The scripts whose results depend most on the broker's version, and a cluster.
VERSION_SCRIPTS := $(patsubst %,tests/%.t,cluster/members cluster/balancer \
	broker/behaviours dlq/reading dlq/discard dlq/origins \
	broker/guide definitions/oracle migrate/migrate mcp/tools broker/apply \
	definitions/violations definitions/drift definitions/routes \
	definitions/migrate definitions/migrate-counts definitions/prune definitions/prune-routes \
	definitions/records definitions/records-backlog definitions/oracle-whole \
	broker/one-target sync/plan sync/review \
	definitions/review sync/pipeline definitions/default-type)
# 3.13 lies between versions that CI tests. It gets the table of behaviours, the reads
# and moves of messages, and a cluster with Mnesia and with mirrored queues.
VERSION_SCRIPTS_3_13 := $(patsubst %,tests/%.t,cluster/members broker/behaviours dlq/reading dlq/discard release/live \
	migrate/migrate definitions/migrate definitions/to-quorum cluster/mirrored \
	definitions/default-type)

# The newest version changes what an import takes, what restarts a link, and what counts
# towards a byte limit.
VERSION_SCRIPTS_NEWEST := $(patsubst %,tests/%.t,conservation/records definitions/oracle \
	definitions/oracle-whole definitions/export definitions/prune-whole \
	definitions/migrate definitions/migrate-counts definitions/migrate-bytes sync/sync definitions/rename \
	definitions/migrate-exchanges)

.PHONY: check check-brokers check-conservation check-debian13 check-faults \
	check-faults-quick check-frameworks check-hazards check-more check-san check-slow \
	check-valgrind check-versions coverage packages-for-ci plain-build san-build units

units: $(UNIT_BINARIES) $(DRIVERS) $(UNGUARDED) ## build the unit tests, and the programs that test scripts run

$(UNGUARDED): $(BUILD)/obj/tests/migrate/unguarded.o $(CLI_OBJECTS) $(BUILD)/liblilyq.a
	@mkdir -p $(@D)
	$(call say,LINK,$@)$(CC) $(LDFLAGS) -o $@ $^ $(DEP_LIBS) $(TOML_LIBS) -lm \
		-Wl,--wrap=lq_queue_violations,--wrap=lq_capacity_check,--wrap=lq_capacity_measured \
		-Wl,--wrap=lq_temporary_needs_policy,--wrap=lq_losses_find

$(GOLDEN_TESTS:%.c=$(BUILD)/%): $(GOLDEN_PARTS:%.c=$(BUILD)/obj/%.o)

$(PEER_TESTS:%.c=$(BUILD)/%): $(PEER_PARTS:%.c=$(BUILD)/obj/%.o)

$(PURE_BINARIES): $(BUILD)/%: $(BUILD)/obj/%.o $(BUILD)/liblilyq.a
	@mkdir -p $(@D)
	$(call say,LINK,$@)$(CC) $(LDFLAGS) -o $@ $^ -lcmocka \
		$(shell $(PKG_CONFIG) --libs jansson libcrypto libpcre2-8 zlib) -lm

# A function that a test defines replaces that of the library.
$(LINKED_BINARIES): $(BUILD)/%: $(BUILD)/obj/%.o $(BUILD)/liblilyq.a
	@mkdir -p $(@D)
	$(call say,LINK,$@)$(CC) $(LDFLAGS) -o $@ $(filter %.o,$^) $(filter %.a,$^) -lcmocka \
		$(TEST_LIBS) -lm -Wl,--allow-multiple-definition

$(DRIVERS): $(BUILD)/%: $(BUILD)/obj/%.o $(BUILD)/liblilyq.a
	@mkdir -p $(@D)
	$(call say,LINK,$@)$(CC) $(LDFLAGS) -o $@ $^ $(DEP_LIBS) -lm

# A second make, because pkg-config must be installed before make asks it. A
# warning of the compiler ends it. The benchmarks' programs are built so that they keep compiling.
plain-build: ## install what tests need, and build with -Werror
	@tests/lib/localhost
	.mk/packages $(TEST_PACKAGES)
	$(MAKE) -j$(JOBS) STRICT=-Werror all $(DRIVERS) $(UNGUARDED) $(PLAIN_UNITS) \
		$(BUILD)/fail_alloc.so $(BENCH_PROGRAMS)

packages-for-ci: $(BUILD)/jq/bin/jq ## install what the later stages of .ci/run need
	.mk/packages $(LINT_NEW_PACKAGES) $(BENCH_PACKAGES) $(DIST_PACKAGES)

# Debian 12's jq 1.6 takes eight times as long to start as Debian 13's 1.7, and the tests
# start it thousands of times.
$(BUILD)/jq/bin/jq:
	micromamba create -q -y -p $(abspath $(BUILD)/jq) --override-channels -c conda-forge jq=1.7

san-build: ## build the program, unit tests and fuzzers with sanitizers
	+$(SAN_MAKE) -j$(JOBS) STRICT=-Werror units fuzzers

# $(call run_tests,EXTRA,PLAIN,SANITIZED). Scripts with a broker wait much of the time,
# so EXTRA more programs than processors run at once, on EXTRA + 1 shared brokers.
run_tests = tests/run -j $$(($(JOBS) + $(1))) -s $$(($(1) + 1)) -o $(BUILD)/tap/$@ BUILD=$(BUILD) $(2) \
	'+$(MAKE) san-build' $(call sanitized,$(3))

check: plain-build ## install what tests need, and run the quick tests
	@$(call run_tests,2,$(QUICK_PLAIN),$(QUICK_SAN))

check-more: plain-build ## run the tests that neither `check` nor `check-slow` runs
	@$(call run_tests,3,$(filter-out $(QUICK_PLAIN) $(SLOW_PLAIN),$(PLAIN_TESTS)),\
		$(filter-out $(QUICK_SAN),$(SAN_TESTS)))

check-slow: plain-build ## run the tests that CI leaves out, or runs only on other versions
	@tests/run -j $$(($(JOBS) + 2)) -s 2 -o $(BUILD)/tap/$@ BUILD=$(BUILD) $(SLOW_PLAIN)

check-san: san-build ## run unit and command-line tests with ASan and UBSan only
	@tests/run -j $(JOBS) $(call sanitized,$(SAN_TESTS))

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

# Each kind of fault, in few rounds and mostly with quorum queues. kill.t needs a restart
# for each of its points, so letters.t and migrate-kill.t stand for a killed broker.
# `make check-versions` has the scripts in which a node stops or is cut off.
FEW_FAULTS := KILL_ROUNDS=2 BROKER_KILL_ROUNDS=1 KILL_TYPES=quorum TYPES=quorum CUTS=4 \
	MUTATIONS=100 PAIRS=3 SEED=1 $(filter-out %/kill.t,$(wildcard tests/faults/*.t))
check-faults-quick: plain-build ## run each kind of fault of `check-faults` in few rounds
	+$(SAN_MAKE) -j$(JOBS)
	@tests/run -j $(JOBS) -t 840 -o $(BUILD)/tap/$@ BUILD=$(BUILD) $(FEW_FAULTS)

# Versions that are not installed are unpacked in BUILD/brokers.
check-debian13: plain-build ## run the broker tests of `check` on Debian 13's RabbitMQ 4.0
	JOBS=$$(($(JOBS) + 2)) tests/broker/versions $(BUILD) 4.0 -- -s 3 \
		$(filter $(BROKER_SCRIPTS),$(QUICK_PLAIN))

check-versions: plain-build ## run a selection on RabbitMQ 3.13, 4.2 and the newest, with a cluster
	JOBS=$$(($(JOBS) + 1)) tests/broker/versions $(BUILD) 3.13 -- -s 2 \
		$(LIVE_AND_ROUTE_SCRIPTS) $(VERSION_SCRIPTS_3_13)
	JOBS=$$(($(JOBS) + 1)) tests/broker/versions $(BUILD) 4.2 -- -s 2 \
		$(LIVE_AND_ROUTE_SCRIPTS) $(VERSION_SCRIPTS)
	JOBS=$(JOBS) tests/broker/versions $(BUILD) newest -- $(VERSION_SCRIPTS_NEWEST)

check-brokers: plain-build ## run the broker tests on BROKERS="3.10 3.12 3.13 4.0 4.1 4.2 newest"
	JOBS=$(JOBS) tests/broker/versions $(BUILD) $(BROKERS) -- \
		$(BROKER_SCRIPTS) $(CLUSTER_SCRIPTS)

check-frameworks: ## test with real AMQP clients, frameworks and MCP clients
	.mk/packages $(FRAMEWORK_PACKAGES)
	npm install --prefix $(BUILD)/frameworks --ignore-scripts --no-audit --no-fund \
		rascal@21.0.1 amqplib@0.10.9 amqp-connection-manager@5.0.0 rabbitmq-client@5.0.8 \
		@nestjs/common@11.2.14 @nestjs/core@11.2.14 @nestjs/microservices@11.2.12 \
		@golevelup/nestjs-rabbitmq@9.3.0 reflect-metadata@0.2.2 rxjs@7.8.2 \
		@modelcontextprotocol/sdk@1.32.3 @modelcontextprotocol/client@2.6.0
	$(MAKE) -j$(JOBS) $(BUILD)/lilyq
	tests/broker/versions $(BUILD) 3.10 newest -- -t 3600 $(wildcard tests/frameworks/*.t)

# A hundred scenarios take about two minutes on each version.
SCENARIOS ?= 100
# A seed of OWNERS_SCRIPT is a history of twenty commits.
HISTORIES ?= 24
FIRST_SEED ?= 1
CLUSTER_BROKERS ?= $(filter 3.13 4.2,$(BROKERS))
check-conservation: ## count messages in SCENARIOS=100 random states on BROKERS="..."
	.mk/packages $(TEST_PACKAGES)
	$(MAKE) -j$(JOBS) all
	SEEDS=$(FIRST_SEED)-$$(($(FIRST_SEED) + $(SCENARIOS) - 1)) \
		tests/broker/versions $(BUILD) $(BROKERS) -- \
		-c -t $$((900 + 10 * $(SCENARIOS))) $(CONSERVATION_SCRIPT) $(READS_SCRIPT) \
		$(ADVICE_SCRIPT) $(RECORDS_SCRIPT) $(LIVE_SCRIPT) tests/sync/review.t
	SEEDS=$(FIRST_SEED)-$$(($(FIRST_SEED) + $(HISTORIES) - 1)) \
		tests/broker/versions $(BUILD) $(BROKERS) -- \
		-c -t $$((900 + 120 * $(HISTORIES))) $(OWNERS_SCRIPT)
	tests/broker/versions $(BUILD) $(CLUSTER_BROKERS) -- -c -t 3600 tests/conservation/cluster.t
	NODES=3 SEEDS=1-20 tests/broker/versions $(BUILD) $(CLUSTER_BROKERS) -- -c -t 3600 \
		$(ADVICE_SCRIPT) $(LIVE_SCRIPT) $(OWNERS_SCRIPT)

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
