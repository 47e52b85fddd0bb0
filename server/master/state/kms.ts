import type { WrappedSeed } from '../../../apiserver/store/encryption/kms-protocol.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { commit, fetchRecords, type ReadOptions, StoreRecord, unchangedSince } from './store.ts';

/** A seed as a KMS has encrypted it, in base64. Every value has one, so it is no secret. */
export interface KeySample {
  readonly keyId: string;
  readonly ciphertext: string;
  readonly annotations: Readonly<Record<string, string>>;
  /** Whether each master's plugin decrypts it, by the master's name. */
  readonly verdicts: Readonly<Record<string, boolean>>;
  /** The master whose plugin has changed to this key. It is set until masters may write with the key. */
  readonly proposer?: string | undefined;
}

/** What the masters know about the plugins of one KMS provider. */
export interface KmsRecord {
  /** One sample for each key ID, oldest first. */
  readonly samples: readonly KeySample[];
  /** The masters whose plugin is unhealthy. */
  readonly down: readonly string[];
  /** A seed that `keelson secrets give-up` asks the masters to try. */
  readonly question?: KeySample | undefined;
}

/** A record for each KMS provider, by its `kmsIdOf`. */
export const KMS_RECORDS = new StoreRecord<KmsRecord>('kms');

/** Returns the id of a provider's record. */
const kmsIdOf = (provider: string): string => encodeURIComponent(provider);

/** Returns a sample that no master has tried. */
export const sampleOf = ({ keyId, ciphertext, annotations }: WrappedSeed): KeySample => ({
  keyId,
  ciphertext: ciphertext.toString('base64'),
  annotations: Object.fromEntries(Object.entries(annotations).map(([name, bytes]) => [name, bytes.toString('base64')])),
  verdicts: {},
});

/** Reverses `sampleOf`. */
export const wrappedOf = ({ keyId, ciphertext, annotations }: KeySample): WrappedSeed => ({
  keyId,
  ciphertext: Buffer.from(ciphertext, 'base64'),
  annotations: Object.fromEntries(
    Object.entries(annotations).map(([name, text]) => [name, Buffer.from(text, 'base64')]),
  ),
});

/** Returns the masters whose plugin decrypts a sample. */
export const readersOf = ({ verdicts }: KeySample): readonly string[] =>
  Object.keys(verdicts)
    .filter((name) => verdicts[name])
    .sort();

/** Returns the masters whose plugin works, but rejects a sample. */
export const rejectersOf = ({ verdicts }: KeySample): readonly string[] =>
  Object.keys(verdicts)
    .filter((name) => !verdicts[name])
    .sort();

/** A key of a KMS that the plugin of some master rejects. */
export interface RejectedKey {
  readonly provider: string;
  readonly keyId: string;
  readonly readers: readonly string[];
  readonly rejecters: readonly string[];
  readonly isProposed: boolean;
}

/** Returns the rejected keys of all providers, even without a quorum. Errors: StoreError. */
export const readRejectedKeys = async (kv: KvClient, call?: ReadOptions): Promise<readonly RejectedKey[]> =>
  [...KMS_RECORDS.allIn(await fetchRecords(kv, [KMS_RECORDS], { ...call, serializable: true }))]
    .flatMap(([id, { samples }]) =>
      samples.map((sample) => ({
        provider: decodeURIComponent(id),
        keyId: sample.keyId,
        readers: readersOf(sample),
        rejecters: rejectersOf(sample),
        isProposed: sample.proposer !== undefined,
      })),
    )
    .filter(({ rejecters }) => rejecters.length > 0);

/** Reads a provider's record. `replace` reports whether no other write came first. Errors: StoreError. */
export async function readKmsRecord(kv: KvClient, provider: string) {
  const id = kmsIdOf(provider);
  const key = KMS_RECORDS.key + id;
  const rows = await fetchRecords(kv, [{ key }]);
  const record = KMS_RECORDS.in(rows, id) ?? { samples: [], down: [] };
  const replace = async (next: KmsRecord | undefined): Promise<boolean> => {
    if (JSON.stringify(next) === JSON.stringify(record)) return true;
    const write = next === undefined ? KMS_RECORDS.delete(id) : KMS_RECORDS.put(next, id);
    return (await commit(kv, [write], { when: [unchangedSince(key, rows.get(key)?.modRevision ?? 0)] })) !== undefined;
  };
  return { record, replace };
}
