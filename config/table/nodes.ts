import { cluster, settingsSection } from '../setting.ts';
import { APISERVER_MODES } from './modes.ts';

const MASK = { type: 'integer', value: 'BITS', min: 1, max: 128 } as const;

const POD_NETWORK = settingsSection(
  { modes: APISERVER_MODES, group: 'Pod network' },
  {
    'cluster-cidr': cluster('network', {
      type: 'list',
      value: 'CIDRS',
      help: 'CIDR range for Pods; for dual stack, an IPv4 and an IPv6 range separated by a comma',
    }),
    'allocate-node-cidrs': cluster('network', {
      type: 'switch',
      help: 'give each node a part of --cluster-cidr, if that is set',
      default: 'true',
    }),
    'node-cidr-mask-size': cluster('network', {
      ...MASK,
      help: "prefix length of a node's range in a single-stack cluster",
      derived: 'that of its family',
    }),
    'node-cidr-mask-size-ipv4': cluster('network', {
      ...MASK,
      max: 32,
      help: "prefix length of a node's IPv4 range",
      default: '24',
    }),
    'node-cidr-mask-size-ipv6': cluster('network', {
      ...MASK,
      help: "prefix length of a node's IPv6 range",
      default: '64',
    }),
  },
);

const IMAGE = { type: 'text', value: 'IMAGE', derived: 'one from registry.k8s.io' } as const;
const FLANNEL_IMAGE = { ...IMAGE, derived: 'one from ghcr.io' } as const;

const ADDONS = settingsSection(
  { modes: ['master'], group: 'Pod network' },
  {
    addons: cluster('network', {
      type: 'list',
      help: 'add-ons to install: coredns, kube-proxy, flannel, kube-router (enforces NetworkPolicies), or none; those that Keelson has installed and that are not listed are removed',
      derived: 'coredns and kube-proxy in a cluster that is created with --cluster-cidr',
    }),
    'coredns-image': cluster('network', { ...IMAGE, help: 'image of the add-on coredns' }),
    'kube-proxy-image': cluster('network', { ...IMAGE, help: 'image of the add-on kube-proxy' }),
    'flannel-image': cluster('network', { ...FLANNEL_IMAGE, help: 'image of the add-on flannel' }),
    'flannel-cni-plugin-image': cluster('network', { ...FLANNEL_IMAGE, help: "image with flannel's CNI plugin" }),
    'kube-router-image': cluster('network', {
      ...IMAGE,
      derived: 'one from docker.io',
      help: 'image of the add-on kube-router',
    }),
  },
);

const FAILURES = settingsSection(
  { modes: APISERVER_MODES, group: 'Failed nodes and Pods' },
  {
    'node-monitor-grace-period': cluster('nodes', {
      type: 'duration',
      help: 'time without a heartbeat after which a node is unreachable',
      default: '50s',
    }),
    'node-startup-grace-period': cluster('nodes', {
      type: 'duration',
      help: 'time that a new node has to report its first status',
      default: '1m',
    }),
    'node-eviction-rate': cluster('nodes', {
      type: 'text',
      value: 'RATE',
      help: 'failed nodes per second and zone whose Pods are evicted; 0 stops eviction',
      default: '0.1',
    }),
    'secondary-node-eviction-rate': cluster('nodes', {
      type: 'text',
      value: 'RATE',
      help: 'replaces --node-eviction-rate in an unhealthy zone',
      default: '0.01',
    }),
    'unhealthy-zone-threshold': cluster('nodes', {
      type: 'text',
      value: 'SHARE',
      help: 'share of failed nodes, at least three, that makes a zone unhealthy',
      default: '0.55',
    }),
    'large-cluster-size-threshold': cluster('nodes', {
      type: 'integer',
      min: 0,
      help: 'eviction stops in an unhealthy zone of at most this many nodes',
      default: '50',
    }),
    'disable-force-detach-on-timeout': cluster('nodes', {
      type: 'switch',
      help: 'do not detach mounted volumes from a failed node six minutes after their Pods are gone',
    }),
    'terminated-pod-gc-threshold': cluster('nodes', {
      type: 'integer',
      help: 'maximum number of ended Pods; 0 or less keeps all',
      default: '12500',
    }),
  },
);

/** The settings for nodes. Except for the add-ons, they have kube-controller-manager's names. */
export const NODE_SETTINGS = { ...POD_NETWORK, ...ADDONS, ...FAILURES };
