# Every command a developer needs. Each installs what it lacks (deploy/install, as root or by sudo) and can be run again.
# CARGO_TARGET_DIR is honoured.

CARGO_TARGET_DIR ?= $(CURDIR)/target
export CARGO_TARGET_DIR
CARGO ?= cargo
PREFIX ?= /usr/local
RELEASE = $(CARGO_TARGET_DIR)/release
DEBUG = $(CARGO_TARGET_DIR)/debug
WITH_MANUAL = MANUAL='$(CARGO_TARGET_DIR)/docs'
FAST_CARGO = CARGO_INCREMENTAL=0 $$(command -v mold >/dev/null && echo mold -run) $(CARGO)
# For `tandem --version`. A source archive has no .git, and carries its commit in src/version.rs.
TANDEM_COMMIT ?= $(if $(wildcard .git),$(shell git describe --always --dirty --exclude='*'))

.PHONY: help demo demo-kill demo-build build install deb image release test test-fast sim chaos fuzz bench docs screenshots fmt lint
.DEFAULT_GOAL := help

help: ## this list
	@echo 'Tandem: a SIP softswitch for Internet telephony providers, one binary on three nodes.'
	@sed -n 's/^\([a-z-]*\):.*## \(.*\)/  make \1|\2/p' $(MAKEFILE_LIST) | awk -F'|' '{ printf "%-18s %s\n", $$1, $$2 }'

demo: demo-build ## three nodes with sample data, in the foreground (DIR=./demo-data, FILE=apply.yaml)
	@exec $(DEBUG)/tandem demo $(if $(DIR),--dir '$(DIR)') $(if $(FILE),--file '$(FILE)',--sample-data)

demo-kill: demo-build ## kill a node during ten calls, and report what happened to each
	@$(FAST_CARGO) build --quiet --features tandem/dev -p tandem -p tandem-chaos-process --bins
	@exec $(DEBUG)/tandem-chaos demo-kill --program $(DEBUG)/tandem

# Lightly optimised, and with the same compiled dependencies as `make test`.
demo-build:
	@deploy/install/build.sh
	@deploy/install/linker.sh
	@console/build.sh
	@$(FAST_CARGO) build --features dev --bin tandem
	@fax/build.sh $(DEBUG)

build: ## the release binary, with the console in it
	@deploy/install/build.sh
	@console/build.sh
	TANDEM_COMMIT='$(TANDEM_COMMIT)' $(CARGO) build --release --bin tandem
	@fax/build.sh $(RELEASE)

# Under sudo it installs what `make build` left, because root usually has no Rust toolchain.
install: $(if $(SUDO_USER),,build) ## tandem and tandem-fax into PREFIX/bin (PREFIX=/usr/local, DESTDIR=)
	@[ -x '$(RELEASE)/tandem' ] && [ -x '$(RELEASE)/tandem-fax' ] || { echo 'run `make build` first' >&2; exit 1; }
	install -D -m 755 -t '$(DESTDIR)$(PREFIX)/bin' '$(RELEASE)/tandem' '$(RELEASE)/tandem-fax'

deb: docs build ## the Debian package, into target/debian
	@deploy/install/deb.sh
	@$(WITH_MANUAL) deploy/debian/build.sh $(RELEASE)/tandem $(CARGO_TARGET_DIR)/debian

image: docs build ## the package and its OCI image, into target/debian
	@deploy/install/release.sh
	@package=$$($(WITH_MANUAL) deploy/debian/build.sh $(RELEASE)/tandem $(CARGO_TARGET_DIR)/debian) && \
		deploy/container/build.sh "$$package" $(CARGO_TARGET_DIR)/debian

# What can fail quickly comes before the long build.
release: ## package, apt repository, OCI image, SBOM and checksums, into target/dist (TANDEM_SIGNING_KEY=fingerprint)
	@deploy/install/repository.sh
	@deploy/release/maintainer.sh >/dev/null
	@deploy/install/release.sh
	@console/build.sh
	@[ -e console/dist/app.js.br ] || { echo 'release: the console needs Node.js 20 or later' >&2; exit 1; }
	@$(MAKE) --no-print-directory docs build
	@$(WITH_MANUAL) deploy/release/build.sh $(RELEASE)/tandem $(CARGO_TARGET_DIR)/dist

test: ## format, lints, unit, simulation, the core end-to-end tests with SIPp and baresip; the seconds of each
	@deploy/install/build.sh
	@deploy/install/linker.sh
	@tests/run all

test-fast: ## the tests that need no external programs
	@deploy/install/build.sh
	@deploy/install/linker.sh
	@deploy/install/lint.sh
	@deploy/install/deny.sh
	@console/build.sh
	@tests/run fast

sim: ## the simulations, with 400 seeds of real nodes (NODES_SEEDS=n), 50,000 call scenarios (CALL_SEEDS=n) and 20,000 years of billing (BOOKS_SEEDS=n); SEED=n runs that one alone
	@deploy/install/build.sh
	@deploy/install/linker.sh
	@tests/run sim

chaos: ## every test, all of chaos/scripts into chaos-report/index.html (SEED=n), 200 leader kills, the package under systemd
	@deploy/install/build.sh
	@deploy/install/linker.sh
	@deploy/install/phones.sh
	@deploy/install/browser.sh
	@deploy/install/lint.sh
	@deploy/install/chaos.sh
	@deploy/install/coturn.sh
	@deploy/install/firefox.sh
	@deploy/install/linphone.sh
	@deploy/install/sngrep.sh
	@deploy/install/tools.sh
	@deploy/install/secsipid.sh
	@deploy/install/postgres.sh
	@deploy/install/pebble.sh
	@deploy/install/openapi.sh
	@deploy/install/docs.sh
	@deploy/install/deb.sh
	@deploy/install/release.sh
	@deploy/install/podman.sh
	@deploy/install/machine.sh
	@console/build.sh
	@tests/run chaos

fuzz: ## fuzz the SIP, SDP, RTCP, UDPTL, SMPP, vCard and XLSX parsers (FUZZ_SECONDS=60 for each)
	@deploy/install/build.sh
	@deploy/install/fuzz.sh
	@fuzz/run

bench: build ## benchmarks beside Kamailio, rtpengine, etcd and SQLite, into docs/internals/benchmarks.md (BENCH_QUICK=1: a short run)
	@deploy/install/bench.sh
	@deploy/install/browser.sh
	$(CARGO) build --release -p tandem -p tandem-phones --bin tandem-phones
	$(CARGO) build --release -p tandem-phones -p tandem-cluster -p tandem-media --features tandem-phones/bench --example etcd_commits --example commits --example failover --example storage --example sessions --example streams
	$(CARGO) build --release -p tandem-api --example reports
	@bench/run.sh

docs: ## the manual as a searchable site, into target/docs
	@deploy/install/docs.sh
	@'$(CARGO_TARGET_DIR)/docs-python/bin/python' docs/site/build.py '$(CARGO_TARGET_DIR)/docs'

screenshots: demo-build ## regenerate the manual's pictures from a demo with sample data
	@deploy/install/browser.sh
	@console/tests/screenshots.sh $(DEBUG)/tandem

fmt: ## format the code
	$(CARGO) fmt --all
	$(CARGO) fmt --manifest-path fuzz/Cargo.toml

lint: ## format, Clippy for every feature set, cargo-deny, and the linters of the other languages
	@deploy/install/lint.sh
	@deploy/install/deny.sh
	@tests/run lint
