/** The contents of the files that setup writes. */

import { IPV6_POD_RANGE, SETUP_DEFAULTS } from '../config/setup-flags.ts';
import type { ClusterView, FileSpec, Request, SetupState, Texts } from './model.ts';
import { BALANCER, DATA_DIRECTORY, FILES, LEARNED_SERVERS, SERVICE_USER } from './places.ts';
import { when } from './steps.ts';

const HEADER = '# Written by keelson setup, which leaves this file alone once you have edited it.';

/** Returns a file that everyone may read. */
export const publicFile = (path: string, lines: readonly string[]): FileSpec => ({
  path,
  text: `${[HEADER, ...lines].join('\n')}\n`,
  mode: 0o644,
});

/** Returns a file that only root and the master may read. */
export const secretFile = (path: string, line: string): FileSpec => ({
  path,
  text: `${line}\n`,
  mode: 0o640,
  owner: `root:${SERVICE_USER}`,
});

/** Returns the shared settings of a new cluster whose first master has `address`. */
export const bootstrapSettings = ({ clusterSettings }: Request, address: string): Texts => ({
  ...SETUP_DEFAULTS,
  ...(address.includes(':') && { 'cluster-cidr': IPV6_POD_RANGE }),
  ...('encryption-provider-config' in clusterSettings && { 'secrets-encryption': 'false' }),
  ...('backup-url' in clusterSettings && { 'backup-key-file': FILES.backupKey, 'backup-keep-all': '7d' }),
  ...clusterSettings,
});

/** Returns a master's configuration with further settings. */
export function masterConfig({ request, cluster }: SetupState, further: Texts): FileSpec {
  const settings = {
    'data-dir': DATA_DIRECTORY,
    name: request.name,
    'advertise-address': cluster.address,
    'apiserver-workers': 'auto',
    'shutdown-delay-duration': '2s',
    ...request.machineSettings,
    ...further,
  };
  const scalar = (text: string): string =>
    /^[a-z/][\w/.-]*$/.test(text) && text !== 'null' ? text : JSON.stringify(text);
  const lines = Object.entries(settings).map(([name, text]) => `${name}: ${scalar(text)}`);
  return publicFile(FILES.config, lines);
}

export const balancerConfig = ({ apiUrls }: ClusterView): FileSpec =>
  publicFile(FILES.balancer, [
    `DAEMON_ARGS="--listen ${BALANCER} --servers ${apiUrls.join()} --learn-file ${LEARNED_SERVERS}"`,
  ]);

export const MODULES = publicFile(FILES.modules, ['overlay', 'br_netfilter']);

/**
 * Returns the file with the kernel settings for Pod networking. IPv6 forwarding stops the autoconfiguration of
 * addresses, so only a cluster that needs it gets it.
 */
export function sysctlConfig({ ranges }: ClusterView): FileSpec {
  const ipv6 = when(ranges.join().includes(':'), 'net.ipv6.conf.all.forwarding', 'net.bridge.bridge-nf-call-ip6tables');
  const lines = ['net.ipv4.ip_forward', 'net.bridge.bridge-nf-call-iptables', ...ipv6].map((name) => `${name} = 1`);
  return publicFile(FILES.sysctl, lines);
}
