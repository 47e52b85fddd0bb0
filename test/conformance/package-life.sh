#!/bin/bash
# package-life.sh DEB FOLDER, in a mount namespace of its own: tries the package over one that is too old, installs it
# twice and purges it, in an overlay of this machine. It prints the refusal, what systemctl is asked to stop or start, and
# the data.
set -euo pipefail
mkdir "$2"
mount -t tmpfs none "$2"
cd "$2"
mkdir upper work root
mount -t overlay -o lowerdir=/,upperdir=upper,workdir=work none root
cd root
cp "$1" new.deb
mkdir -p old/{DEBIAN,usr/lib/keelson} run/systemd/system var/lib/keelson
printf '{\n  "version": "0.6.0",\n  "name": "keelson"\n}\n' >old/usr/lib/keelson/package.json
printf '%s\n' 'Package: keelson' 'Version: 0.6.0' 'Architecture: all' 'Maintainer: a' 'Description: a' >old/DEBIAN/control
dpkg-deb --build old old.deb >/dev/null
rm -f dev/null etc/dpkg/dpkg.cfg.d/*
printf '#!/bin/sh\necho "$*" >>/calls\n' >usr/local/sbin/systemctl
chmod +x usr/local/sbin/systemctl
touch var/lib/keelson/data
inside() { PATH=/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin chroot . "$@" >/dev/null; }

inside dpkg --no-triggers --install old.deb
{ inside dpkg --no-triggers --install new.deb 2>&1 || true; } | grep '^Keelson'
cmp {old/,}usr/lib/keelson/package.json
inside dpkg --no-triggers --remove keelson
for _ in 1 2; do inside dpkg --no-triggers --install new.deb; done
test -f usr/share/doc/keelson/start/install.md
echo upgraded >>calls
mkdir usr/lib/keelson/dist/bundle/caches
inside dpkg --no-triggers --purge keelson
test ! -e usr/lib/keelson
inside id keelson
grep -E 'upgraded|stop|start' calls
ls var/lib/keelson
