#!/bin/sh
# Starts and restarts nothing, because the masters of a cluster must restart in turn.
set -e
getent group keelson >/dev/null || groupadd --system keelson
getent passwd keelson >/dev/null ||
  useradd --system --gid keelson --home-dir /var/lib/keelson --shell /usr/sbin/nologin keelson
# Root's commands have cached the code of the previous version.
rm -rf /usr/lib/keelson/dist/bundle/caches
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload || true
for unit in keelson-server keelson-balance; do
  if systemctl --quiet is-active $unit; then
    echo "$unit still runs the previous version. Restart it now, on one machine at a time."
  fi
done
