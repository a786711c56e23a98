# Compiles the library and the program for other systems, with zig as the cross
# compiler. Nothing is linked or run: only the headers of the dependencies are
# at hand, and they are this machine's.

ZIG ?= zig
CROSS := $(BUILD)/cross
CROSS_TARGETS ?= aarch64-macos x86_64-freebsd x86-linux-gnu arm-linux-musleabihf
CROSS_HEADERS := amqp*.h rabbitmq-c curl ini.h jansson*.h openssl pcre2.h toml++ \
	zconf.h zlib.h
CROSS_INCLUDES = /usr/include /usr/include/$(shell $(CC) -print-multiarch)

# What `uname -s` says on the system of a target.
system_of = $(if $(findstring macos,$(1)),Darwin,$(if $(findstring freebsd,$(1)),FreeBSD,Linux))

.PHONY: check-cross objects

check-cross: $(CROSS_TARGETS:%=cross-%) ## compile for macOS, FreeBSD and 32 bits with ZIG=zig

objects: $(LIB_OBJECTS) $(CLI_OBJECTS) ## compile without linking

# Only the dependencies: this machine's C library must not fill a target's gaps.
$(CROSS)/include:
	@mkdir -p $@
	@for header in $(wildcard $(foreach folder,$(CROSS_INCLUDES),$(CROSS_HEADERS:%=$(folder)/%))); \
		do cp -R "$$header" $@; done

cross-%: $(CROSS)/include
	$(call say,CROSS,$*)$(MAKE) objects say=@ BUILD=$(CROSS)/$* SYSTEM=$(call system_of,$*) \
		CC='$(ZIG) cc -target $*' CXX='$(ZIG) c++ -target $*' STRICT=-Werror \
		CFLAGS='-O0 -g0 -fno-sanitize=undefined' DEP_CFLAGS='-isystem $<'
