# Benchmarks; tests/bench/all describes them, and tests/bench/verdict.py what fails.

BENCH_PROGRAMS := $(addprefix $(BUILD)/bench/,time_process phases sync take)

# The commit that the benchmarks and check-compare compare with, and where it is built.
LAST_RELEASE := $(if $(wildcard tests/release/list),$(shell \
	root=. && . tests/release/list.sh && last_release commit))
RELEASE_TREE := $(BUILD)/release-$(LAST_RELEASE)

.PHONY: bench bench-instructions bench-plan bench-broker

# Each is NAME or NAME.PART.
BENCHMARKS ?= instructions plan growth dlq apply migrate distant
BENCH_DRIVERS := $(addprefix $(BUILD)/tests/broker/,carry letters)
# A shallow clone or an archive has no earlier release to build.
BENCH_RELEASED = $(if $(filter file,$(origin RELEASED)),$(shell \
	git cat-file -e $(LAST_RELEASE) 2>/dev/null && echo $(RELEASED)),$(RELEASED))

run_benchmarks = \
	$(if $(BENCH_RELEASED),,echo 'not compared: this needs a clone that has commit $(LAST_RELEASE)';) \
	RELEASED=$(BENCH_RELEASED) tests/bench/all $(BUILD)

bench: ## run all BENCHMARKS against the last release, and list the missed goals
	.mk/packages $(BENCH_BROKER_PACKAGES)
	$(MAKE) -j$(JOBS) $(BUILD)/lilyq $(BENCH_RELEASED) $(BENCH_PROGRAMS) $(BENCH_DRIVERS)
	@$(run_benchmarks) $(BENCHMARKS)

bench-instructions: ## count instructions of plan, lint and diff against the last release
	.mk/packages $(BENCH_PACKAGES)
	$(MAKE) -j$(JOBS) $(BUILD)/lilyq $(BENCH_RELEASED)
	@$(run_benchmarks) instructions

bench-plan: ## measure planning: time, memory, the split in phases
	.mk/packages $(BENCH_PACKAGES)
	$(MAKE) -j$(JOBS) $(BUILD)/lilyq $(BENCH_RELEASED) $(BENCH_PROGRAMS)
	@$(run_benchmarks) plan growth

bench-broker: ## measure the other commands, on BROKER_ROOT's RabbitMQ or Debian's
	@$(MAKE) bench BENCHMARKS='dlq apply migrate distant'

$(RELEASE_TREE)/build/lilyq:
	@git cat-file -e $(LAST_RELEASE) 2>/dev/null || { \
		echo 'cannot build the last release: fetch $(LAST_RELEASE), or set RELEASED to its program' >&2; \
		exit 1; }
	mkdir -p $(RELEASE_TREE)
	git archive $(LAST_RELEASE) | tar -x -C $(RELEASE_TREE)
	$(MAKE) -C $(RELEASE_TREE) BUILD=build build/lilyq >/dev/null

$(BENCH_PROGRAMS): $(BUILD)/bench/%: $(BUILD)/obj/tests/bench/%.o \
		$(BUILD)/liblilyq.a
	@mkdir -p $(@D)
	$(call say,LINK,$@)$(CC) $(LDFLAGS) -o $@ $^ $(TEST_LIBS) -lm
