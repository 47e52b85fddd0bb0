#!/usr/bin/env bash
# Checks the format and lint of all Go and Python code. It also fills Go's build cache for the acceptance tests.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

ruff_version=0.17.8
environment=".cache/ruff-$ruff_version"
if [ ! -x "$environment/bin/ruff" ]; then
  python3 -m venv --clear "$environment"
  "$environment/bin/python" -m pip install --quiet --disable-pip-version-check "ruff==$ruff_version"
fi
"$environment/bin/ruff" check
"$environment/bin/ruff" format --diff

module=test/conformance/go
unformatted=$("$(bash "$module/go.sh" env GOROOT)/bin/gofmt" -l "$module")
[ -z "$unformatted" ] || { echo "run gofmt -w on: $unformatted" >&2; exit 1; }
bash "$module/go.sh" build ./...
bash "$module/go.sh" vet ./...
