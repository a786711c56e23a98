# Benchmarks; each script in tests/bench describes its own.

BENCH_RUNS ?= 11
BENCH_BROKER_RUNS ?= 5
BENCH_PROGRAMS := $(addprefix $(BUILD)/bench/,time_process phases sync take)

.PHONY: bench bench-plan bench-broker

bench: bench-plan ## run bench-plan, then bench-broker
	$(MAKE) bench-broker

bench-plan: ## measure planning: time, memory, the split in phases
	.mk/packages $(BENCH_PACKAGES)
	$(MAKE) -j$(JOBS) all $(BENCH_PROGRAMS)
	tests/bench/run $(BUILD) $(BENCH_RUNS)
	tests/bench/lint.py $(BUILD) $(BENCH_RUNS)

bench-broker: ## measure the other commands, on BROKER_ROOT's RabbitMQ or Debian's
	.mk/packages $(BENCH_BROKER_PACKAGES)
	$(MAKE) -j$(JOBS) all $(BENCH_PROGRAMS) \
		$(addprefix $(BUILD)/tests/broker/,carry letters)
	tests/bench/on-broker $(BUILD) migrate
	tests/bench/on-broker $(BUILD) mcp
	tests/bench/list $(BUILD)
	tests/bench/definitions $(BUILD) $(BENCH_BROKER_RUNS)
	tests/bench/replay $(BUILD) $(BENCH_BROKER_RUNS)
	tests/bench/broker $(BUILD) $(BENCH_BROKER_RUNS)

$(BENCH_PROGRAMS): $(BUILD)/bench/%: $(BUILD)/obj/tests/bench/%.o \
		$(BUILD)/liblilyq.a
	@mkdir -p $(@D)
	$(call say,LINK,$@)$(CC) $(LDFLAGS) -o $@ $^ $(TEST_LIBS) -lm
