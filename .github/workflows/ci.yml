name: CI

on:
  pull_request:
  push:
    branches: [main]
    tags: ["v*"]
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    timeout-minutes: 60
    # The tests drive Debian 12's packages, and create network namespaces and loop mounts.
    container: &debian
      image: node:26-bookworm
      options: --init --privileged --volume /dev:/dev
    steps:
      - &checkout
        uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade tests build the last release.
      - uses: ./.github/actions/setup
      - run: .ci/run
      - &logs
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ github.job }}-${{ strategy.job-index }}
          path: |
            artifacts/logs
            artifacts/tests

  soak-parts:
    if: &nightly github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    outputs:
      numbers: ${{ steps.list.outputs.numbers }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "numbers=[$(./build.sh soak --list | cut -d' ' -f1 | paste -sd,)]" >>"$GITHUB_OUTPUT"

  soak:
    needs: soak-parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.soak-parts.outputs.numbers) }}
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container: *debian
    steps:
      - *checkout
      - uses: ./.github/actions/setup
      - run: ./build.sh soak --part ${{ matrix.part }}
        env:
          TREFOIL_TEST_SEED: ${{ github.run_number }}00
      - *logs

  new-seeds:
    if: *nightly
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - &sdk
        uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: ./build.sh sim --seed "$GITHUB_RUN_ID" --seeds 2000

  downloads:
    if: startsWith(github.ref, 'refs/tags/v')
    needs: test
    runs-on: ubuntu-22.04 # The native executable can need a C library as new as the one that it is linked against.
    timeout-minutes: 60
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
      - *sdk
      - uses: actions/setup-node@v4
        with:
          node-version-file: ui/package.json
      - name: The tag must name the version in Directory.Build.props
        run: grep -F "<Version>${GITHUB_REF_NAME#v}</Version>" Directory.Build.props
      - run: ./build.sh dist
      - run: ./build.sh pack
      - run: ./build.sh pack-clients
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." artifacts/{dist,packages,clients}/*
        shell: bash
        env:
          GH_TOKEN: ${{ github.token }}
