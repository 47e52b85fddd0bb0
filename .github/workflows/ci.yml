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
        stage: [test, check, acceptance, newest-node]
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      # The acceptance tests unpack Debian packages, and create mount and network namespaces as root.
      image: node:20-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
        if: matrix.stage == 'acceptance'
        with:
          init-shell: none
      - run: |
          git config --global --add safe.directory "$PWD"
          apt-get update -qq
          bash .ci/run ${{ matrix.stage }}
