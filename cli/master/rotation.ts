import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { prefixEnd, utf8Bytes, utf8Text } from '../../base/bytes.ts';
import type { KvClient } from '../../client/kv-client.ts';
import {
  decodeKeyValue,
  EMPTY_DELETE_RANGE_REQUEST,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
} from '../../proto/gen/etcd.ts';
import { type Authorities, digestOf, rotationStages } from './authorities.ts';
import { MASTER_LIMITS } from './limits.ts';
import { put, unchangedSince } from './requests.ts';

/** The latest rotation of the shared keys. It advances only when all masters use its current stage. */
export interface Rotation {
  /** An index into `rotationStages`. */
  readonly stage: number;
  /** The digest of each stage. */
  readonly digests: readonly string[];
  /** All stages, encrypted with the old `seal.key`. */
  readonly sealed: string;
}

/** The rotation as it is in the store. */
export interface RotationState {
  readonly rotation: Rotation | undefined;
  /** The revision of `rotation`; 0 if there is none. */
  readonly revision: number;
  /** The digest that each master's API server runs with, by peer URL. */
  readonly inUse: ReadonlyMap<string, string>;
}

const PREFIX = '/keelson/masters/rotation/';
const ROTATION = `${PREFIX}stages`;
const IN_USE = `${PREFIX}in-use/`;
const ALL = { key: PREFIX, rangeEnd: prefixEnd(PREFIX) };
const CALL = { timeoutMs: MASTER_LIMITS.callMs };
const CIPHER = 'aes-256-gcm';
const [NONCE_BYTES, TAG_BYTES] = [12, 16];

/** Reads the rotation state. Errors: StoreError. */
export async function readRotation(kv: KvClient, { serializable = false } = {}): Promise<RotationState> {
  const rows = (await kv.range({ ...EMPTY_RANGE_REQUEST, ...ALL, serializable }, CALL)).kvs.map(decodeKeyValue);
  const found = rows.find(({ key }) => key === ROTATION);
  const reports = rows.filter(({ key }) => key.startsWith(IN_USE));
  return {
    rotation: found && (JSON.parse(utf8Text(found.value)) as Rotation),
    revision: found?.modRevision ?? 0,
    inUse: new Map(reports.map(({ key, value }) => [key.slice(IN_USE.length), utf8Text(value)])),
  };
}

/** Stores the rotation unless it has changed since `revision`. Errors: StoreError. */
export async function writeRotation(kv: KvClient, rotation: Rotation, revision: number): Promise<void> {
  const success = [put(ROTATION, JSON.stringify(rotation))];
  await kv.txn({ compare: [unchangedSince(ROTATION, revision)], success, failure: [] }, CALL);
}

/** Reports which keys a master runs with. Errors: StoreError. */
export async function reportInUse(kv: KvClient, peerUrl: string, digest: string): Promise<void> {
  await kv.put({ ...EMPTY_PUT_REQUEST, key: IN_USE + peerUrl, value: utf8Bytes(digest) }, CALL);
}

/** Deletes the rotation of a restored store, which may be older than the restored keys. Errors: StoreError. */
export async function forgetRotation(kv: KvClient): Promise<void> {
  await kv.deleteRange({ ...EMPTY_DELETE_RANGE_REQUEST, ...ALL }, CALL);
}

/** Returns a rotation from `old` to new authorities, at its first stage. */
export function newRotation(old: Authorities, nowMs: number): Rotation {
  const stages = rotationStages(old, nowMs);
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, sealKey(old), nonce);
  const text = Buffer.concat([cipher.update(JSON.stringify(stages)), cipher.final()]);
  const sealed = Buffer.concat([nonce, cipher.getAuthTag(), text]).toString('base64');
  return { stage: 0, digests: stages.map(digestOf), sealed };
}

/** Returns the authorities of the current stage. Errors: Error if `own` is not of this rotation. */
export function currentStage({ stage, sealed }: Rotation, own: Authorities): Authorities {
  const bytes = Buffer.from(sealed, 'base64');
  const decipher = createDecipheriv(CIPHER, sealKey(own), bytes.subarray(0, NONCE_BYTES));
  decipher.setAuthTag(bytes.subarray(NONCE_BYTES, NONCE_BYTES + TAG_BYTES));
  const text = Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES + TAG_BYTES)), decipher.final()]);
  const found = (JSON.parse(text.toString()) as readonly Authorities[])[stage];
  if (found === undefined) throw new Error(`the rotation has no stage ${stage}`);
  return found;
}

const sealKey = (authorities: Authorities): Buffer => Buffer.from(authorities['seal.key'].trim(), 'hex');
