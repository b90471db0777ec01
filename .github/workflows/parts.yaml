# Other workflows call this one. It cuts a run into parts, and gives each part its own machine.
name: parts

on:
  workflow_call:
    inputs:
      run:
        description: all or long
        type: string
        required: true

permissions:
  contents: read

jobs:
  part:
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4, 5, 6, 7, 8]
    runs-on: ubuntu-latest
    # The scripts of .ci/ install Debian's packages, as root.
    container:
      image: node:26-bookworm
      options: --init --sysctl net.ipv6.conf.all.disable_ipv6=0
    # A part of the long run takes about half an hour, after the servers are installed.
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          # Tests run releases from the Git history.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global safe.directory '*'
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - uses: dtolnay/rust-toolchain@stable
        with:
          components: clippy, rustfmt
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run ${{ inputs.run }} --part ${{ matrix.part }}/${{ strategy.job-total }}
