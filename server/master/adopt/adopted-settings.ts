import { Settings } from '../../../config/settings.ts';
import { UsageError } from '../../../config/usage-error.ts';
import { formatAddress } from '../../../io/node/address.ts';
import { ADOPT_LIMITS } from '../../kubeadm/limits.ts';
import { captureOverrides } from '../settings/convert.ts';
import { describeHarm, findOwnHarm } from '../settings/start-check.ts';
import { givenAddress } from '../state/derived-settings.ts';
import { type Authorities, createAuthorities } from '../state/keys/authorities.ts';
import { RELEASE_FLAG, withRelease } from '../state/settings/release.ts';
import { type ClusterSettings, NO_KEYS, pick } from '../state/settings/values.ts';
import { clusterValuesOf, type Kubeadm } from './kubeadm.ts';
import type { KubeadmPki } from './kubeadm-pki.ts';
import { withKubeadmSettings } from './local.ts';

/** The settings of a kubeadm master, divided as a master keeps them. */
export interface AdoptedSettings {
  /** The cluster's settings, if this master founds it. */
  readonly cluster: ClusterSettings;
  /** The settings in the manifests that belong to the machine. */
  readonly own: Kubeadm['settings'];
  /** All settings of the manifests and of the user, with the member's ports. */
  readonly settings: Settings;
}

/** Combines the manifests with the user's settings. Errors: UsageError if those would damage the data. */
export function combineSettings(kubeadm: Kubeadm, given: Settings): AdoptedSettings {
  const shared = captureOverrides(Settings.of('master', kubeadm.settings)).values;
  const values = clusterValuesOf(kubeadm);
  const cluster = {
    version: 1,
    values: withRelease(values, kubeadm.release),
    pinned: Object.keys(values),
    keys: NO_KEYS,
  };
  const harm = findOwnHarm(cluster, captureOverrides(given));
  if (harm !== undefined) throw new UsageError(describeHarm(harm));
  const settings = withOwnPorts(withKubeadmSettings(given, kubeadm));
  // The record has the address, and follows a machine that moves. --bind-address alone would replace it.
  const isRecorded = (name: string): boolean => name === 'advertise-address' && !settings.has('bind-address');
  const own = pick(kubeadm.settings, (name) => !(name in shared) && name !== RELEASE_FLAG && !isRecorded(name));
  return { cluster, own, settings };
}

function withOwnPorts(settings: Settings): Settings {
  const at = (port: number): string[] => [`https://${formatAddress(givenAddress(settings) ?? '', port)}`];
  return settings.withDefaults({
    'listen-client-urls': at(ADOPT_LIMITS.clientPort),
    'listen-peer-urls': at(ADOPT_LIMITS.peerPort),
  });
}

/** Returns the keys of a cluster that a kubeadm master founds: its own, and new ones for those that it lacks. */
export const completeAuthorities = ({ authorities }: KubeadmPki): Authorities => ({
  ...createAuthorities(Date.now()),
  ...authorities,
});
