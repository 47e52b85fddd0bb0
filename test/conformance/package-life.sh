#!/bin/bash
# package-life.sh DEB FOLDER, in a mount namespace of its own: upgrades from the layout of 0.4.0 to the package, installs it
# again and purges it, in an overlay of this machine. It prints what systemctl is asked to stop or start, and the data.
set -euo pipefail
mkdir "$2"
mount -t tmpfs none "$2"
cd "$2"
mkdir upper work root
mount -t overlay -o lowerdir=/,upperdir=upper,workdir=work none root
cd root
cp "$1" new.deb
mkdir -p old/{DEBIAN,usr/share/doc,usr/lib/keelson/docs} run/systemd/system var/lib/keelson
ln -s ../../lib/keelson/docs old/usr/share/doc/keelson
printf '%s\n' 'Package: keelson' 'Version: 0.4.0' 'Architecture: all' 'Maintainer: a' 'Description: a' >old/DEBIAN/control
dpkg-deb --build old old.deb >/dev/null
rm -f dev/null etc/dpkg/dpkg.cfg.d/*
printf '#!/bin/sh\necho "$*" >>/calls\n' >usr/local/sbin/systemctl
chmod +x usr/local/sbin/systemctl
touch var/lib/keelson/data
inside() { PATH=/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin chroot . "$@" >/dev/null; }

for file in old new new; do inside dpkg --no-triggers --install $file.deb; done
test ! -L usr/share/doc/keelson
test -f usr/share/doc/keelson/start/install.md
echo upgraded >>calls
mkdir usr/lib/keelson/dist/bundle/caches
inside dpkg --no-triggers --purge keelson
test ! -e usr/lib/keelson
inside id keelson
grep -E 'upgraded|stop|start' calls
ls var/lib/keelson
