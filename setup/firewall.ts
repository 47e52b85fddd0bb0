import { formatCidr, parseCidr } from '../apiserver/api/meta/ip.ts';
import { warning } from './findings.ts';
import type { Finding, SetupState } from './model.ts';

/**
 * Returns the commands that open an active firewall for the cluster. Open ports are not enough, because the machine
 * also forwards its Pods' packets. Setup runs none of them: only the user knows which networks to trust.
 */
export function checkFirewall({ facts, cluster }: SetupState): readonly Finding[] {
  const range = parseCidr(facts.networks.find((each) => each.startsWith(`${cluster.address}/`)) ?? '');
  const network = range === undefined ? cluster.address : formatCidr(range);
  const sources = [network, ...cluster.ranges];
  const advise = (name: string, commands: readonly string[]): string =>
    [
      `${name} is active, and may block Pods. If all machines are in ${network}, and you trust that network, run:`,
      ...commands,
    ].join('\n    sudo ');
  const firewalld = [
    `firewall-cmd --permanent --zone=trusted ${sources.map((each) => `--add-source=${each}`).join(' ')}`,
    'firewall-cmd --reload',
  ];
  const ufw = sources.flatMap((each) => [`ufw allow from ${each}`, `ufw route allow from ${each}`]);
  return [
    ...warning('Firewalld', !facts.isNode && facts.activeUnits.includes('firewalld'), advise('firewalld', firewalld)),
    ...warning('Ufw', !facts.isNode && facts.hasUfw, advise('ufw', ufw)),
  ];
}
