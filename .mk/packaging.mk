# The tests of the container image and the Debian packages. Each builds what it tests.

.PHONY: check-packaging

check-packaging: ## build and test the container image and the Debian packages; needs root
	@tests/lib/localhost
	.mk/packages $(PACKAGING_TEST_PACKAGES)
	@$(call run_tier,packaging) -j $(JOBS)
