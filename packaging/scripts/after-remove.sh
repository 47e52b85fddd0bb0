#!/bin/sh
# The data, the configuration and their user stay, even after a purge: they may be the last copy of a cluster.
set -e
[ ! -d /run/systemd/system ] || systemctl daemon-reload || true
