#!/usr/bin/env bash
# Checks the format and lint of all Go and Python code, and the types of the pytest plugin. It also fills Go's build
# cache for the acceptance tests.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

tools=(ruff==0.17.8 mypy==2.4.1 pytest==9.2.0)
environment=.cache/python-tools
if [ "$(cat "$environment/.done" 2>/dev/null)" != "${tools[*]}" ]; then
  python3 -m venv --clear "$environment"
  "$environment/bin/python" -m pip install --quiet --disable-pip-version-check --no-compile "${tools[@]}"
  echo "${tools[*]}" > "$environment/.done"
fi
"$environment/bin/ruff" check
"$environment/bin/ruff" format --diff
"$environment/bin/mypy" --strict --python-version 3.10 --cache-dir .cache/mypy clients/python/pytest_keelson

module=test/conformance/go
unformatted=$("$(bash "$module/go.sh" env GOROOT)/bin/gofmt" -l "$module" clients/go fault-search/suite/hook)
[ -z "$unformatted" ] || { echo "run gofmt -w on: $unformatted" >&2; exit 1; }
# This module replaces keelson.test/keelson with clients/go, so both use the same compiled libraries.
bash "$module/go.sh" vet ./... keelson.test/keelson
# The hook belongs to no module. Named by its files, it gets the libraries of this one.
bash "$module/go.sh" vet "$PWD"/fault-search/suite/hook/*.go
