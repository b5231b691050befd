# Tests the checks themselves once a week. "The exhaustive run" in CONTRIBUTING.md describes the parts.
name: exhaustive

on:
  schedule:
    - cron: '17 3 * * 0'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  exhaustive:
    strategy:
      fail-fast: false
      matrix:
        parts: ['--skip answers,browsers', --only answers, --only browsers]
    runs-on: ubuntu-latest
    # Maven and the peers that are not written in Java come from Debian's packages.
    container:
      image: node:26-bookworm
      options: --init
    timeout-minutes: 240
    env:
      ZOOWALK_REQUIRE_PEERS: '1'
    steps:
      - uses: actions/checkout@v5
      # The checkout belongs to the runner's user, so git would refuse it to the container's root.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: '25'
      - run: npm ci
      - run: npm run setup:peers -- --all
      - if: matrix.parts == '--only browsers'
        run: apt-get update && apt-get install -y --no-install-recommends firefox-esr webkit2gtk-driver xvfb
      # It fetches geckodriver.
      - if: matrix.parts == '--only browsers'
        uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: npm run test:exhaustive -- ${{ matrix.parts }}
