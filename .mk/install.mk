# Installs into $(DESTDIR)$(PREFIX); uninstall removes the same files. Packages are
# built in $(BUILD)/deb.

bindir = $(PREFIX)/bin
libdir = $(PREFIX)/lib
includedir = $(PREFIX)/include
datadir = $(PREFIX)/share
mandir = $(datadir)/man
docdir = $(datadir)/doc/lilyq
htmldir = $(docdir)/html
# Without XDG_DATA_DIRS, fish looks in /etc and where it is installed itself.
fishdir = $(if $(filter /usr/local,$(PREFIX)),/etc/fish/completions,$(strip \
	$(datadir)/fish/vendor_completions.d))
# Debian's zsh leaves /usr/share/zsh/site-functions out.
zshdir = $(datadir)/zsh/$(if $(and $(filter /usr,$(PREFIX)),$(wildcard \
	/etc/debian_version)),vendor-completions,site-functions)

MANUALS := $(wildcard man/*.[1357])
# NAME:PAGE for the commands that man/PAGE.1 describes among others
MANUAL_LINKS := $(patsubst %,lilyq-%:lilyq,completion help init keys) \
	$(patsubst %,lilyq-dlq-%:lilyq-dlq,export list show verify) \
	$(patsubst %,lilyq-dlq-%:lilyq-dlq-replay,discard restore)
COMPLETIONS := $(addprefix $(BUILD)/completion/,bash zsh fish)
INPUT_SCHEMA := $(BUILD)/lilyq-input.schema.json
SCHEMAS := $(wildcard man/schema/*.schema.json) $(INPUT_SCHEMA)

# mode:source:destination, for .mk/install
INSTALLED = $(PROGRAM_FILES) $(LIBRARY_FILES)
LIBRARY_FILES = \
	644:$(BUILD)/liblilyq.a:$(libdir)/liblilyq.a \
	755:$(BUILD)/$(SHARED):$(libdir)/$(SHARED) \
	link:$(SHARED):$(libdir)/$(SONAME) \
	link:$(SONAME):$(libdir)/$(LINK_NAME) \
	644:$(BUILD)/lilyq.pc:$(libdir)/pkgconfig/lilyq.pc \
	644:lib/lilyq.h:$(includedir)/lilyq.h
PROGRAM_FILES = \
	755:$(BUILD)/lilyq:$(bindir)/lilyq \
	644:$(BUILD)/completion/bash:$(datadir)/bash-completion/completions/lilyq \
	644:$(BUILD)/completion/zsh:$(zshdir)/_lilyq \
	644:$(BUILD)/completion/fish:$(fishdir)/lilyq.fish \
	$(foreach page,$(MANUALS),644:$(page):$(mandir)/man$(subst .,,$(suffix \
		$(page)))/$(notdir $(page))) \
	$(foreach link,$(MANUAL_LINKS),link:$(lastword $(subst :, ,$(link))).1:$(strip \
		$(mandir)/man1/$(firstword $(subst :, ,$(link))).1)) \
	$(foreach schema,$(SCHEMAS),644:$(schema):$(datadir)/lilyq/$(notdir \
		$(schema)))

# Tells the loader which libraries there are. A package does that itself, and a
# user's own prefix has none that the loader knows. Only Linux calls it this way.
LDCONFIG = $(if $(DESTDIR)$(filter-out Linux,$(SYSTEM)),:,$(strip \
	PATH="$$PATH:/sbin:/usr/sbin" ldconfig 2>/dev/null || :))

.PHONY: deb install lint-deb uninstall FORCE

# .mk/html.mk adds the HTML manual, where mandoc is installed.
install: all $(COMPLETIONS) $(INPUT_SCHEMA) ## install below DESTDIR and PREFIX
	@.mk/install add '$(DESTDIR)' $(INSTALLED) $(if $(HAS_MANDOC),$(HTML_FILES))
	@$(if $(HAS_MANDOC),:,echo '$(MANDOC) is not installed, so the HTML manual is left out')
	@$(LDCONFIG)

uninstall: ## remove what install put there
	@.mk/install remove '$(DESTDIR)' $(INSTALLED) $(HTML_FILES)
	@rmdir '$(DESTDIR)$(datadir)/lilyq' '$(DESTDIR)$(htmldir)' '$(DESTDIR)$(docdir)' \
		2>/dev/null || true
	@$(LDCONFIG)

$(BUILD)/completion/%: $(BUILD)/lilyq
	@mkdir -p $(@D)
	$(call say,GEN,$@)$(BUILD)/lilyq completion $(@F) >$@

$(INPUT_SCHEMA): $(BUILD)/lilyq
	$(call say,GEN,$@)$(BUILD)/lilyq keys -o schema >$@

# Rewritten only if its text changes: make cannot see a change of PREFIX.
# libcurl's own static flags name libraries that its package does not install.
define PC_TEXT
prefix=$(PREFIX)
libdir=$(libdir)
includedir=$(includedir)

Name: lilyq
Description: keeps a RabbitMQ topology as a file describes it
Version: $(VERSION)
Requires.private: $(filter-out libcurl,$(DEPS))
Libs: -L$${libdir} -llilyq
Libs.private: $(strip $(shell $(PKG_CONFIG) --libs libcurl 2>/dev/null)) -lm
Cflags: -I$${includedir}
endef
export PC_TEXT

$(BUILD)/lilyq.pc: FORCE
	@mkdir -p $(@D)
	@printf '%s\n' "$$PC_TEXT" | cmp -s - $@ || printf '%s\n' "$$PC_TEXT" >$@

deb: ## build the Debian packages in BUILD/deb
	.mk/packages $(DEB_PACKAGES)
	.packaging/deb $(VERSION) $(BUILD)/deb

lint-deb: deb ## build the Debian packages, and check them with lintian
	.mk/packages $(DEB_LINT_PACKAGES)
	lintian --fail-on error,warning $(BUILD)/deb/*.changes
