#!/usr/bin/env bash
# Boots one machine in a user namespace, and exits when it stops; 133 asks for a reboot. Its changes are in FOLDER.
# Usage, as root in new mount, cgroup and PID namespaces: boot.sh ROOT FOLDER SHARED [LAYER]
set -euo pipefail
root=$1 folder=$2 shared=$3 lower=${4:+$4:}$1
mount -t tmpfs none /run
mount -t tmpfs none /sys/fs/cgroup
mount -t cgroup2 none /sys/fs/cgroup
mkdir /run/{root,proc,sys}
# A power cut only kills the processes, so no write must reach the disk. A volatile overlay needs an empty workdir.
rm -rf "$folder/work/work"
# With metacopy, dpkg's links to the files that it replaces copy no data.
mount -t overlay none -o "volatile,metacopy=on,lowerdir=$lower,upperdir=$folder/upper,workdir=$folder/work" /run/root
# A Pod may mount proc and sysfs only if the machine has one of each without other mounts on top.
mount -t proc none /run/proc
mount -t sysfs none /run/sys
libraries=$(echo "$root"/usr/lib/*-linux-gnu)
export SYSTEMD_SECCOMP=0 SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 SYSTEMD_NSPAWN_API_VFS_WRITABLE=network
# containerd's overlays cannot be on top of another one.
exec "$libraries"/ld-linux-*.so.? --library-path "$libraries:$libraries/systemd" "$root/usr/bin/systemd-nspawn" \
  --boot --directory=/run/root --machine="${folder##*/}" --keep-unit --register=no --console=read-only \
  --private-users=1000000000:65536 --private-users-ownership=off --private-network --capability=all \
  --resolv-conf=off --timezone=off --link-journal=no --bind="$folder/containerd:/var/lib/containerd" \
  --bind-ro="$shared:/srv" --bind=/run/proc:/run/whole/proc --bind=/run/sys:/run/whole/sys
