name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    name: ${{ matrix.stage }}
    strategy:
      fail-fast: false
      matrix:
        stage:
          - test
          - check
          - go-python
          - newest-node
          - acceptance
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      # The acceptance tests unpack Debian packages, and create mount and network namespaces as root.
      image: node:20-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        if: matrix.stage == 'go-python' || matrix.stage == 'acceptance'
        with:
          go-version: stable
          cache-dependency-path: test/conformance/go/go.sum
      - uses: mamba-org/setup-micromamba@v2
        if: matrix.stage == 'acceptance'
        with:
          init-shell: none
      - run: |
          git config --global --add safe.directory "$PWD"
          apt-get update -qq
          bash .ci/run ${{ matrix.stage }}

  package:
    name: package (${{ matrix.arch }})
    strategy:
      fail-fast: false
      matrix:
        include:
          - { arch: x64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
          check-latest: true
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq --no-install-recommends lintian rpm
      - run: npm run package
      - run: node --test dist/test/conformance/offline-package.test.js
      - run: |
          sudo dpkg --install .build/packages/*.deb
          sudo -u keelson /usr/bin/keelson version
      - uses: actions/upload-artifact@v4
        with:
          name: keelson-linux-${{ matrix.arch }}
          path: .build/packages
          include-hidden-files: true

  downloads:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: npm run downloads
