#!/usr/bin/env bash
# Fills REPOSITORY with an imitation of Kubernetes' apt repository, with a new key. The packages have KUBELET's version,
# and the other programs come from ROOT.
# Usage: mirror.sh ROOT KUBELET REPOSITORY < kubelet.service
set -euo pipefail
root=$1 kubelet=$2 arch=$(dpkg --print-architecture)
version=$("$kubelet" --version | grep -oE '[0-9]+\.[0-9]+\.[0-9]+')-1.1
scratch=$(mktemp -d)
export GNUPGHOME=$scratch
trap 'gpgconf --kill gpg-agent; rm -rf "$scratch"' EXIT
mkdir -p "$3" && cd "$3"

install -D "$kubelet" "$scratch/kubelet/usr/bin/kubelet"
for name in kubeadm kubectl; do install -D "$root/usr/bin/$name" "$scratch/$name/usr/bin/$name"; done
mkdir -p "$scratch/kubelet/usr/lib/systemd/system" && cat > "$scratch/kubelet/usr/lib/systemd/system/kubelet.service"
install -D -t "$scratch/kubernetes-cni/opt/cni/bin" "$root"/opt/cni/bin/{bridge,host-local,loopback}
for name in kubelet kubeadm kubectl kubernetes-cni; do
  mkdir "$scratch/$name/DEBIAN"
  printf '%s\n' "Package: $name" "Version: $version" "Architecture: $arch" 'Maintainer: test' 'Description: test' |
    tee "$scratch/$name/DEBIAN/control"
  dpkg-deb -Znone --build "$scratch/$name" "$name.deb" >&2
  printf '%s\n' "Filename: $name.deb" "Size: $(stat -c %s "$name.deb")" "SHA256: $(sha256sum < "$name.deb" | cut -c-64)" ''
done > Packages
gpg --batch --passphrase '' --quick-generate-key mirror ed25519
gpg --armor --export > Release.key
printf '%s\n' "Date: $(date -Ru)" SHA256: " $(sha256sum < Packages | cut -c-64) $(stat -c %s Packages) Packages" |
  gpg --clearsign > InRelease
