#!/usr/bin/env bash
# Runs a Kubernetes node with real containers in namespaces of this machine, until it is interrupted. The node's root
# is an unprivileged user outside, and its files are in memory. See docs/reference/without-setup.md.
# Usage, as root: trial-node.sh NAME BRIDGE ADDRESS/PREFIX [POD_CIDR]
set -euo pipefail
usage='usage: trial-node.sh NAME BRIDGE ADDRESS/PREFIX [POD_CIDR]'
export name=${1:?$usage} bridge=${2:?$usage} address=${3:?$usage} pods=${4:-10.244.0.0/24}
export CNI_PATH=${CNI_PATH:-/usr/lib/cni}
for program in containerd ctr runc busybox iptables-legacy kubelet kube-proxy ip; do
  command -v "$program" >/dev/null || { echo "trial-node.sh: $program is not in PATH" >&2; exit 2; }
done
cd /
export HOME=/run

mount_files() {
  mount -t tmpfs -o mode=755 none /run
  # Only root can read some files of /etc; the node does not need them.
  cp -rP /etc /run/etc 2>/dev/null || true
  rm -rf /run/etc/{kubernetes,containerd,cni,resolv.conf}
  mount --bind /run/etc /etc
  mount -t tmpfs -o mode=755 none /var/lib
  mount -t tmpfs -o mode=755 none /var/log
  mount --make-rshared /
  mkdir -p /etc/{kubernetes/manifests,kubernetes/kubelet.d,containerd,cni/net.d} /run/bin
  touch /etc/resolv.conf
  hostname "$name"
  # Legacy iptables needs no nftables modules.
  for suffix in '' -save -restore; do ln -s "$(command -v "iptables-legacy$suffix")" "/run/bin/iptables$suffix"; done
  export PATH=/run/bin:$PATH
}

configure_network() {
  ip link set lo up
  ip address add "$address" dev eth0
  ip link set eth0 up
  ip route add default dev eth0
  echo "${address%/*} $name" >> /etc/hosts
  echo 1 > /proc/sys/net/ipv4/ip_forward
  cat > /etc/cni/net.d/pods.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{
  "type": "bridge", "bridge": "cni0", "isDefaultGateway": true, "ipMasq": true, "hairpinMode": true,
  "ipam": {"type": "host-local", "subnet": "$pods"}}]}
END
}

# Older kernels deny the node overlay mounts. The native snapshotter then copies an image for each container.
choose_snapshotter() {
  local at=/run/overlay
  mkdir -p $at/{lower/old,upper,work,merged}
  snapshotter=native
  if mount -t overlay -o "userxattr,lowerdir=$at/lower,upperdir=$at/upper,workdir=$at/work" none $at/merged 2> /dev/null; then
    # Without extended attributes in tmpfs, the mount works but cannot replace a directory.
    if rmdir $at/merged/old && mkdir $at/merged/old; then snapshotter=overlayfs; fi 2> /dev/null
    umount $at/merged
  fi
  echo $snapshotter > /run/snapshotter
}

# The node may not create cgroups.
start_containerd() {
  cat > /etc/containerd/config.toml <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/busybox:1"
  disable_cgroup = true
  disable_apparmor = true
  restrict_oom_score_adj = true
  containerd.snapshotter = "$snapshotter"
  cni.bin_dir = "$CNI_PATH"
END
  containerd &> /var/log/containerd.log &
  until [ -S /run/containerd/containerd.sock ] && ctr version &> /dev/null; do kill -0 $!; sleep 0.1; done
}

# Imports a root file system with busybox as the image localhost/busybox:1, which also serves as the pause image.
import_image() (
  mkdir -p /run/image/root/{bin,tmp} && cd /run/image
  cp "$(command -v busybox)" root/bin/busybox
  for applet in $(busybox --list); do [ "$applet" = busybox ] || ln -s busybox "root/bin/$applet"; done
  tar -cf layer.tar -C root .
  cat > config.json <<END
{"os": "linux", "architecture": "$(dpkg --print-architecture)",
 "config": {"Env": ["PATH=/bin"], "Cmd": ["sleep", "2147483647"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum < layer.tar | cut -d' ' -f1)"]}}
END
  echo '[{"Config": "config.json", "RepoTags": ["localhost/busybox:1"], "Layers": ["layer.tar"]}]' > manifest.json
  tar -c manifest.json config.json layer.tar | ctr --namespace k8s.io image import --snapshotter "$snapshotter" - > /dev/null
)

# Runs a program once its file exists, and again when it exits, as a unit file would.
supervise() {
  local file=$1
  shift
  while sleep 0.2; do
    [ -s "$file" ] || continue
    "$@" &>> "/var/log/$1.log" &
    echo $! > "/run/$1.pid"
    wait $! || sleep 1
  done
}

boot() {
  set -euo pipefail
  mount_files
  configure_network
  choose_snapshotter
  start_containerd
  import_image
  # The kubelet may neither set sysctls of the machine nor create cgroups, so it enforces no limits.
  cat > /etc/kubernetes/kubelet.d/trial.conf <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
featureGates: {KubeletInUserNamespace: true}
cgroupDriver: cgroupfs
cgroupsPerQOS: false
enforceNodeAllocatable: []
failCgroupV1: false
failSwapOn: false
localStorageCapacityIsolation: false
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: "0%"}
resolvConf: /etc/resolv.conf
volumePluginDir: /var/lib/kubelet/volume-plugins
END
  supervise /var/lib/kubelet/kubeadm-flags.env kubelet --node-ip="${address%/*}" \
    --config=/var/lib/kubelet/config.yaml --config-dir=/etc/kubernetes/kubelet.d \
    --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf &
  # The zeros keep kube-proxy from setting limits that belong to the whole machine.
  supervise /etc/kubernetes/kube-proxy.conf kube-proxy --kubeconfig=/etc/kubernetes/kube-proxy.conf \
    --cluster-cidr="$pods" --conntrack-max-per-core=0 --conntrack-tcp-timeout-established=0 \
    --conntrack-tcp-timeout-close-wait=0 &
  echo "The node $name is ready. Enter it with: nsenter --all --target $init"
  wait
}

# The kernel kills all processes of the node when its first one exits, and that one exits with this script.
setpriv --pdeathsig KILL unshare --user --net --mount --uts --ipc --pid --mount-proc --kill-child \
  bash -c 'sleep infinity & wait' &
holder=$!
trap 'kill -KILL $holder' EXIT
until init=$(grep -ls "^PPid:.$holder\$" /proc/[0-9]*/status | cut -d/ -f3; true) && [ -n "$init" ] &&
  [ "$(cat "/proc/$init/comm")" = bash ]; do kill -0 $holder; sleep 0.1; done
export init
for map in uid_map gid_map; do echo '0 1000000000 65536' > "/proc/$init/$map"; done
ip link add "node$init" master "$bridge" up type veth peer name eth0 netns "$init"
nsenter --all --target "$init" bash -c "$(declare -f); boot" &
wait $!
