# The slow tests, every night. The scripts need Debian and root, and the tests mount file systems and make network namespaces and cgroups.
name: full

on:
  schedule:
    - cron: '17 3 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  full:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    container:
      image: golang:1.27-bookworm
      options: --privileged --init --cgroupns=host
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # tests/compat reads the releases
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/full -docker # the container has no Docker

  compose:
    runs-on: ubuntu-latest # not in a container, since the tests share their mounts and loopback ports with Docker
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the upgrade test reads a release
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: 1.27.x
          cache: false
      - run: sudo git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: sudo env "PATH=$PATH" .ci/full docker

  vulnerabilities:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    container:
      image: golang:1.27-bookworm
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./cmd/... ./pkg/...
