# Tests your Raft in Rust on each commit. Copy it to .github/workflows/squall.yml; docs/ci.md says what it needs.
name: squall
on: [push, pull_request]
permissions:
  contents: read
env:
  RUSTUP_TOOLCHAIN: 1.100.1
jobs:
  faults:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - uses: actions/cache/restore@cdf6c1fa76f9f475f3d7449005a359c84ca0f306 # v5.0.3
        id: cache
        with:
          path: |
            ~/.cargo/registry
            ~/.cargo/git
            target/release
          key: squall-${{ env.RUSTUP_TOOLCHAIN }}-${{ hashFiles('Cargo.lock') }}
      - name: build your Raft with Squall, at the revision in Cargo.lock
        id: build
        # These crates take no part in a run, and are too large to optimise for nothing.
        run: >-
          cargo build --release --locked --example simulate
          --config profile.release.package.squall.opt-level=0
          --config profile.release.package.squall-campaign.opt-level=0
          --config profile.release.package.squall-experiment.opt-level=0
          --config profile.release.package.squall-explain.opt-level=0
          --config profile.release.package.squall-failure-modes.opt-level=0
          --config profile.release.package.squall-findings.opt-level=0
          --config profile.release.package.squall-gallery.opt-level=0
          --config profile.release.package.squall-import.opt-level=0
          --config profile.release.package.squall-language.opt-level=0
          --config profile.release.package.squall-render.opt-level=0
          --config profile.release.package.squall-report.opt-level=0
          --config profile.release.package.squall-system.opt-level=0
      # Saved at once, so that a finding does not cost the next commit another build.
      - uses: actions/cache/save@cdf6c1fa76f9f475f3d7449005a359c84ca0f306 # v5.0.3
        if: steps.cache.outputs.cache-hit != 'true'
        with:
          path: |
            ~/.cargo/registry
            ~/.cargo/git
            target/release
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - name: your scenarios
        run: target/release/examples/simulate run 'scenarios/*.ron' --quiet --out failures/scenarios
      - name: random faults, with seeds of this commit
        if: ${{ !cancelled() && steps.build.outcome == 'success' }}
        run: target/release/examples/simulate fuzz --baseline known.json --seeds 0..1000 --commit "$GITHUB_SHA" --for 10m --max-failures 20 --out failures/random
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        if: failure()
        with:
          name: failures
          path: failures
