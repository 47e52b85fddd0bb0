/** What an operator can give up, and how. */

import { type Provider, parseEncryptionConfiguration } from '../../../../apiserver/store/encryption/config.ts';
import { type KmsIo, seedIn } from '../../../../apiserver/store/encryption/kms.ts';
import type { WrappedSeed } from '../../../../apiserver/store/encryption/kms-protocol.ts';
import { valueBuffer } from '../../../../apiserver/store/object-store.ts';
import type { Fault } from '../../../../apiserver/store/unreadable.ts';
import { IDENTITY, kmsNameOf } from '../../../../apiserver/store-check/check-store.ts';
import { bytesOf, utf8Text } from '../../../../base/bytes.ts';
import type { KvClient } from '../../../../etcd-client/kv-client.ts';
import { EMPTY_DELETE_RANGE_REQUEST, EMPTY_RANGE_REQUEST } from '../../../../proto/gen/etcd.ts';
import { CALL } from '../../../host/limits.ts';
import { createSecret, encryptionConfigOf, PROVIDER_CONFIG } from '../../state/settings/secret-keys.ts';
import type { Values } from '../../state/settings/values.ts';
import { commit, unchangedSince } from '../../state/store.ts';
import { type Encrypting, storePrefixOf } from '../stored-secrets.ts';
import { KEY_LIMITS } from './limits.ts';
import { surveyObjects, valuesIn } from './survey.ts';

/** An unavailable KMS, a missing key or damage, with the objects that it costs. */
export interface Loss {
  readonly fault: Exclude<Fault, 'unsupported'>;
  /** Identifies the loss, as in `The key aesgcm:key1 is missing`. */
  readonly title: string;
  /** The KMS provider that is unavailable, or that rejects `seed`. */
  readonly provider?: string | undefined;
  readonly seed?: WrappedSeed | undefined;
  readonly objects: LostObject[];
}

interface LostObject {
  readonly kv: KvClient;
  /** A byte string. */
  readonly key: string;
  readonly modRevision: number;
}

/** Returns the losses in some stores. Objects that other settings or another release can read are none. Errors: StoreError. */
export async function findLosses(
  settings: Encrypting,
  stores: readonly KvClient[],
  host: KmsIo,
): Promise<readonly Loss[]> {
  const losses = new Map<string, Loss>();
  const add = (loss: Omit<Loss, 'objects'>): Loss => {
    const known = losses.get(loss.title) ?? { ...loss, objects: [] };
    losses.set(loss.title, known);
    return known;
  };
  const root = `${storePrefixOf(settings)}/`;
  for (const kv of stores) {
    const under = valuesIn([kv]);
    const { header } = await kv.range({ ...EMPTY_RANGE_REQUEST, key: root }, CALL);
    const { unreadable, outages } = await surveyObjects(settings, { under, host });
    for (const provider of outages.keys()) add(outageOf(provider));
    if (unreadable.length === 0) continue;
    const findings = new Map(unreadable.map((finding) => [finding.key, finding]));
    for await (const stored of under(root)) {
      const { key, modRevision } = stored;
      const { fault, encryptedWith = IDENTITY } = findings.get(utf8Text(bytesOf(key))) ?? {};
      // The survey may have seen an earlier value.
      if (fault === undefined || modRevision > (header?.revision ?? 0)) continue;
      const loss = await classify(valueBuffer(stored), { fault, encryptedWith });
      if (loss !== undefined) add(loss).objects.push({ kv, key, modRevision });
    }
  }
  return [...losses.values()];
}

const outageOf = (provider: string) =>
  ({ fault: 'unavailable', title: `The KMS ${provider} is unavailable`, provider }) as const;

async function classify(
  value: Buffer,
  { fault, encryptedWith }: { readonly fault: Fault; readonly encryptedWith: string },
): Promise<Omit<Loss, 'objects'> | undefined> {
  if (fault === 'damaged') return { fault, title: 'Stored values are damaged' };
  if (fault === 'unsupported' || encryptedWith === IDENTITY) return undefined;
  const provider = kmsNameOf(encryptedWith);
  if (provider === undefined) return { fault, title: `The key ${encryptedWith} is missing` };
  if (fault === 'unavailable') return outageOf(provider);
  const seed = await seedIn(value, provider);
  return {
    fault,
    title: `The key ${JSON.stringify(seed?.keyId ?? '')} of the KMS ${provider} is missing`,
    provider,
    seed,
  };
}

/** Returns the keys of a loss's objects as text. */
export const namesOf = ({ objects }: Loss): readonly string[] => objects.map(({ key }) => utf8Text(bytesOf(key)));

/** Deletes those of the objects that have not been written since, and returns their number. Errors: StoreError. */
export async function deleteObjects(objects: readonly LostObject[]): Promise<number> {
  const remove = ({ kv, key, modRevision }: LostObject): Promise<number | undefined> => {
    const request = { case: 'requestDeleteRange', requestDeleteRange: { ...EMPTY_DELETE_RANGE_REQUEST, key } } as const;
    return commit(kv, [{ request }], { when: [unchangedSince(key, modRevision)] });
  };
  let count = 0;
  for (let i = 0; i < objects.length; i += KEY_LIMITS.batch)
    count += (await Promise.all(objects.slice(i, i + KEY_LIMITS.batch).map(remove))).filter(Boolean).length;
  return count;
}

/** Returns the values with a local key behind a KMS provider that encrypts. Without it, `identity` might come first. */
export const withReplacement = (settings: Encrypting, kms: string): Values =>
  editProviders(settings, (providers) => {
    const [first, second] = providers;
    const name = `replaces-${kms}`;
    if (first?.kms?.name !== kms || second?.kms !== undefined || second?.aesgcm?.keys?.[0]?.name === name)
      return providers;
    return providers.toSpliced(1, 0, { aesgcm: { keys: [{ name, secret: createSecret() }] } });
  });

/** Returns the values in which a local key has taken the place of a KMS provider. */
export const withoutKms = (settings: Encrypting, kms: string): Values =>
  editProviders({ ...settings, values: withReplacement(settings, kms) }, (providers) =>
    providers.filter((provider) => provider.kms?.name !== kms),
  );

function editProviders(settings: Encrypting, edit: (providers: readonly Provider[]) => readonly Provider[]): Values {
  const config = parseEncryptionConfiguration(encryptionConfigOf(settings) ?? '');
  const resources = config.resources?.map((entry) => ({ ...entry, providers: edit(entry.providers ?? []) }));
  return { ...settings.values, [PROVIDER_CONFIG]: [{ content: JSON.stringify({ ...config, resources }) }] };
}
