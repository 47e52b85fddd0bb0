#!/bin/sh
# Rejects an upgrade from a release that cannot run beside this one.
set -e
previous=0.7.0
installed=$(sed -n 's/^  "version": "\(.*\)",$/\1/p' /usr/lib/keelson/package.json 2>/dev/null) || exit 0
[ "$({ echo "${installed:-$previous}"; echo $previous; } | sort -V | head -n 1)" != $previous ] || exit 0
echo "Keelson $installed is installed; install $previous on all machines first." >&2
echo "Or stop all masters and remove the package, which keeps the data, and then install this one." >&2
exit 1
