import { prefixEnd, utf8Bytes, utf8Text } from '../../../../base/bytes.ts';
import type { KvClient } from '../../../../etcd-client/kv-client.ts';
import {
  decodeKeyValue,
  EMPTY_DELETE_RANGE_REQUEST,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
} from '../../../../proto/gen/etcd.ts';
import { MASTER_LIMITS } from '../limits.ts';
import { parentOf, RECORDS } from '../records.ts';
import { put, unchangedSince } from '../store.ts';
import { type Authorities, digestOf, type RotationTarget, rotationStages } from './authorities.ts';
import { createSealKey, type Envelope, openEnvelope, type Recipient, seal, sealFor, unseal } from './sealing.ts';

/** The indexes of `rotationStages`. */
export const [TRUSTED, SIGNING, FINISHED] = [0, 1, 2];

/** The latest rotation of the shared keys. It advances only when all masters use its current stage. */
export interface Rotation {
  /** An index into `rotationStages`. */
  readonly stage: number;
  /** The digest of each stage. */
  readonly digests: readonly string[];
  /** All stages, encrypted with the rotation's key. The store's history keeps them, so no old secret may open them. */
  readonly sealed: string;
  /** The rotation's key for each master, by public key. Absent if an older version used the old `seal.key` instead. */
  readonly envelopes?: Readonly<Record<string, Envelope>>;
  /** Set when the tokens have been deleted after the last stage. */
  readonly isComplete?: boolean;
}

/** The rotation as it is in the store. */
export interface RotationState {
  readonly rotation: Rotation | undefined;
  /** The revision of `rotation`; 0 if there is none. */
  readonly revision: number;
  /** The digest that each master's API server runs with, by peer URL. */
  readonly inUse: ReadonlyMap<string, string>;
  /** The public key of each master's latest process, by peer URL. */
  readonly recipients: ReadonlyMap<string, string>;
}

const PREFIX = parentOf(RECORDS.rotation.key);
export const ROTATION_KEY = RECORDS.rotation.key;
const IN_USE = RECORDS.keysInUse.key;
const RECIPIENT = RECORDS.recipients.key;
const ALL = { key: PREFIX, rangeEnd: prefixEnd(PREFIX) };
const CALL = { timeoutMs: MASTER_LIMITS.callMs };

/** Reads the rotation state. Errors: StoreError. */
export async function readRotation(kv: KvClient, { serializable = false } = {}): Promise<RotationState> {
  const rows = (await kv.range({ ...EMPTY_RANGE_REQUEST, ...ALL, serializable }, CALL)).kvs.map(decodeKeyValue);
  const found = rows.find(({ key }) => key === ROTATION_KEY);
  const reports = (prefix: string): ReadonlyMap<string, string> =>
    new Map(
      rows
        .filter(({ key }) => key.startsWith(prefix))
        .map(({ key, value }) => [key.slice(prefix.length), utf8Text(value)]),
    );
  return {
    rotation: found && (JSON.parse(utf8Text(found.value)) as Rotation),
    revision: found?.modRevision ?? 0,
    inUse: reports(IN_USE),
    recipients: reports(RECIPIENT),
  };
}

/** Stores the rotation unless it has changed since `revision`. Errors: StoreError. */
export async function writeRotation(kv: KvClient, rotation: Rotation, revision: number): Promise<void> {
  const success = [put(ROTATION_KEY, JSON.stringify(rotation))];
  await kv.txn({ compare: [unchangedSince(ROTATION_KEY, revision)], success, failure: [] }, CALL);
}

/** Reports which keys a master runs with. Errors: StoreError. */
export async function reportInUse(kv: KvClient, peerUrl: string, digest: string): Promise<void> {
  await kv.put({ ...EMPTY_PUT_REQUEST, key: IN_USE + peerUrl, value: utf8Bytes(digest) }, CALL);
}

/** Deletes what an earlier master at this address has reported. Errors: StoreError. */
export async function forgetInUse(kv: KvClient, peerUrl: string): Promise<void> {
  await kv.deleteRange({ ...EMPTY_DELETE_RANGE_REQUEST, key: IN_USE + peerUrl }, CALL);
}

/** Publishes the key to which a rotation's key is sent. Errors: StoreError. */
export async function reportRecipient(kv: KvClient, peerUrl: string, publicKey: string): Promise<void> {
  await kv.put({ ...EMPTY_PUT_REQUEST, key: RECIPIENT + peerUrl, value: utf8Bytes(publicKey) }, CALL);
}

/** Returns a rotation from `old` to new authorities, at its first stage, which only `recipients` can open. */
export function newRotation(
  old: Authorities,
  recipients: readonly string[],
  nowMs: number,
  target: RotationTarget = {},
): Rotation {
  const sealKey = createSealKey();
  const stages = rotationStages(old, { ...target, nowMs, sealKey });
  return { stage: TRUSTED, ...sealStages(stages, sealKey), envelopes: envelopesOf(sealKey, recipients) };
}

/** Returns the fields in which a rotation has its stages. */
export const sealStages = (stages: readonly Authorities[], sealKey: string): Pick<Rotation, 'digests' | 'sealed'> => ({
  digests: stages.map(digestOf),
  sealed: seal(JSON.stringify(stages), sealKey),
});

/** Returns the stages of a rotation, or undefined if another key sealed them. */
export function openStages({ sealed }: Pick<Rotation, 'sealed'>, sealKey: string): readonly Authorities[] | undefined {
  const text = unseal(sealed, sealKey);
  return text === undefined ? undefined : JSON.parse(text);
}

/** Returns the rotation for other recipients, or undefined if `own` does not have its key. */
export function readdress(rotation: Rotation, recipients: readonly string[], own: Authorities): Rotation | undefined {
  const key = own['seal.key'];
  if (unseal(rotation.sealed, key) === undefined) return undefined;
  return { ...rotation, envelopes: envelopesOf(key, recipients) };
}

/** Returns the authorities of the current stage. Errors: Error if neither `own` nor `recipient` opens the rotation. */
export function currentStage(
  { stage, sealed, envelopes }: Rotation,
  own: Authorities,
  recipient: Recipient,
): Authorities {
  const envelope = envelopes?.[recipient.publicKey];
  const stages = openStages({ sealed }, (envelope && openEnvelope(envelope, recipient)) ?? own['seal.key']);
  if (stages === undefined)
    throw new Error('this master has not been sent the new keys; run keelson certs rotate --ca again');
  const found = stages[stage];
  if (found === undefined) throw new Error(`the rotation has no stage ${stage}`);
  return found;
}

const envelopesOf = (key: string, recipients: readonly string[]): Record<string, Envelope> =>
  Object.fromEntries(recipients.map((publicKey) => [publicKey, sealFor(key, publicKey)]));
