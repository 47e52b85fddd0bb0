/** Merges what a cluster trusts from all evidence. */

import { type Authorities, digestOf, type StoredKeys } from '../state/keys/authorities.ts';
import { evidenceIn, FINGERPRINTS, findForeignKeys } from '../state/keys/fingerprints.ts';
import { openStages, parseRotation, ROTATION, type Rotation, TRUSTED } from '../state/keys/rotation.ts';
import { compareSuccession, continueRotation, successionOf } from '../state/keys/succession.ts';
import { RECORDS } from '../state/records.ts';
import { missingFrom, REVOCATIONS, type Revocation } from '../state/revocations.ts';
import type { Records } from '../state/store.ts';
import { TOKENS } from '../state/token.ts';
import { type Evidence, type History, sealKeysOf } from './evidence.ts';

/** A set of the shared keys, and where it was found. */
export interface FoundKeys {
  readonly place: string;
  readonly authorities: Authorities;
}

/** Returns the last keys in the succession of CAs. Among equals, those that fit the records win, and then `own`. */
export function newestKeys(own: FoundKeys, records: Records, evidence: Evidence): FoundKeys {
  // A rotation's record is ahead of the files until every master has switched and the leader has uploaded them.
  const staged = [{ place: 'the store', values: records }, ...evidence.histories].flatMap(({ place, values }) => {
    const rotation = ROTATION.in(values);
    return sealKeysOf(evidence).map((key) => ({
      place,
      authorities: rotation && openStages(rotation, key)?.[rotation.stage],
    }));
  });
  // Two copies that finish one rotation can end with the same CAs and different sealing keys.
  const fits = (authorities: Authorities): number => Number(foreignKeysIn(records, { authorities }).length === 0);
  const isBetter = (a: Authorities, b: Authorities): boolean =>
    (compareSuccession(a, b) || (a['ca.crt'] === b['ca.crt'] ? fits(a) - fits(b) : 0)) > 0;
  return [...evidence.files.toReversed(), ...staged].reduce<FoundKeys>(
    (best, { place, authorities }) =>
      authorities !== undefined && isBetter(authorities, best.authorities) ? { place, authorities } : best,
    own,
  );
}

/** Returns the shared files that are neither those of a store nor of a later rotation. */
export const foreignKeysIn = (records: Records, keys: StoredKeys): readonly string[] =>
  findForeignKeys(keys, evidenceIn(records), { isFresh: false });

/** Returns the record of the rotation that belongs to the keys, if there is one. */
export function rotationFor(
  authorities: Authorities,
  { records, evidence, nowMs }: { readonly records: Records; readonly evidence: Evidence; readonly nowMs: number },
): Rotation | undefined {
  const digest = digestOf(authorities);
  const recorded = [records, ...evidence.histories.map(({ values }) => values)]
    .flatMap((each) => ROTATION.in(each) ?? [])
    .findLast(({ digests }) => digests.includes(digest));
  if (recorded !== undefined) return { ...recorded, stage: Math.max(recorded.stage, recorded.digests.indexOf(digest)) };
  // These keys may precede the first stage of the point's rotation, which other masters have reached.
  const own = ROTATION.in(records);
  const isAhead = own?.stage === TRUSTED && !areReplacedSince(records, authorities);
  return continueRotation(authorities, nowMs) ?? (isAhead ? own : undefined);
}

/** Reports whether a rotation has dropped the CAs that were trusted at the point, or was about to delete its tokens. */
export function areReplacedSince(records: Records, authorities: Authorities): boolean {
  const rotation = ROTATION.in(records);
  if (rotation?.digests.at(-1) === digestOf(authorities)) return parseRotation(rotation).phase !== 'complete';
  return successionOf(authorities).oldestMs > (FINGERPRINTS.in(records)?.createdMs ?? Number.POSITIVE_INFINITY);
}

/** Reports whether keys are of a rotation, or of a stage of it, that the store has not reached. */
export function areAheadOf(records: Records, authorities: Authorities): boolean {
  const rotation = ROTATION.in(records);
  const stage = rotation?.digests.indexOf(digestOf(authorities)) ?? -1;
  if (rotation !== undefined && stage >= 0) return stage > rotation.stage;
  return successionOf(authorities).newestMs > (FINGERPRINTS.in(records)?.createdMs ?? Number.POSITIVE_INFINITY);
}

/** Returns the revocations in the evidence that the records lack. */
export function findRevocations(records: Records, { files, histories }: Evidence, nowMs: number): Revocation[] {
  const stored = REVOCATIONS.in(records) ?? [];
  const found: Revocation[] = [];
  for (const list of [
    ...files.map(({ revocations }) => revocations),
    ...histories.map(({ values }) => REVOCATIONS.in(values) ?? []),
  ])
    found.push(...missingFrom([...stored, ...found], list, nowMs));
  return found;
}

/** Returns the IDs of the masters' join tokens in the records. */
export const tokenIdsIn = (records: Records): readonly string[] => idsUnder(records, RECORDS.tokens.key);

/** Returns the IDs of those that the cluster has issued. The operator gives the others to each master. */
export const issuedTokenIdsIn = (records: Records): readonly string[] =>
  tokenIdsIn(records).filter((id) => TOKENS.in(records, id)?.sealedProofKey === undefined);

/**
 * Returns the IDs of the join tokens that a later history has deleted, and that the records would accept or register.
 */
export function findDeletedTokens(records: Records, { histories }: Evidence): readonly string[] {
  const unregistered = histories
    .flatMap(({ values }) => idsUnder(values, RECORDS.registeredTokens.key))
    .filter((id) => !records.has(RECORDS.registeredTokens.key + id));
  const ids = new Set([...tokenIdsIn(records), ...unregistered]);
  return [...ids].filter((id) => histories.some((history) => hasDeleted(history, id, records)));
}

function hasDeleted({ head, values, deleted, isComplete }: History, id: string, records: Records): boolean {
  const key = RECORDS.tokens.key + id;
  const own = records.get(key);
  if (deleted.has(key)) return true;
  if (values.has(key) || !isComplete) return false;
  if (values.has(RECORDS.registeredTokens.key + id)) return true;
  // An issued token leaves no trace. One that the history never had is dropped too, and is easily created again.
  return own !== undefined && TOKENS.in(records, id)?.sealedProofKey === undefined && own.modRevision <= head.revision;
}

const idsUnder = (records: Records, prefix: string): readonly string[] =>
  [...records.keys()].filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length));
