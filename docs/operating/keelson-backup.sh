#!/bin/sh
# Saves the store, checks the file, and keeps the newest 14.
set -eu
PATH=$PATH:/usr/local/bin # cron looks in /usr/bin and /bin only
keelson=${KEELSON:-keelson}
directory=${BACKUP_DIR:-/var/backups/keelson}
endpoint=${BACKUP_ENDPOINT:-http://127.0.0.1:2379}
mkdir -p "$directory"
file=$directory/$(date -u +%Y%m%dT%H%M%SZ).db
$keelson snapshot save "$file" --endpoints "$endpoint"
$keelson snapshot status "$file"
printf '%s\n' "$directory"/*.db | sort -r | tail -n +15 | while read -r old; do rm -- "$old"; done
