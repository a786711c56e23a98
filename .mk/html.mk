# The manual for those who have no man(1) at hand: as HTML, and the guide as Markdown.

MANDOC ?= mandoc
HAS_MANDOC = $(shell command -v $(MANDOC))

HTML := $(BUILD)/html
HTML_NAMES := index.html manual.css $(addsuffix .html,$(notdir $(MANUALS)))
HTML_FILES = $(foreach name,$(HTML_NAMES),644:$(HTML)/$(name):$(htmldir)/$(name))

.PHONY: html

html: ## render the manual in BUILD/html
	@$(if $(HAS_MANDOC),:,.mk/packages $(HTML_PACKAGES))
	@$(MAKE) -s $(HTML)/index.html
	@echo '$(HTML)/index.html'

install: $(if $(HAS_MANDOC),$(HTML)/index.html)

# The directory man changes when a page is removed.
$(HTML)/index.html: man $(MANUALS) .mk/html .mk/html.awk .mk/html.css .mk/install.mk
	$(call say,GEN,$(HTML))MANDOC='$(MANDOC)' .mk/html $(HTML) '$(MANUAL_LINKS)' $(MANUALS)

# FORCE: after a checkout, the times of the two files say nothing.
man/README.md: man/lilyq-guide.7 FORCE
	$(call say,GEN,$@)text=$$(MANDOC='$(MANDOC)' .mk/html-markdown $<) && \
		printf '%s\n' "$$text" >$@
