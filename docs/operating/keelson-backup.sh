#!/bin/sh
# Saves the store, checks the file, and keeps the newest 14.
set -eu
PATH=$PATH:/usr/local/bin # cron looks in /usr/bin and /bin only
keelson=${KEELSON:-keelson}
directory=${BACKUP_DIR:-/var/backups/keelson}
mkdir -p "$directory"
file=$directory/$(date -u +%Y%m%dT%H%M%SZ).db
$keelson snapshot save "$file" ${BACKUP_ENDPOINT:+--endpoints "$BACKUP_ENDPOINT"}
$keelson snapshot status "$file"
printf '%s\n' "$directory"/*.db | sort -r | tail -n +15 | while read -r old; do rm -rf -- "$old" "$old.pki"; done
