import { DEFAULT_CONFIG_FILE } from '../config/default-file.ts';

/** The files that setup may write, apart from the administrator's kubeconfig. */
export const FILES = {
  config: DEFAULT_CONFIG_FILE,
  /** Exists only until a master's first start is complete. */
  token: '/etc/keelson/setup-token',
  backupKey: '/etc/keelson/backup.key',
  credentials: '/etc/default/keelson-server',
  balancer: '/etc/default/keelson-balance',
  modules: '/etc/modules-load.d/keelson.conf',
  sysctl: '/etc/sysctl.d/99-zz-keelson.conf',
  containerd: '/etc/containerd/config.toml',
  containerdUnit: '/usr/local/lib/systemd/system/containerd.service',
  containerdDropIn: '/etc/systemd/system/containerd.service.d/10-keelson.conf',
  proxy: '/etc/containerd/proxy.env',
  runcMark: '/usr/local/share/keelson-setup/runc',
  systemMemory: '/etc/systemd/system/system.slice.d/10-keelson.conf',
  masterMemory: '/etc/systemd/system/keelson-server.service.d/10-keelson.conf',
  masterSwap: '/etc/systemd/system/keelson-server.service.d/20-keelson-swap.conf',
  kubeletSwap: '/etc/systemd/system/kubelet.service.d/20-keelson-swap.conf',
  containerdSwap: '/etc/systemd/system/containerd.service.d/20-keelson-swap.conf',
  /** Exists only while containerd's programs may be incomplete. */
  unpacking: '/var/cache/keelson-setup/unpacking',
  kubeletDefaults: '/etc/kubernetes/kubelet.conf.d/00-keelson-defaults.conf',
  kubelet: '/etc/kubernetes/kubelet.conf.d/10-keelson.conf',
  aptSource: '/etc/apt/sources.list.d/kubernetes.list',
  dnfSource: '/etc/yum.repos.d/kubernetes.repo',
} as const;

/** The files of kubeadm, the kubelet and containerd. */
export const NODE = {
  kubeconfig: '/etc/kubernetes/kubelet.conf',
  bootstrapKubeconfig: '/etc/kubernetes/bootstrap-kubelet.conf',
  ca: '/etc/kubernetes/pki/ca.crt',
  certificate: '/var/lib/kubelet/pki/kubelet-client-current.pem',
  servingCertificate: '/var/lib/kubelet/pki/kubelet-server-current.pem',
  kubeletConfig: '/var/lib/kubelet/config.yaml',
  kubeletFlags: '/var/lib/kubelet/kubeadm-flags.env',
  kubeletDropIns: '/etc/kubernetes/kubelet.conf.d',
  shutdownDelay: '/etc/systemd/logind.conf.d/99-kubelet.conf',
  containerdDropIns: '/etc/containerd/conf.d',
  registries: '/etc/containerd/certs.d',
  manifests: '/etc/kubernetes/manifests',
  cniConfig: '/etc/cni/net.d',
  cniPrograms: '/opt/cni/bin',
  criSocket: 'unix:///run/containerd/containerd.sock',
} as const;

export const RECORD_FILE = '/etc/keelson/setup.json';
/** Holds the lock and short-lived secrets. */
export const RUN_DIRECTORY = '/run/keelson-setup';
export const DOWNLOADS = '/var/cache/keelson-setup';
export const DATA_DIRECTORY = '/var/lib/keelson';
export const LEARNED_SERVERS = '/var/lib/keelson-balance/servers.json';
export const SERVICE_USER = 'keelson';
export const BALANCER_PORT = 7443;
export const BALANCER = `127.0.0.1:${BALANCER_PORT}`;
export const KUBELET_PORT = 10_250;
