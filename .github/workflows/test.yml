# The gate, and the README's two commands on each system.
name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container: # .ci/run needs Debian and root, and its tests mount file systems and make network namespaces
      image: golang:1.27-bookworm
      options: --privileged --init --cgroupns=host
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # tests/compat reads the releases
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run
  readme:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    env:
      CI: '' # as on a laptop: with CI=true the tests that need .ci/run's packages run too
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # tests/compat reads the releases
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: 1.27.x
      - run: go run ./cmd/logbraid demo
      - run: go test -tags integration ./...
