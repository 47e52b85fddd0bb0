#!/usr/bin/env bash
# Builds the root file system of the test machines in CLIENTS/machines: Debian 12 with systemd, containerd 2, the kubelet,
# and one layer for all images. clients.sh calls it; a second run does nothing. It installs debootstrap if necessary.
# Usage, as root: root.sh CLIENTS MIRROR
set -euo pipefail
cache=$1 mirror=$2
packages=systemd,systemd-sysv,systemd-container,dbus,sudo,adduser,iproute2,iptables,conntrack,runc,containerd
packages+=,containernetworking-plugins,libatomic1,busybox-static,curl,ca-certificates,procps,jq
target=$cache/machines root=$cache/machines/root layer=$cache/machines/layer
stamp="1 $packages $(cat "$cache"/{conda,containerd,runc}/.done)"
[ "$(cat "$target/.done" 2>/dev/null)" != "$stamp" ] || exit 0

echo 'clients: building the root of the test machines' >&2
umask 022
command -v debootstrap >/dev/null || { apt-get update -qq && apt-get install -y -qq --no-install-recommends debootstrap; } >&2
rm -rf "$target" && mkdir -p "$root/etc/dpkg/dpkg.cfg.d"
echo force-unsafe-io > "$root/etc/dpkg/dpkg.cfg.d/unsafe-io"
micromamba create --yes --quiet --prefix "$target/coredns" --override-channels --channel conda-forge coredns=1.8.4 >&2
# The namespace takes debootstrap's mounts along, even if it is killed.
unshare --mount debootstrap --variant=minbase --include="$packages" bookworm "$root" "$mirror" > "$target/log" 2>&1 ||
  { tail "$target/log" >&2; exit 1; }

# A machine has no package sources, resolver or identity of this one.
rm -rf "$root"/var/cache/apt/archives/*.deb "$root"/var/lib/apt/lists/*_* "$root"/var/lib/dbus/machine-id "${root:?}"/dev/*
truncate --size 0 "$root"/etc/{apt/sources.list,resolv.conf,machine-id}
for unit in apt-daily.timer apt-daily-upgrade.timer console-getty.service; do ln -s /dev/null "$root/etc/systemd/system/$unit"; done
chroot "$root" useradd --create-home --shell /bin/bash admin

# The programs are where upstream's packages put them, and containerd is neither configured nor enabled.
cp "$cache"/conda/bin/{kubelet,kubeadm,kubectl} "$root/usr/bin/"
cp "$cache"/containerd/usr/bin/{containerd,containerd-shim-runc-v2,ctr} "$root/usr/bin/"
cp "$cache/runc/bin/runc" "$root/usr/sbin/"
cp "$cache/runc/lib/libseccomp.so.2" "$root"/usr/lib/*-linux-gnu/
mkdir -p "$root/opt/cni" && cp -al "$root/usr/lib/cni" "$root/opt/cni/bin"
rm "$root"/etc/{containerd/config.toml,systemd/system/multi-user.target.wants/containerd.service}

mkdir -p "$layer"/{bin,tmp,opt}
cp "$root/bin/busybox" "$layer/bin/"
chroot "$layer" /bin/busybox --install -s /bin
cp "$cache/conda/bin/kube-proxy" "$target/coredns/bin/coredns" "$layer/opt/"
# shellcheck disable=SC2016 # The inner shell expands it.
chroot "$root" sh -c 'set -- /usr/sbin/xtables-nft-multi /usr/sbin/conntrack /usr/lib/*/xtables/*.so
  { printf "%s\n" "$@"; ldd "$@" | grep -o "/[^ ]* (" | cut -d" " -f1; } | sort -u | cut -c2- | tar -C / -chf - -T -' | tar -C "$layer" -x
for name in ip{,6}tables{,-save,-restore}; do ln -s xtables-nft-multi "$layer/usr/sbin/$name"; done
tar -C "$layer" -cf "$target/layer.tar" .
rm -rf "$layer" "$target/coredns"

# A machine's root is the unprivileged user 1000000000 outside. chown clears the setuid bits, which sudo needs.
find "$root" -type f -perm /6000 -printf '%m %p\n' > "$target/modes"
for owner in $(find "$root" -printf '%U:%G\n' | sort -u); do
  chown -hR --from="$owner" "$((1000000000 + ${owner%:*})):$((1000000000 + ${owner#*:}))" "$root"
done
while read -r mode path; do chmod "$mode" "$path"; done < "$target/modes"
echo "$stamp" > "$target/.done"
