# A tag such as v0.4.0 makes a release. Nothing is uploaded until all tests and trials have passed.
# npm comes first, because its upload may need a person. GitHub's release comes last, so it exists only if
# all parts do.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

env:
  TAG: ${{ github.ref_name }}

jobs:
  checks:
    uses: ./.github/workflows/checks.yaml

  long:
    uses: ./.github/workflows/long.yaml

  trials:
    strategy:
      matrix:
        system: [ubuntu-latest]
        part: [jsr, npm, image, chart, binary]
        include:
          - { system: ubuntu-24.04-arm, part: image }
          - { system: ubuntu-24.04-arm, part: binary }
          - { system: macos-latest, part: binary }
          - { system: windows-latest, part: binary }
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: npm install -g deno@2.9.11
      # npm accepts a package only if it names the repository of this workflow. Both packages get this field.
      - if: matrix.part == 'npm'
        run: npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: .ci/release make ${{ matrix.part }}
      # JSR takes the sources.
      - if: matrix.part != 'jsr'
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.part }}-${{ matrix.system }}
          path: release/
          if-no-files-found: error

  npm:
    needs: [checks, long, trials]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          pattern: npm-*
          path: release
          merge-multiple: true
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          check-latest: true
      - run: .ci/release upload npm

  jsr:
    needs: npm
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: npm install -g deno@2.9.11
      - run: .ci/release upload jsr

  registry:
    needs: npm
    strategy:
      fail-fast: false
      matrix:
        part: [image, chart]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          pattern: ${{ matrix.part }}-*
          path: release
          merge-multiple: true
      - run: .ci/release upload ${{ matrix.part }}
        env:
          REGISTRY: ghcr.io/${{ github.repository_owner }}
          REGISTRY_USER: ${{ github.actor }}
          REGISTRY_TOKEN: ${{ github.token }}

  binaries:
    needs: [jsr, registry]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          pattern: binary-*
          path: release
          merge-multiple: true
      - run: .ci/release upload binary
        env:
          GH_TOKEN: ${{ github.token }}
