#!/usr/bin/env bash
# Runs `go` in this module, with the toolchain and the flags that all builds must share to reuse each other's results.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
command -v go >/dev/null || { echo 'go: the acceptance tests need Go 1.21 or later on the PATH' >&2; exit 1; }
export GOTOOLCHAIN=go1.27.3 GOWORK=off CGO_ENABLED=0 GOGC=400
# Compiling takes far longer than running these programs, so they get no inlining and no debug information.
export GOFLAGS="-buildvcs=false '-gcflags=all=-l -dwarf=false' -ldflags=-s"
exec go "$@"
