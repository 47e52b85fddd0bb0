import { assert } from '../../../../base/assert.ts';
import { StoreRecord } from '../store.ts';
import { type Authorities, digestOf, type RotationTarget, rotationStages } from './authorities.ts';
import { createSealKey, type Envelope, openEnvelope, type Recipient, seal, sealFor, unseal } from './sealing.ts';

/** The indexes of `rotationStages`. */
export const TRUSTED = 0;
export const SIGNING = 1;
export const FINISHED = 2;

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
  /** Why the masters have stopped it; null once a command has resumed it. */
  readonly stopped?: string | null;
}

export const ROTATION = new StoreRecord<Rotation>('rotation');
/** The digest that each master's API server runs with, by peer URL. */
export const KEYS_IN_USE = new StoreRecord<string>('keysInUse', { isText: true });
/** The public key of each master's latest process, by peer URL. */
export const RECIPIENTS = new StoreRecord<string>('recipients', { isText: true });
/** Exists while the objects that publish the CAs may be outdated. */
export const UNPUBLISHED_CAS = new StoreRecord<object>('unpublishedCas');

type ActivePhase = 'trusting' | 'signing' | 'dropping';

/** What the record of a rotation means. Decisions use the phase; the record's `stage` only selects a set of keys. */
export type RotationState =
  | { readonly phase: 'none'; readonly record?: undefined }
  /** The masters begin to trust the new keys, and then advance by themselves. */
  | { readonly phase: 'trusting'; readonly record: Rotation }
  /** The masters begin to sign with the new keys, and then wait for `--finish`. */
  | { readonly phase: 'signing'; readonly record: Rotation }
  /** The masters drop the old keys, and then delete the join tokens. */
  | { readonly phase: 'dropping'; readonly record: Rotation }
  /** Only a command continues it, in the phase `stoppedIn`. */
  | { readonly phase: 'stopped'; readonly record: Rotation; readonly stoppedIn: ActivePhase; readonly reason: string }
  | { readonly phase: 'complete'; readonly record: Rotation };

/** Returns the phase of a record that any release has written. */
export function parseRotation(record: Rotation | undefined): RotationState {
  if (record === undefined) return { phase: 'none' };
  const { stage, stopped, envelopes, isComplete } = record;
  if (isComplete === true) return { phase: 'complete', record };
  const phase = stage === TRUSTED ? 'trusting' : stage === SIGNING ? 'signing' : 'dropping';
  if (typeof stopped === 'string') return { phase: 'stopped', record, stoppedIn: phase, reason: stopped };
  // A version without envelopes recorded no completion, so the join tokens may be newer than the rotation.
  if (phase === 'dropping' && stopped === undefined && envelopes === undefined)
    return { phase: 'stopped', record, stoppedIn: phase, reason: 'an older version began it' };
  return { phase, record };
}

/** Returns the phase that a rotation has reached, even if it has stopped there. */
export const reachedPhase = (state: RotationState): Exclude<RotationState['phase'], 'stopped'> =>
  state.phase === 'stopped' ? state.stoppedIn : state.phase;

/** Returns the step, from 1, of an unfinished rotation, or 0. */
export const stepOf = ({ phase, record }: RotationState): number =>
  phase === 'none' || phase === 'complete' ? 0 : record.stage + 1;

/** Returns a rotation from `old` to new authorities, at its first stage, which only `recipients` can open. */
export function newRotation(
  old: Authorities,
  recipients: readonly string[],
  nowMs: number,
  target: RotationTarget = {},
): Rotation {
  const sealKey = createSealKey();
  const stages = rotationStages(old, { ...target, nowMs, sealKey });
  const rotation = { stage: TRUSTED, ...sealStages(stages, sealKey), envelopes: envelopesOf(sealKey, recipients) };
  assert(openStages(rotation, old['seal.key']) === undefined, 'no earlier file opens a rotation');
  return rotation;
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

/** Returns the authorities of a stage, or undefined if neither `own` nor `recipient` opens the rotation. */
export function currentStage(
  { stage, sealed, envelopes }: Rotation,
  own: Authorities,
  recipient: Recipient,
): Authorities | undefined {
  const envelope = envelopes?.[recipient.publicKey];
  return openStages({ sealed }, (envelope && openEnvelope(envelope, recipient)) ?? own['seal.key'])?.[stage];
}

const envelopesOf = (key: string, recipients: readonly string[]): Record<string, Envelope> =>
  Object.fromEntries(recipients.map((publicKey) => [publicKey, sealFor(key, publicKey)]));
