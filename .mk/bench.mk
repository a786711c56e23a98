# Benchmarks; each script in tests/bench describes its own.

BENCH_RUNS ?= 11
BENCH_BROKER_RUNS ?= 5
BENCH_PROGRAMS := $(addprefix $(BUILD)/bench/,time_process phases sync take)

# The commit that bench-instructions and check-compare compare with, and where it is built.
LAST_RELEASE := 6de8acc0
RELEASE_TREE := $(BUILD)/release-$(LAST_RELEASE)

.PHONY: bench bench-build bench-instructions bench-plan bench-broker

# The names are those of tests/bench/all.
PLAN_BENCHMARKS := plan lint growth
BROKER_BENCHMARKS := migrate management mcp list definitions replay broker
run_benchmarks = MAKE='$(MAKE)' BENCH_RUNS=$(BENCH_RUNS) BENCH_BROKER_RUNS=$(BENCH_BROKER_RUNS) \
	tests/bench/all $(BUILD)

bench: bench-build ## run all benchmarks, and list the figures that miss their limits
	@$(run_benchmarks) instructions $(PLAN_BENCHMARKS) $(BROKER_BENCHMARKS)

bench-build:
	.mk/packages $(BENCH_BROKER_PACKAGES)
	$(MAKE) -j$(JOBS) all $(BENCH_PROGRAMS) $(addprefix $(BUILD)/tests/broker/,carry letters)

# A shallow clone or an archive has no earlier release to build.
bench-instructions: ## count instructions of plan, lint and diff against the last release
	.mk/packages $(BENCH_PACKAGES)
	@if git cat-file -e $(LAST_RELEASE) 2>/dev/null; then \
		$(MAKE) -j$(JOBS) $(BUILD)/lilyq $(RELEASE_TREE)/build/lilyq && \
		tests/bench/instructions $(BUILD)/lilyq $(RELEASE_TREE)/build/lilyq; \
	else \
		echo 'not counted: this needs a clone that has commit $(LAST_RELEASE)'; \
	fi

$(RELEASE_TREE)/build/lilyq:
	mkdir -p $(RELEASE_TREE)
	git archive $(LAST_RELEASE) | tar -x -C $(RELEASE_TREE)
	$(MAKE) -C $(RELEASE_TREE) BUILD=build build/lilyq >/dev/null

bench-plan: ## measure planning: time, memory, the split in phases
	.mk/packages $(BENCH_PACKAGES)
	$(MAKE) -j$(JOBS) all $(BENCH_PROGRAMS)
	@$(run_benchmarks) $(PLAN_BENCHMARKS)

bench-broker: bench-build ## measure the other commands, on BROKER_ROOT's RabbitMQ or Debian's
	@$(run_benchmarks) $(BROKER_BENCHMARKS)

$(BENCH_PROGRAMS): $(BUILD)/bench/%: $(BUILD)/obj/tests/bench/%.o \
		$(BUILD)/liblilyq.a
	@mkdir -p $(@D)
	$(call say,LINK,$@)$(CC) $(LDFLAGS) -o $@ $^ $(TEST_LIBS) -lm
