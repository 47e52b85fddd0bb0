import { DEFAULT_RELEASE, RELEASES } from '../apiserver/scheme/releases.ts';
import { ALLOW_DATA_LOSS, PLAN_FLAGS } from './recovery-flags.ts';

/** The settings of a new cluster, unless a flag overrides them. */
export const SETUP_DEFAULTS = {
  'cluster-cidr': '10.244.0.0/16',
  addons: 'coredns,kube-proxy,flannel,kube-router',
  'secrets-encryption': 'true',
  'local-snapshot-interval': '12h',
  // A dead node's Pods leave their Services after this time. The balancer moves a kubelet in a third of it.
  'node-monitor-grace-period': '30s',
} as const;

/** Replaces `cluster-cidr` if the first master has an IPv6 address. */
export const IPV6_POD_RANGE = 'fd00:10:244::/56';

const DRY_RUN = { type: 'switch', help: 'check the machine, print the steps, and change nothing' } as const;

export const SETUP_UNDO_FLAGS = {
  'allow-data-loss': {
    type: 'switch',
    help: 'also remove Pods that have emptyDir or ephemeral volumes, run a Job, or have no controller',
  },
  'allow-lockout': { type: 'switch', help: 'also stop a master without which the cluster has no API' },
  'dry-run': DRY_RUN,
} as const;

export const SETUP_JOIN_COMMANDS_FLAGS = {
  ttl: { type: 'period', help: "how long the tokens work; a master's at most 24h", default: '24h' },
} as const;

const versionFlag = (program: string) =>
  ({ type: 'text', value: 'VERSION', help: `the version of ${program} to install and keep, or default` }) as const;

/** The flags of both a setup and an update. */
export const SETUP_MACHINE_FLAGS = {
  'advertise-address': {
    type: 'text',
    value: 'IP',
    help: 'the address at which the others reach it (default: that of the route to --join, or of the default route)',
  },
  install: { type: 'switch', help: 'install containerd, runc, the kubelet and kubeadm if they are missing or too old' },
  mirror: { type: 'text', value: 'URL', help: 'makes --install fetch https://HOST/PATH from URL/HOST/PATH' },
  'containerd-version': versionFlag('containerd'),
  'runc-version': versionFlag('runc'),
  'kubelet-version': versionFlag('the kubelet, kubeadm and kubectl'),
  'reserved-memory': {
    type: 'text',
    value: 'SIZE',
    help: "the memory that Pods may not use, such as 2Gi (default: depends on the machine's role and size)",
  },
  'ignore-preflight-errors': {
    type: 'list',
    value: 'NAMES',
    help: 'checks of this command or of kubeadm whose errors are only warnings, such as Ranges',
  },
  'dry-run': DRY_RUN,
} as const;

export const SETUP_WORKER_FLAGS = {
  join: { type: 'list', value: 'ADDRESSES', help: 'masters of the cluster to join' },
  'token-file': { type: 'text', value: 'FILE', help: 'a file with the token for --join; - is standard input' },
  name: { type: 'text', value: 'NAME', help: 'the name of this machine in the cluster (default: its host name)' },
  'cloud-provider': {
    type: 'text',
    value: 'NAME',
    choices: ['external'],
    help: 'let a cloud-controller-manager initialize the node',
  },
  'node-labels': { type: 'list', value: 'KEY=VALUE', help: 'labels with which the node registers' },
  'node-taints': { type: 'list', value: 'KEY=VALUE:EFFECT', help: 'taints with which the node registers' },
  'kubelet-arg': { type: 'list', separator: '\n', value: 'NAME=VALUE', help: 'a flag of the kubelet; repeatable' },
  ...SETUP_MACHINE_FLAGS,
} as const;

export const SETUP_UPDATE_FLAGS = {
  package: { type: 'text', value: 'FILE', help: "Keelson's new Debian package, RPM or tarball" },
  drain: { type: 'switch', help: 'drain the node before its kubelet or runtime changes', default: 'true' },
  'allow-data-loss': {
    type: 'switch',
    help: 'let the drain evict Pods that have emptyDir or ephemeral volumes, or run a Job',
  },
  'wait-for-masters': { type: 'switch', help: 'on a master, wait while another one is down', default: 'true' },
  timeout: { type: 'duration', help: 'how long to wait for the other masters, and for the drain', default: '10m' },
  masters: { type: 'list', value: 'ADDRESSES', help: 'the addresses of all masters, after they have changed' },
  'token-file': {
    type: 'text',
    value: 'FILE',
    help: "a worker's token, if the cluster rejects this node's credentials; - is standard input",
  },
  ...SETUP_MACHINE_FLAGS,
  'advertise-address': { type: 'text', value: 'IP', help: "this machine's address, after it has changed" },
  install: { type: 'switch', help: 'update containerd, runc and the kubelet (default: as in the setup)' },
} as const;

/** The flags that are settings of `keelson server` with the same name. */
export const SETUP_SETTING_FLAGS = {
  'emulated-version': {
    type: 'text',
    value: 'RELEASE',
    choices: RELEASES,
    help: `the Kubernetes release of a new cluster (default: the installed kubelet's, or ${DEFAULT_RELEASE})`,
  },
  'cluster-cidr': {
    type: 'list',
    value: 'CIDRS',
    help: 'the Pod network of a new cluster',
    default: SETUP_DEFAULTS['cluster-cidr'],
  },
  addons: { type: 'list', value: 'NAMES', help: 'the add-ons of a new cluster', default: SETUP_DEFAULTS.addons },
  'backup-url': {
    type: 'text',
    value: 'URL',
    help: 'turns on the encrypted backup of a new cluster: s3://BUCKET/PREFIX, or file:///DIR on a shared mount',
  },
} as const;

const SETUP_RESTORE_FLAGS = {
  restore: {
    type: 'text',
    value: 'POINT',
    help: 'restore the cluster in --backup-url as of: latest, a time or a revision',
  },
  'restore-timeline': { type: 'text', value: 'N', help: 'the timeline that --restore uses, if several have the point' },
  'backup-key-file': { type: 'text', value: 'FILE', help: "your copy of the backup's key, for --restore" },
  'restore-snapshot': { type: 'text', value: 'FILE', help: 'restore the cluster from this snapshot' },
  pki: { type: 'text', value: 'DIR', help: "your copy of a master's pki/, for --restore-snapshot" },
  'give-up-lost-keys': { type: 'switch', help: 'delete the restored objects whose key or KMS is lost' },
  ...PLAN_FLAGS,
  ...ALLOW_DATA_LOSS,
} as const;

export const SETUP_MASTER_FLAGS = {
  ...SETUP_WORKER_FLAGS,
  schedulable: { type: 'switch', help: 'run applications on this master too' },
  ...SETUP_SETTING_FLAGS,
  'backup-credentials-file': {
    type: 'text',
    value: 'FILE',
    help: 'a file with variables for S3, such as AWS_ACCESS_KEY_ID=KEY; - is standard input',
  },
  ...SETUP_RESTORE_FLAGS,
  set: { type: 'list', separator: '\n', value: 'NAME=VALUE', help: 'another setting of keelson server; repeatable' },
} as const;
