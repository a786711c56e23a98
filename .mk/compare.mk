# The last release and this build, side by side; see tests/compare/lib.sh.

RELEASED ?= $(RELEASE_TREE)/build/lilyq

.PHONY: check-compare

# A shallow clone or an archive has no earlier release to build.
check-compare: ## compare exit statuses, JSON and writes with the last release's
	.mk/packages $(TEST_PACKAGES)
	@if [ "$(origin RELEASED)" != file ] || git cat-file -e $(LAST_RELEASE) 2>/dev/null; then \
		$(MAKE) -j$(JOBS) $(BUILD)/lilyq $(RELEASED) && \
		RELEASED=$(RELEASED) $(call run_tier,compare) -j $(JOBS) -s 1; \
	else \
		echo 'not compared: this needs a clone that has commit $(LAST_RELEASE)'; \
	fi
