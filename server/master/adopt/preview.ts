import type { Settings } from '../../../config/settings.ts';
import { namesOf } from '../start/plan.ts';
import { addressesOf, defaultShared, givenAddress, givenShared } from '../state/derived-settings.ts';
import { combineSettings, completeAuthorities } from './adopted-settings.ts';
import { type Check, checkAdoption } from './check.ts';
import { type Coverage, compareServers, NO_COVERAGE } from './compare.ts';
import { withKubeadmSettings } from './local.ts';

/** The result of `keelson adopt --check`. */
export interface Preview extends Check {
  readonly compared: Coverage;
}

/** Checks a kubeadm master, and compares it with the master that would found the cluster there. Errors: UsageError. */
export async function previewAdoption(given: Settings, print: (line: string) => void): Promise<Preview> {
  const preview = await checkAndCompare(given, print);
  preview.findings.noteMisspelled();
  return preview;
}

async function checkAndCompare(given: Settings, print: (line: string) => void): Promise<Preview> {
  const directory = given.get('adopt');
  const check = await checkAdoption(directory, given);
  const { kubeadm, findings } = check;
  const { pki } = kubeadm;
  const canStart = findings.blockers.every(({ name }) => name !== undefined);
  const combined = canStart ? findings.attempt('settings', () => combineSettings(kubeadm, given)) : undefined;
  if (combined === undefined || pki === undefined) {
    findings.note('not-compared/servers', 'they are compared when only blockers that can be accepted are left');
    return { ...check, compared: NO_COVERAGE };
  }
  const { cluster, own, settings } = combined;
  const addresses = addressesOf(settings, givenAddress(settings) ?? '');
  const [name = ''] = namesOf(settings, addresses);
  const shared = { ...defaultShared(), ...givenShared(settings) };
  const master = {
    settings: withKubeadmSettings(given, { settings: own }),
    cluster,
    record: { formatVersion: 1, state: 'founding', name, ...addresses, others: [], shared },
    authorities: completeAuthorities(pki),
  } as const;
  return { ...check, compared: await compareServers(master, { directory, kubeadm, pki, findings, print }) };
}
