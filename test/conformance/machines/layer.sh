#!/usr/bin/env bash
# Installs a Debian package on an overlay of the machines' root, and leaves the changes in FOLDER/layer.
# Usage, as root in a new mount namespace: layer.sh ROOT PACKAGE FOLDER
set -euo pipefail
root=$1 package=$2 folder=$3
umask 022
cd "$folder"
mkdir layer work merged
mount -t overlay none -o "volatile,lowerdir=$root,upperdir=$folder/layer,workdir=$folder/work" merged
mount --rbind /dev merged/dev
mount --bind "${package%/*}" merged/srv
env -i PATH=/usr/sbin:/usr/bin chroot merged dpkg --install "/srv/${package##*/}"
umount --lazy merged
# The new files belong to the real root, and must belong to a machine's.
chown -hR --from=0 "$(stat -c %u "$root")" layer
chown -hR --from=:0 ":$(stat -c %g "$root")" layer
