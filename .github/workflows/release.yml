# Builds a release, runs a pool from each wheel on its system and from the source distribution, and only then publishes.
# Started by hand, it builds and checks a snapshot and publishes nothing. docs/internals/releasing.md says what to set up first.
name: release

on:
  push:
    tags: ['v*']
  workflow_dispatch:

permissions:
  contents: read

env:
  GORELEASER: v2.17.0

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    outputs:
      go: ${{ steps.go.outputs.go-version }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the version comes from the tags
          persist-credentials: false
      - uses: actions/setup-go@v7
        id: go
        with:
          go-version: 1.27.x
          check-latest: true
          cache: false
      - uses: goreleaser/goreleaser-action@v7
        with:
          version: ${{ env.GORELEASER }}
          args: release --clean --skip=publish,docker ${{ github.event_name != 'push' && '--snapshot' || '' }}
      - run: mkdir dist/packages && cp dist/wheels/*.whl python/build/sdist/*.tar.gz dist/packages
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: dist/packages
          if-no-files-found: error

  check:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, ubuntu-24.04-arm, macos-latest, macos-15-intel, windows-latest, windows-11-arm]
        from: [--only-binary]
        include:
          - {os: ubuntu-latest, from: --no-binary} # the source distribution
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: '3.15'
      - uses: actions/setup-go@v7
        if: matrix.from == '--no-binary'
        with:
          go-version: 1.27.x
          cache: false
      - uses: actions/download-artifact@v8
        with:
          name: packages
          path: dist/packages
      - run: python -m pip install --pre --no-index --find-links dist/packages ${{ matrix.from }} logbraid logbraid
      - run: python .ci/installed.py

  # goreleaser cannot publish an earlier build, so it builds again. The same commit and the same Go give the same programs.
  github:
    if: github.event_name == 'push'
    needs: [build, check]
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: ${{ needs.build.outputs.go }}
          cache: false
      - uses: docker/setup-buildx-action@v4
      - uses: docker/login-action@v4
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - uses: goreleaser/goreleaser-action@v7
        with:
          version: ${{ env.GORELEASER }}
          args: release --clean
        env:
          GITHUB_TOKEN: ${{ github.token }}

  # Last, since PyPI never takes a version twice.
  pypi:
    needs: github
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: pypi
    permissions:
      id-token: write # trusted publishing
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
          path: dist
      - uses: pypa/gh-action-pypi-publish@release/v1
