# The manual for those who have no man(1) at hand: as HTML, and the guides as Markdown.

MANDOC ?= mandoc
HAS_MANDOC = $(shell command -v $(MANDOC))

HTML := $(BUILD)/html
HTML_NAMES := index.html manual.css $(addsuffix .html,$(notdir $(MANUALS)))
HTML_FILES = $(foreach name,$(HTML_NAMES),644:$(HTML)/$(name):$(htmldir)/$(name))

# PAGE:FILE for the pages that are also kept as Markdown, in MARKDOWN_DIR
GUIDES := lilyq-guide.7:README.md $(foreach name,lily deploy incident,lilyq-$(name).7:lilyq-$(name).md)
MARKDOWN_DIR = man

.PHONY: html markdown

html: ## render the manual in BUILD/html
	@$(if $(HAS_MANDOC),:,.mk/packages $(HTML_PACKAGES))
	@$(MAKE) -s $(HTML)/index.html
	@echo '$(HTML)/index.html'

install: $(if $(HAS_MANDOC),$(HTML)/index.html)

# The directory man changes when a page is removed.
$(HTML)/index.html: man $(MANUALS) .mk/html .mk/html.awk .mk/html.css .mk/install.mk
	$(call say,GEN,$(HTML))MANDOC='$(MANDOC)' .mk/html $(HTML) '$(MANUAL_LINKS)' $(MANUALS)

# Always written: after a checkout, the times of the files say nothing.
markdown: ## write the guides as Markdown in man
	@for guide in $(GUIDES); do \
		text=$$(MANDOC='$(MANDOC)' .mk/html-markdown "man/$${guide%:*}" $(GUIDES)) && \
		printf '%s\n' "$$text" >'$(MARKDOWN_DIR)'/"$${guide#*:}" || exit; \
	done
