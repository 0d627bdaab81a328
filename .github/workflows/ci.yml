name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  list-stages:
    runs-on: ubuntu-24.04
    outputs:
      stages: ${{ steps.list.outputs.stages }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: .ci/run --list | jq -Rnr '"stages=\([inputs])"' >>"$GITHUB_OUTPUT"

  stage:
    needs: list-stages
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(needs.list-stages.outputs.stages) }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # the last release is built from its commit
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: mamba-org/setup-micromamba@v2
      - uses: actions/cache@v4
        with:
          path: ~/root-caches
          key: ${{ matrix.stage }}-${{ hashFiles('**/pom.xml', '**/go.sum', '.ci/prerequisites.sh', 'tools/lint', 'tools/docs', 'tools/lib/build-release', 'tools/compat/etcd/prepare') }}
      - name: Give root the caches of Maven, npm, pip, Go, conda and the last release
        run: |
          for cache in .cache .m2 .npm go; do
            sudo mkdir -p ~/root-caches/"$cache" "/root/$cache"
            sudo mount --bind ~/root-caches/"$cache" "/root/$cache"
          done
          sudo chown -R root: ~/root-caches
      - run: sudo -H env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" .ci/run ${{ matrix.stage }}
      - name: Let the runner save the caches
        run: sudo chown -R "$USER:" ~/root-caches
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: reports-${{ matrix.stage }}
          path: |
            target/*-reports
            target/test-logs
            target/compat-upgrade/*/*.*

  # Developers' laptops must run the README's first command, the CLI and the JUnit extension.
  laptop:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: windows-2025, maven: ./mvnw.cmd }
          - { os: macos-15, maven: ./mvnw }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    defaults:
      run:
        shell: bash
    env:
      MAVEN: ${{ matrix.maven }}
      MSYS_NO_PATHCONV: 1 # Git Bash would turn a znode's path into a Windows path
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 21
      - name: Build, and test the JUnit extension and the login store
        run: |
          "$MAVEN" -B -ntp package -Dtest=QuorateExtensionTest,EmbeddedMemberTest,LoginStoreTest,SignInFlowsTest
      - name: Start a member and use the CLI
        run: |
          cp target/quorate.jar cli.jar # the next build may replace the original
          quorate() { java -jar cli.jar "$@"; }
          "$MAVEN" -q spring-boot:run &
          curl -fsS --retry 120 --retry-delay 2 --retry-all-errors localhost:8080/actuator/health/readiness
          quorate set /shop/colour blue --parents
          quorate export /shop shop.jsonl
          quorate import shop.jsonl /depot
          test "$(quorate get /depot/colour)" = blue
          quorate lock /job -- java -version
          quorate backup quorate.backup
          quorate restore quorate.backup --data-dir restored
