# The last release and this build, side by side; see tests/compare/lib.sh.

RELEASED ?= $(RELEASE_TREE)/build/lilyq

.PHONY: check-compare

check-compare: ## compare exit statuses, JSON and writes with the last release's
	.mk/packages $(TEST_PACKAGES)
	$(MAKE) -j$(JOBS) $(RELEASED) $(BUILD)/lilyq
	@RELEASED=$(RELEASED) $(call run_tier,compare) -j $(JOBS) -s 1
	@! grep -q '^1\.\.0' $(BUILD)/tap/$@/*.tap || { echo 'a comparison was skipped' >&2; exit 1; }
