# Line coverage of the library; tests/coverage/check compares it with the floors.

COV := $(BUILD)/cov
GCOVR = gcovr --root . --object-directory $(COV) --filter lib/ -j $(JOBS) $(COV)/obj/lib
# Two scripts need programs that this build lacks: the fuzzers, and the manual's example.
COVERED_SCRIPTS = $(filter-out tests/fuzz/seeds.t tests/cli/manual.t,\
	$(filter %.t,$(call listed,-n sanitizers check ci full)))

.PHONY: coverage coverage-brokers

coverage: ## measure which lines of lib/ the tests without a broker reach; each folder has a floor
	.mk/packages $(COVERAGE_PACKAGES)
	$(MAKE) -j$(JOBS) BUILD=$(COV) SANITIZE=--coverage CFLAGS='-O0 -g' all units
	find $(COV) -name '*.gcda' -delete
	@tests/run -j $(JOBS) BUILD=$(COV) VECTORS_STEP=12 $(UNIT_BINARIES:$(BUILD)/%=$(COV)/%) \
		$(COVERED_SCRIPTS)
	$(GCOVR) --csv -o $(COV)/lines.csv
	@tests/coverage/check tests/coverage/floors $(COV)/lines.csv

coverage-brokers: coverage ## add the scripts with a broker to `coverage`, for information
	@tests/run -j $(JOBS) -s $(JOBS) BUILD=$(COV) $(filter-out tests/cluster/%,$(BROKER_SCRIPTS))
	$(GCOVR)
