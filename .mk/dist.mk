# The archive with the static program; see .packaging/dist.

.PHONY: check-dist dist install-static

dist: ## pack a static program for Linux in BUILD/dist
	.mk/packages $(DIST_PACKAGES)
	@CC='$(CC)' CXX='$(CXX)' JOBS=$(JOBS) .packaging/dist $(VERSION) $(BUILD)/dist \
		$(LINKED_PACKAGES) libstdc++-$$($(CXX) -dumpversion)-dev

check-dist: dist ## test that archive in an empty root directory, and the setup action
	@tests/lib/localhost
	.mk/packages $(DIST_TEST_PACKAGES)
	@$(call run_tier,dist)

# The rest is for the make that .packaging/dist starts, once BUILD/curl is there.
ifeq ($(STATIC),yes)
STATIC_DEPS := $(filter-out libcurl,$(DEPS))
DEP_CFLAGS := -I$(BUILD)/curl/include $(shell $(PKG_CONFIG) --cflags $(STATIC_DEPS))
DEP_LIBS := $(BUILD)/curl/libcurl.a $(shell $(PKG_CONFIG) --static --libs $(STATIC_DEPS))
# Debian has no static toml++, so its headers are compiled in.
TOML_CFLAGS := -DTOML_HEADER_ONLY=1
TOML_LIBS := -lstdc++
# The linker warns that getaddrinfo and getpwuid need modules; static.c sees that they do not.
override LDFLAGS += -static -s -Wl,--gc-sections,--wrap=dlopen

$(BUILD)/obj/cli/main.o: override CPPFLAGS += \
	-DLINKED_LIBRARIES='"OpenSSL $(LINKED_OPENSSL)\nlibcurl $(LINKED_CURL)\n"'

$(BUILD)/lilyq: $(BUILD)/obj/.packaging/static.o

install-static: $(BUILD)/lilyq $(COMPLETIONS) $(INPUT_SCHEMA) $(HTML)/index.html ## install the program without the libraries, for `dist`
	@.mk/install add '$(DESTDIR)' $(PROGRAM_FILES) $(HTML_FILES)
endif
