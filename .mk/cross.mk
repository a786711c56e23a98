# Builds for other systems and processors.

# check-cross compiles the library and the program with zig. Nothing is linked or run:
# only the headers of the dependencies are at hand, and they are this machine's.
ZIG ?= zig
CROSS := $(BUILD)/cross
CROSS_TARGETS ?= aarch64-macos x86_64-freebsd x86-linux-gnu arm-linux-musleabihf
CROSS_HEADERS := amqp*.h rabbitmq-c curl ini.h jansson*.h openssl pcre2.h toml++ \
	utf8proc.h zconf.h zlib.h
CROSS_INCLUDES = /usr/include /usr/include/$(shell $(CC) -print-multiarch)

# What `uname -s` says on the system of a target.
system_of = $(if $(findstring macos,$(1)),Darwin,$(if $(findstring freebsd,$(1)),FreeBSD,Linux))

.PHONY: check-arm check-cross objects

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

# check-arm links with the arm64 libraries of this system's Debian release, which suit
# its cross compiler, and runs the programs under qemu-user. The broker is not emulated.
ARM := $(BUILD)/arm
ARM_ROOT := $(abspath $(ARM)/root)
ARM_GOLDEN := $(GOLDEN_TESTS:%.c=$(ARM)/%)

check-arm: ## build for 64-bit Arm; run the golden tests, apply and diff under qemu-user
	.mk/packages $(ARM_PACKAGES)
	. /etc/os-release && tests/broker/root "$$VERSION_CODENAME" $(ARM_ROOT) arm64 $(ARM_LIBRARIES)
	PKG_CONFIG_SYSROOT_DIR=$(ARM_ROOT) PKG_CONFIG_PATH= \
		PKG_CONFIG_LIBDIR=$(ARM_ROOT)/usr/lib/aarch64-linux-gnu/pkgconfig:$(ARM_ROOT)/usr/share/pkgconfig \
		$(MAKE) -j$(JOBS) BUILD=$(ARM) STRICT=-Werror AR=aarch64-linux-gnu-ar \
		CC='aarch64-linux-gnu-gcc --sysroot=$(ARM_ROOT)' \
		CXX='aarch64-linux-gnu-g++ --sysroot=$(ARM_ROOT)' all $(ARM_GOLDEN)
	@tests/run -j $(JOBS) -o $(BUILD)/tap/$@ -w tests/lib/qemu \
		BUILD=$(abspath $(ARM)) LILYQ=tests/lib/qemu-lilyq $(ARM_GOLDEN) $(call listed,arm)
