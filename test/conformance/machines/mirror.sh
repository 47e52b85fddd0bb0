#!/usr/bin/env bash
# Fills FOLDER with an imitation of containerd's releases and of Kubernetes' apt repository, from the programs in ROOT.
# Usage: mirror.sh ROOT FOLDER CONTAINERD_VERSION RELEASE < kubelet.service
set -euo pipefail
root=$1 arch=$(dpkg --print-architecture)
github=$2/github.com/containerd/containerd/releases/download/v$3 repository=$2/pkgs.k8s.io/core:/stable:/v$4/deb
scratch=$(mktemp -d)
export GNUPGHOME=$scratch
trap 'gpgconf --kill gpg-agent; rm -rf "$scratch"' EXIT
mkdir -p "$github" "$repository"

cd "$github"
name=containerd-$3-linux-$arch.tar.gz
tar -C "$root/usr" -c bin/{containerd,containerd-shim-runc-v2,ctr} | gzip -1 > "$name"
sha256sum "$name" > "$name.sha256sum"

cd "$repository"
for name in kubelet kubeadm kubectl; do install -D "$root/usr/bin/$name" "$scratch/$name/usr/bin/$name"; done
mkdir -p "$scratch/kubelet/usr/lib/systemd/system" && cat > "$scratch/kubelet/usr/lib/systemd/system/kubelet.service"
install -D -t "$scratch/kubernetes-cni/opt/cni/bin" "$root"/opt/cni/bin/{bridge,host-local,loopback}
for name in kubelet kubeadm kubectl kubernetes-cni; do
  mkdir "$scratch/$name/DEBIAN"
  printf '%s\n' "Package: $name" "Version: $4.0" "Architecture: $arch" 'Maintainer: test' 'Description: test' |
    tee "$scratch/$name/DEBIAN/control"
  dpkg-deb -Znone --build "$scratch/$name" "$name.deb" >&2
  printf '%s\n' "Filename: $name.deb" "Size: $(stat -c %s "$name.deb")" "SHA256: $(sha256sum < "$name.deb" | cut -c-64)" ''
done > Packages
gpg --batch --passphrase '' --quick-generate-key mirror ed25519
gpg --armor --export > Release.key
printf '%s\n' "Date: $(date -Ru)" SHA256: " $(sha256sum < Packages | cut -c-64) $(stat -c %s Packages) Packages" |
  gpg --clearsign > InRelease
