# Runs .ci/run for each change, and all suites of `make chaos` each night. docs/internals/testing.md has the details.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container: &debian
      # The tag pins the compiler, because a new Clippy's warnings fail `make test`. The installers need Debian 12.
      image: rust:1.95.0-bookworm
      # The tests create namespaces and mounts, use IPv6 on loopback, and run browsers.
      options: --privileged --init --shm-size=2g --sysctl net.ipv6.conf.all.disable_ipv6=0
    steps:
      # .ci/shard counts the commits, and the suite `upgrade` builds an earlier one.
      - &checkout
        uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - &node
        uses: actions/setup-node@v5
        with:
          node-version: 20
      - &micromamba
        uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - &prepare
        name: Add Clippy and rustfmt, and let root use the checkout
        run: |
          rustup component add clippy rustfmt
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/cache@v4
        with:
          path: ~/.cache/tandem/dependencies.tar.gz
          key: dependencies-${{ hashFiles('Cargo.lock', 'Cargo.toml', '.github/workflows/ci.yml') }}
          restore-keys: dependencies-
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: reports
          path: |
            chaos-report
            target/chaos-report*
          if-no-files-found: ignore

  chaos:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container: *debian
    strategy:
      fail-fast: false
      # Each shard builds the workspace first, so smaller shards would save little time.
      matrix:
        include:
          - { suite: e2e, shard: 1/3 }
          - { suite: e2e, shard: 2/3 }
          - { suite: e2e, shard: 3/3 }
          - { suite: console, shard: 1/3 }
          - { suite: console, shard: 2/3 }
          - { suite: console, shard: 3/3 }
          - { suite: faults, shard: 1/1 }
          - { suite: sim, shard: 1/3 }
          - { suite: sim, shard: 2/3 }
          - { suite: sim, shard: 3/3 }
          - { suite: interop, shard: 1/1 }
          - { suite: upgrade, shard: 1/1 }
          - { suite: package, shard: 1/1 }
    env:
      CARGO_INCREMENTAL: 0
    steps:
      - *checkout
      - *node
      - *micromamba
      - *prepare
      - run: make chaos SUITE=${{ matrix.suite }} SHARD=${{ matrix.shard }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: reports-${{ matrix.suite }}-${{ strategy.job-index }}
          path: chaos-report
          if-no-files-found: ignore
