# Every command a developer needs. Each installs what it lacks (tests/tools, as root or by sudo) and can be run again.
# CARGO_TARGET_DIR is honoured.

CARGO_TARGET_DIR ?= $(CURDIR)/target
export CARGO_TARGET_DIR
CARGO ?= cargo
PREFIX ?= /usr/local
RELEASE = $(CARGO_TARGET_DIR)/release
DEBUG = $(CARGO_TARGET_DIR)/debug
WITH_MANUAL = MANUAL='$(CARGO_TARGET_DIR)/docs'
# For `tandem --version`. A source archive has no .git, and carries its commit in src/version.rs.
TANDEM_COMMIT ?= $(if $(wildcard .git),$(shell git describe --always --dirty --exclude='*'))

.PHONY: help demo demo-kill demo-build build install deb image release check test test-fast sim chaos fuzz bench docs screenshots fmt lint
.DEFAULT_GOAL := help

help: ## this list
	@echo 'Tandem: a SIP softswitch for Internet telephony providers, one binary on three nodes.'
	@sed -n 's/^\([a-z-]*\):.*## \(.*\)/  make \1|\2/p' $(MAKEFILE_LIST) | awk -F'|' '{ printf "%-18s %s\n", $$1, $$2 }'

demo: demo-build ## three nodes with sample data, in the foreground (DIR=./demo-data, FILE=apply.yaml)
	@PATH='$(DEBUG)/g729':$$PATH exec $(DEBUG)/tandem demo $(if $(DIR),--dir '$(DIR)') $(if $(FILE),--file '$(FILE)',--sample-data)

demo-kill: demo-build ## kill a node during ten calls, and report what happened to each
	@tests/run build tandem-chaos
	@exec $(DEBUG)/tandem-chaos demo-kill --program $(DEBUG)/tandem

# The development build, which `make test` and `tests/run` share.
demo-build:
	@tests/run build tandem

build: ## the release binary, with the console in it
	@tests/tools/build.sh
	@console/build.sh
	TANDEM_COMMIT='$(TANDEM_COMMIT)' $(CARGO) build --release --bin tandem
	@fax/build.sh $(RELEASE)
	@crates/g729/build.sh $(RELEASE)/g729

# Under sudo it installs what `make build` left, because root usually has no Rust toolchain.
install: $(if $(SUDO_USER),,build) ## tandem and tandem-fax into PREFIX/bin (PREFIX=/usr/local, DESTDIR=); G729=1 adds tandem-g729
	@[ -x '$(RELEASE)/tandem' ] && [ -x '$(RELEASE)/tandem-fax' ] || { echo 'run `make build` first' >&2; exit 1; }
	install -D -m 755 -t '$(DESTDIR)$(PREFIX)/bin' '$(RELEASE)/tandem' '$(RELEASE)/tandem-fax' \
		$(if $(filter 1,$(G729)),'$(RELEASE)/g729/tandem-g729')

deb: docs build ## the Debian packages tandem and tandem-g729, into target/debian
	@tests/tools/deb.sh
	@package=$$($(WITH_MANUAL) deploy/debian/build.sh $(RELEASE)/tandem $(CARGO_TARGET_DIR)/debian) && \
		echo "$$package" && deploy/debian/build-g729.sh "$$package" $(CARGO_TARGET_DIR)/debian

image: docs build ## the packages and their OCI image, into target/debian
	@tests/tools/release.sh
	@package=$$($(WITH_MANUAL) deploy/debian/build.sh $(RELEASE)/tandem $(CARGO_TARGET_DIR)/debian) && \
		encoder=$$(deploy/debian/build-g729.sh "$$package" $(CARGO_TARGET_DIR)/debian) && \
		deploy/container/build.sh "$$package" $(CARGO_TARGET_DIR)/debian "$$encoder"

# What can fail quickly comes before the long build.
release: ## package, apt repository, OCI image, SBOM and checksums, into target/dist (TANDEM_SIGNING_KEY=fingerprint)
	@tests/tools/repository.sh
	@deploy/release/maintainer.sh >/dev/null
	@tests/tools/deny.sh
	@deploy/release/advisories.sh
	@tests/tools/release.sh
	@console/build.sh
	@[ -e console/dist/app.js.br ] || { echo 'release: the console needs Node.js 20 or later' >&2; exit 1; }
	@$(MAKE) --no-print-directory docs build
	@$(WITH_MANUAL) deploy/release/build.sh $(RELEASE)/tandem $(CARGO_TARGET_DIR)/dist

check: fmt ## format and type-check everything, without generating code
	@tests/run check

test: ## lints, unit tests, simulations, the core end-to-end tests and five fault scripts
	@tests/run all

test-fast: ## the unit tests and simulations, which need no external programs
	@tests/run unit

sim: ## the suite `sim`; SEED=n runs that seed alone, with its trace
	@tests/run suite sim $(SHARD)

chaos: ## all suites, or SUITE=e2e, console, faults, sim, interop, upgrade or package; SHARD=K/N runs a part
	@tests/run suite $(or $(SUITE),all) $(SHARD)

fuzz: ## fuzz the SIP, SDP, RTCP, UDPTL, SMPP, vCard and XLSX parsers (FUZZ_SECONDS=60 for each)
	@tests/tools/build.sh
	@tests/tools/fuzz.sh
	@tests/fuzz/run

bench: $(if $(BENCH_BIN),,build) ## benchmarks beside Kamailio, Asterisk and others, into docs/internals/benchmarks.md
	@tests/tools/bench.sh
	@tests/tools/browser.sh
ifndef BENCH_BIN
	$(CARGO) build --release -p tandem -p tandem-test-phones -p tandem-chaos-process -p tandem-bench --features tandem-bench/bench \
		--bin tandem-phones --bin tandem-chaos --bin tandem-bench
endif
	@tests/bench/run.sh

docs: ## the manual as a searchable site, into target/docs
	@tests/tools/docs.sh
	@'$(CARGO_TARGET_DIR)/docs-python/bin/python' -B docs/site/build.py '$(CARGO_TARGET_DIR)/docs'

screenshots: demo-build ## regenerate the manual's pictures from a demo with sample data
	@tests/tools/browser.sh
	@console/tests/screenshots.sh $(DEBUG)/tandem

fmt: ## format the code
	$(CARGO) fmt --all
	$(CARGO) fmt --manifest-path tests/fuzz/Cargo.toml

lint: ## format, Clippy for every feature set, cargo-deny, and the linters of the other languages
	@tests/run lint
