name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        # Together, these jobs run what `.ci/run` runs.
        command:
          - make lint test
          - make test-faults ARGS=core
          - make test-faults ARGS=recovery
          - make test-faults ARGS=tenants
          - make test-faults ARGS=etcd
    # The tests run as root, install Debian packages, and create network and mount namespaces.
    container:
      image: debian:trixie
      options: --privileged --init
    steps:
      - name: Install the build tools
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates gcc git libc6-dev make maven shellcheck
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - uses: actions/setup-go@v6
        with:
          go-version-file: scripts/tools/go.mod
          cache-dependency-path: scripts/tools/go.sum
      # Some linters and the S3 servers come from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Run the checks
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          ${{ matrix.command }}
      - name: Keep the output of a failed run
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: output-${{ strategy.job-index }}
          path: |
            target/test-run
            */target/surefire-reports
          retention-days: 7
