# The program reads lily.toml through toml++, the only C++ in the project.
# TOML=no builds without it.

TOML ?= yes
CXXFLAGS ?= -O1
TOML_SHIM := $(BUILD)/obj/cli/toml_shim.o

ifneq ($(TOML),no)
CLI_OBJECTS += $(TOML_SHIM)
CXX_RUNTIME ?= $(if $(filter Linux,$(SYSTEM)),-lstdc++,-lc++)
TOML_CFLAGS := $(shell $(PKG_CONFIG) --cflags tomlplusplus 2>/dev/null)
TOML_LIBS := $(shell $(PKG_CONFIG) --libs tomlplusplus 2>/dev/null) $(CXX_RUNTIME)
$(BUILD)/obj/cli/toml.o: override CPPFLAGS += -DWITH_TOML
# The program's prerequisites inherit this, so its build stops at the first file.
$(BUILD)/lilyq $(TOML_SHIM): NEEDED_LIBRARIES += \
	$(if $(call given,TOML_CFLAGS TOML_LIBS),,tomlplusplus)
endif

$(TOML_SHIM): cli/toml_shim.cpp cli/toml_shim.h
	$(require_libraries)
	@mkdir -p $(@D)
	$(call say,CXX,$<)$(CXX) $(CPPFLAGS) -std=c++17 -fPIC -Wall -Wextra $(STRICT) \
		$(DEP_CFLAGS) $(TOML_CFLAGS) $(CXXFLAGS) -c -o $@ $<

# Builds again when the setting changes.
$(BUILD)/obj/cli/toml.o: $(BUILD)/obj/toml-$(TOML)
$(BUILD)/obj/toml-$(TOML):
	@mkdir -p $(@D) && rm -f $(@D)/toml-* && touch $@
