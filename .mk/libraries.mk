# Stops a build that lacks a library, and names each one. pkg-config prints no flags at all if
# one library is missing, so the compiler would complain of a library that is installed.

MISSING_LIBRARIES := $(shell for name in $(DEPS) tomlplusplus; do \
	$(PKG_CONFIG) --cflags $$name >/dev/null 2>&1 || echo $$name; done)

# $(call given,VARIABLES): not empty if the command line, or `make -e`, sets one of them.
given = $(filter command override,$(foreach name,$(1),$(origin $(name))))

# The libraries that pkg-config must find: none whose flags the user gives. toml.mk adds toml++.
NEEDED_LIBRARIES = $(if $(call given,DEP_CFLAGS DEP_LIBS)$(filter -l%,$(LDFLAGS)),,$(DEPS))

lacking = $(filter $(NEEDED_LIBRARIES),$(MISSING_LIBRARIES))
has_pkg_config = $(shell $(PKG_CONFIG) --version 2>/dev/null)
has_apt = $(shell command -v apt-get 2>/dev/null)
library_fault = $(if $(has_pkg_config),cannot find,is missing; the build needs it and)
library_advice = $(if $(has_apt),Run 'make deps',Install the libraries with their headers, \
	or add the directory of their .pc files to PKG_CONFIG_PATH)
toml_advice = $(if $(filter tomlplusplus,$(lacking)),. 'make TOML=no' needs no tomlplusplus)

# A line for recipes that compile or link. A prerequisite would also stop `sudo make install`,
# which has nothing to build, and does not get the user's PKG_CONFIG_PATH.
require_libraries = $(if $(lacking),$(error $(PKG_CONFIG) $(library_fault) these libraries: \
	$(lacking). $(library_advice)$(toml_advice)))
