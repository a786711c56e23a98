# The packages of Debian 12 and 13 that each task needs. .mk/packages installs the
# missing ones of a list.

TOML_PACKAGES := $(if $(filter no,$(TOML)),,g++ libtomlplusplus-dev)
HTML_PACKAGES := mandoc
BUILD_PACKAGES := $(TOML_PACKAGES) gcc libc6-dev make pkgconf libinih-dev librabbitmq-dev \
	libjansson-dev libssl-dev libcurl4-openssl-dev libpcre2-dev libutf8proc-dev zlib1g-dev \
	$(HTML_PACKAGES)
DEMO_PACKAGES := $(BUILD_PACKAGES) rabbitmq-server curl openssl python3-pika
TEST_PACKAGES := $(BUILD_PACKAGES) libcmocka-dev rabbitmq-server amqp-tools \
	ca-certificates clang curl openssl graphviz jq libclang-rt-dev lld locales-all \
	librsvg2-bin prometheus python3-jsonschema python3-pika shellcheck zsh fish
TEST_PACKAGES += abigail-tools g++ git haproxy nginx procps python3-markdown-it python3-yaml
LINT_PACKAGES := $(BUILD_PACKAGES) libcmocka-dev clang clang-format clang-tidy \
	clang-19 cppcheck shellcheck
LINT_NEW_PACKAGES := $(BUILD_PACKAGES) libcmocka-dev libjansson-dev clang clang-format \
	clang-tidy flake8 shellcheck
DEB_PACKAGES := $(BUILD_PACKAGES) build-essential debhelper
DEB_LINT_PACKAGES := $(DEB_PACKAGES) lintian
# Their code is in the static program, beside libcurl and the compiler's libraries.
# The OpenSSL of Debian 13 needs zstd.
LINKED_PACKAGES := libc6-dev libinih-dev libjansson-dev libpcre2-dev librabbitmq-dev \
	libssl-dev libtomlplusplus-dev libutf8proc-dev libzstd-dev zlib1g-dev
DIST_PACKAGES := $(sort $(BUILD_PACKAGES) $(LINKED_PACKAGES)) g++ cmake dpkg-dev
DIST_TEST_PACKAGES := rabbitmq-server curl git jq openssl python3
PACKAGING_TEST_PACKAGES := $(DEB_PACKAGES) buildah debootstrap debian-archive-keyring \
	rabbitmq-server curl jq openssl
FUZZ_PACKAGES := $(BUILD_PACKAGES) clang libclang-rt-dev
BENCH_PACKAGES := $(BUILD_PACKAGES) git jq python3 valgrind
BENCH_BROKER_PACKAGES := $(BENCH_PACKAGES) rabbitmq-server curl openssl \
	python3-jsonschema python3-pika time
# Node.js from other sources includes npm, and conflicts with Debian's.
FRAMEWORK_PACKAGES = $(DEMO_PACKAGES) jq python3-celery python3-aio-pika \
	default-jdk-headless librabbitmq-client-java libslf4j-java ruby-bunny \
	php-cli php-amqp php-symfony-amqp-messenger php-symfony-event-dispatcher \
	php-amqplib python3-oslo.messaging golang-go golang-github-rabbitmq-amqp091-go-dev \
	$(if $(shell command -v npm),,npm)
ARM_PACKAGES := $(TEST_PACKAGES) g++-aarch64-linux-gnu qemu-user
# Unpacked for arm64 in the build directory, and not installed.
ARM_LIBRARIES := $(filter %-dev,$(BUILD_PACKAGES)) libcmocka-dev
LILY_PACKAGES := $(DEMO_PACKAGES) ca-certificates jq procps
CI_PACKAGES := $(sort $(TEST_PACKAGES) $(LINT_NEW_PACKAGES) $(BENCH_PACKAGES) \
	$(DIST_PACKAGES) clang-19)
HOOK_PACKAGES := $(BUILD_PACKAGES) git python3
COVERAGE_PACKAGES := $(TEST_PACKAGES) gcovr
VALGRIND_PACKAGES := $(TEST_PACKAGES) valgrind
