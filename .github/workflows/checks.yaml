name: checks

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-latest
    # The scripts of .ci/ install Debian's packages, as root.
    container:
      image: node:24-bookworm
      options: --init --sysctl net.ipv6.conf.all.disable_ipv6=0
    # The gate takes half an hour, after the servers are installed.
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          # Tests run the earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global safe.directory '*'
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run

  other-systems:
    strategy:
      fail-fast: false
      matrix:
        system: [macos-latest, windows-latest]
        task: [demo, test]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: npm install -g deno@2.9.6
      - run: deno task ${{ matrix.task }}
