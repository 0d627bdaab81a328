name: Long suites

on:
  schedule:
    - cron: "23 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suite:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        suite: [campaigns, simulation, mutants, faults, soak, drill, crashes, hostile, fleet, migration, jdk21]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # the last release is built from its commit
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: ${{ matrix.suite == 'jdk21' && 21 || 25 }}
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" .ci/long ${{ matrix.suite }}
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: reports-${{ matrix.suite }}
          path: |
            target/*-reports
            target/test-logs
            target/drill/*.log
            target/drill/certificates/*.log
            target/fault-campaign*
            target/fleet/*.log
            target/hostile*
            target/compat-upgrade/*/*.*

  # The matrix comes from the directories of tools/compat, so a new suite runs without a change here.
  list-compat:
    runs-on: ubuntu-24.04
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: tools/compat/run --list | jq -Rnr '"suites=\([inputs])"' >>"$GITHUB_OUTPUT"

  compat:
    needs: list-compat
    runs-on: ubuntu-24.04
    # The image and the C client are built from Debian's packages. Suites create namespaces, and podman needs cgroups
    # and a /tmp that is not an overlay.
    container:
      image: debian:12
      options: --init --privileged --cgroupns host --volume /tmp
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list-compat.outputs.suites) }}
    steps:
      - run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git procps unzip
          git config --system safe.directory '*' # the runner's user owns the workspace
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # the last release is built from its commit
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: mamba-org/setup-micromamba@v2
      - run: HOME=/root .ci/long ${{ matrix.suite }} # Maven ignores the runner's HOME
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: reports-${{ matrix.suite }}
          path: |
            target/*-reports
            target/compat/*.log
            target/compat-upgrade/*/*.*
