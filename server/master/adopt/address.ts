import type { Settings } from '../../../config/settings.ts';
import type { Findings } from '../../kubeadm/findings.ts';
import { bindOnce } from '../../process/preflight.ts';
import type { Kubeadm } from './kubeadm.ts';

/** Checks that the store can listen. Unlike a kube-apiserver, a master listens on the address that it advertises. */
export async function checkAddress({ settings }: Kubeadm, given: Settings, findings: Findings): Promise<void> {
  const address = given.given('advertise-address') ?? settings['advertise-address'];
  if (address === undefined || (given.has('listen-client-urls') && given.has('listen-peer-urls'))) return;
  if ((await bindOnce(address, 0)) !== 'EADDRNOTAVAIL') return;
  findings.block(
    'kube-apiserver',
    `--advertise-address ${address} is not an address of this machine. In config.yaml, set advertise-address to one that is; or set listen-client-urls and listen-peer-urls, and forward their ports`,
  );
}
