name: checks

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  all:
    uses: ./.github/workflows/parts.yaml
    with:
      run: all

  other-systems:
    strategy:
      fail-fast: false
      matrix:
        system: [macos-latest, windows-latest]
        task: [demo, test, test tests/integration/pack/any_system_test.ts]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: npm install -g deno@2.9.11
      - run: deno task ${{ matrix.task }}
