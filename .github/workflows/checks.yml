# For each commit on main and each pull request: runs `.ci/run` on Linux, and the golden digests on macOS and Windows.
name: checks
on:
  push:
    branches: [main]
  pull_request:
  # The nightly workflow and the one for a release call this one.
  workflow_call:
    inputs:
      parts:
        description: the argument of .ci/run
        type: string
        required: true
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  all:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.parts == 'all' && 180 || 90 }}
    # The checks install Debian's packages as root. Slurm runs in namespaces of its own, which takes privileges.
    container:
      image: rust:1.100.1-bookworm
      options: --privileged
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
      - uses: actions/setup-go@7a3fe6cf4cb3a834922a1244abfce67bcef6a0c5 # v6.2.0
        with:
          go-version: "1.27.5"
          cache-dependency-path: "**/go.sum"
      - uses: actions/setup-node@6044e13b5dc448c55e2357c09f80417699197238 # v6.2.0
        with:
          node-version: 26
      - uses: actions/setup-python@a309ff8b426b58ec0e2a45f0f869d46889d02405 # v6.2.0
        with:
          python-version: "3.15"
      - uses: actions/setup-java@be666c2fcd27ec809703dec50e508c2fdc7f6654 # v5.2.0
        with:
          distribution: temurin
          java-version: 25
      - name: what the image lacks
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          rustup component add clippy rustfmt
      # .ci/kept-builds puts the builds of other people's crates there.
      - uses: actions/cache@cdf6c1fa76f9f475f3d7449005a359c84ca0f306 # v5.0.3
        with:
          path: |
            /usr/local/cargo/registry
            ~/.cache/squall/builds-*.tar
          key: checks-1.100.1-${{ hashFiles('**/Cargo.lock', '**/Cargo.toml', '.cargo/config.toml') }}
      - run: .ci/run ${{ inputs.parts }}
  # A scenario and a seed must give the same run on every system.
  digests:
    strategy:
      fail-fast: false
      matrix:
        system: [macos-15, windows-2022]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    env:
      RUSTUP_TOOLCHAIN: 1.100.1
    steps:
      # The scripts need Unix line endings.
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: cargo build --release --locked
      - run: .ci/digests "$PWD/target/release/squall"
