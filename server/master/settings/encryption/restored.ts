/** The keys at the first start after a restore. */

import { join } from 'node:path';
import { type Finding, IDENTITY, kmsNameOf } from '../../../../apiserver/store-check/check-store.ts';
import { printable } from '../../../../base/printable.ts';
import { shell } from '../../../../base/shell-word.ts';
import { UsageError } from '../../../../config/usage-error.ts';
import type { KvClient } from '../../../../etcd-client/kv-client.ts';
import type { MasterMachine } from '../../state/directory.ts';
import { COPY_FILE } from '../../state/settings/copy.ts';
import { encryptionConfigOf, PROVIDER_CONFIG, SECRETS_ENCRYPTION } from '../../state/settings/secret-keys.ts';
import type { Changes, Values } from '../../state/settings/values.ts';
import type { Encrypting } from '../stored-secrets.ts';
import { KEY_LIMITS } from './limits.ts';
import { deleteObjects, findLosses, namesOf, withoutKms } from './losses.ts';
import { findWorse, nameObjects, type ObjectSource, type Survey } from './survey.ts';

export const GIVE_UP_FLAG = 'give-up-lost-keys';

interface Restored extends ObjectSource {
  readonly pki: string;
  /** The master's own settings. */
  readonly flags: Changes;
  /** The settings of the restored point, if a known key opens them. */
  readonly original: Encrypting | undefined;
}

/**
 * Returns an error if the master lacks keys or a KMS that the cluster had. Objects that the cluster itself could not
 * read are no obstacle. Errors: those of the source.
 */
export async function findKeyObstacle(survey: Survey, restored: Restored): Promise<UsageError | undefined> {
  const { unreadable, workingKeys, outages } = survey;
  const { flags, original, pki } = restored;
  const locked = unreadable.filter(lacksKey);
  const rest = locked.length > KEY_LIMITS.namedObjects ? ' (--restore with --dry-run lists all)' : '';
  const cost = locked.length === 0 ? 'no object' : nameObjects(locked) + rest;
  const omit = PROVIDER_CONFIG in flags && outages.size > 0 ? `omit --${PROVIDER_CONFIG} and ` : '';
  const reject = (problem: string): UsageError =>
    new UsageError(
      `${problem}. Giving up costs ${cost}; only if the keys are lost for good, ${omit}add --${GIVE_UP_FLAG}`,
      {
        isTransient: true,
        action: 'give-up-at-restore',
      },
    );
  const [outage] = outages.values();
  if (outage !== undefined)
    return reject(`${printable(outage)}. The backup is intact: start the plugin on this machine, and try again`);
  const worse = original !== undefined && PROVIDER_CONFIG in flags ? await findWorse(survey, original, restored) : [];
  if (worse.length > 0)
    return new UsageError(
      `no key opens ${nameObjects(worse)}. To use the keys that the cluster had at this point, omit --${PROVIDER_CONFIG}`,
      { isTransient: true },
    );
  const rejected = locked.find(
    ({ encryptedWith = '' }) =>
      survey.providers.includes(kmsNameOf(encryptedWith) ?? '') && !workingKeys.includes(encryptedWith),
  );
  if (rejected !== undefined)
    return reject(
      `the KMS ${kmsNameOf(rejected.encryptedWith)} decrypts no restored object; give its plugin the keys of the old cluster`,
    );
  if (original !== undefined || locked.length === 0 || workingKeys.length > 0) return undefined;
  return reject(
    `the restored objects are encrypted, and no key opens them. Copy pki/${COPY_FILE} of the old cluster to ${join(pki, COPY_FILE)}, or add its --${PROVIDER_CONFIG}`,
  );
}

const lacksKey = ({ fault, encryptedWith }: Finding): boolean =>
  (fault === 'unavailable' || fault === 'missing-key') && encryptedWith !== IDENTITY;

/** Returns the warning for unreadable objects that are no obstacle to the master in `root`. */
export const describeUnreadable = ({ unreadable }: Survey, root: string): string =>
  `the restored cluster cannot read ${nameObjects(unreadable)}, and lists that include such objects fail; after the start, run ${shell`keelson check-store --data-dir ${root}`}`;

/**
 * Deletes the restored objects whose keys are unavailable, and returns values that need none of those keys and still
 * encrypt. The backup keeps the objects. Errors: UsageError; StoreError.
 */
export async function giveUpAtRestore(
  settings: Encrypting,
  { kv, machine, flags }: { readonly kv: KvClient; readonly machine: MasterMachine; readonly flags: Changes },
): Promise<Values> {
  const losses = (await findLosses(settings, [kv], machine)).filter(({ fault }) => fault !== 'damaged');
  const providers = losses.flatMap(({ fault, provider }) => (fault === 'unavailable' ? (provider ?? []) : []));
  if (providers.length > 0 && PROVIDER_CONFIG in flags)
    throw new UsageError(`your file of keys names the lost KMS ${providers.join(', ')}; omit --${PROVIDER_CONFIG}`);
  for (const loss of losses) {
    machine.print(printable(`${loss.title}, and is given up.`));
    for (const name of namesOf(loss)) machine.print(printable(`  deleting ${name}`));
    await deleteObjects(loss.objects);
  }
  // An interrupted attempt may have deleted all objects that showed the need for a key.
  if (encryptionConfigOf(settings) === undefined && flags[SECRETS_ENCRYPTION] !== null)
    return { ...settings.values, [SECRETS_ENCRYPTION]: 'true' };
  return providers.reduce((values, provider) => withoutKms({ ...settings, values }, provider), settings.values);
}
