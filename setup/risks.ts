/** The checks for a machine that would work, but is not safe. The name of each check is its risk. */

import { contains, parseCidr, parseIp } from '../apiserver/api/meta/ip.ts';
import type { Risk } from '../server/nodes/risks.ts';
import { finalVersionOf, findMissingPackages, hasEscapes } from './missing-packages.ts';
import type { Finding, SetupState } from './model.ts';
import { when } from './steps.ts';

const PRIVATE_RANGES = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10', 'fc00::/7'];

/** Returns the risks as errors. On a machine that has joined they are warnings, so that they block no update. */
export const checkRisks = (state: SetupState): readonly Finding[] =>
  findRisks(state).map((risk) => ({ ...risk, level: state.facts.isNode ? 'warning' : 'error' }));

/** Returns the risks that --ignore-preflight-errors does not name, for which `keelson status` fails. */
export function findUnacceptedRisks(state: SetupState): readonly Risk[] {
  const { ignored } = state.request;
  const names = findRisks(state).map(({ name }) => name);
  return names.filter((name) => !ignored.includes('all') && !ignored.includes(name.toLowerCase()));
}

function findRisks(state: SetupState): readonly { readonly name: Risk; readonly text: string }[] {
  const { facts, cluster } = state;
  const runc = finalVersionOf('runc', state, findMissingPackages(state));
  const install = facts.isNode ? 'run sudo keelson setup update --install' : 'add --install';
  return [
    ...when(hasEscapes(runc), {
      name: 'ContainerEscape',
      text: `containers can escape from runc ${runc.join('.')} (CVE-2025-31133); upgrade it, or ${install}`,
    } as const),
    ...when(isPublic(cluster.address) && mayUseFlannel(state), {
      name: 'UnencryptedPodTraffic',
      text: `${cluster.address} is public, and Flannel neither encrypts nor authenticates the Pods' traffic; --advertise-address chooses a private address`,
    } as const),
  ];
}

function isPublic(address: string): boolean {
  const ip = parseIp(address);
  return ip !== undefined && !PRIVATE_RANGES.map(parseCidr).some((range) => range !== undefined && contains(range, ip));
}

/** A node has Flannel's interface. Before the join, only the first master knows the cluster's add-ons. */
const mayUseFlannel = ({ facts, request }: SetupState): boolean =>
  facts.isNode
    ? facts.podInterfaces.some((name) => name.startsWith('flannel'))
    : request.clusterSettings['addons']?.includes('flannel') !== false;
