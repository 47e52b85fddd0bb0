#!/bin/sh
# Stops the services, except for an upgrade. dpkg passes "remove", and rpm the number of versions that remain.
set -e
case $1 in remove | 0) ;; *) exit 0 ;; esac
for unit in keelson-server keelson-balance; do
  [ ! -d /run/systemd/system ] || systemctl stop $unit || true
  rm -f /etc/systemd/system/multi-user.target.wants/$unit.service
done
rm -rf /usr/lib/keelson/dist/bundle/caches
