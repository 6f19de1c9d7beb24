# For a tag such as v0.1.1: runs all checks, makes the archives for each system, and attaches them to a draft of the release.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: write
env:
  GH_TOKEN: ${{ github.token }}
  GH_REPO: ${{ github.repository }}
  RUSTUP_TOOLCHAIN: 1.100.1
defaults:
  run:
    shell: bash
jobs:
  checks:
    uses: ./.github/workflows/checks.yml
    with:
      parts: all
  draft:
    needs: checks
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
      - name: the tag names the version in Cargo.toml
        run: grep -qxF "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - run: gh release view "$GITHUB_REF_NAME" || gh release create "$GITHUB_REF_NAME" --draft --verify-tag --generate-notes
  archive:
    needs: draft
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-24.04, ubuntu-24.04-arm, macos-15, windows-2022]
    runs-on: ${{ matrix.system }}
    steps:
      # Scenarios are built into the programs, so their line ends have to be the same everywhere.
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component llvm-tools
      # raft-rs needs protoc 3, and brings none for Apple silicon.
      - if: runner.os == 'macOS'
        run: |
          gh release download v21.12 --repo protocolbuffers/protobuf --pattern protoc-21.12-osx-aarch_64.zip --dir "$RUNNER_TEMP"
          unzip -q "$RUNNER_TEMP/protoc-21.12-osx-aarch_64.zip" -d "$RUNNER_TEMP/protoc"
          echo "$RUNNER_TEMP/protoc/bin" >>"$GITHUB_PATH"
      - run: .ci/release archives
        env:
          # The oldest that Rust supports.
          GLIBC: ${{ runner.os == 'Linux' && '2.17' || '' }}
      - run: gh release upload "$GITHUB_REF_NAME" archives/* --clobber
