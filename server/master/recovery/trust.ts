/** Merges what a cluster trusts from all evidence. */

import { utf8Text } from '../../../base/bytes.ts';
import { parseJson } from '../generation/records.ts';
import { type Authorities, digestOf, type StoredKeys } from '../state/keys/authorities.ts';
import { findForeignKeys } from '../state/keys/fingerprints.ts';
import { openStages, type Rotation, TRUSTED } from '../state/keys/rotation.ts';
import { compareSuccession, continueRotation, successionOf } from '../state/keys/succession.ts';
import { RECORDS } from '../state/records.ts';
import { missingFrom, type Revocation } from '../state/revocations.ts';
import type { StoredToken } from '../state/token.ts';
import { type Evidence, type History, type Records, recordIn, sealKeysOf } from './evidence.ts';

/** A set of the shared keys, and where it was found. */
export interface FoundKeys {
  readonly place: string;
  readonly authorities: Authorities;
}

/** Returns the last keys in the succession of CAs. Among equals, those that fit the records win, and then `own`. */
export function newestKeys(own: FoundKeys, records: Records, evidence: Evidence): FoundKeys {
  // A rotation's record is ahead of the files until every master has switched and the leader has uploaded them.
  const staged = [{ place: 'the store', values: records }, ...evidence.histories].flatMap(({ place, values }) => {
    const rotation = recordIn(values, 'rotation');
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
export function foreignKeysIn(records: Records, keys: StoredKeys): readonly string[] {
  const recorded = {
    fingerprints: recordIn(records, 'fingerprints'),
    rotation: recordIn(records, 'rotation'),
    settings: recordIn(records, 'settings'),
  };
  return findForeignKeys(keys, recorded, { isFresh: false });
}

/** Returns the record of the rotation that belongs to the keys, if there is one. */
export function rotationFor(
  authorities: Authorities,
  { records, evidence, nowMs }: { readonly records: Records; readonly evidence: Evidence; readonly nowMs: number },
): Rotation | undefined {
  const digest = digestOf(authorities);
  const recorded = [records, ...evidence.histories.map(({ values }) => values)]
    .flatMap((each) => recordIn(each, 'rotation') ?? [])
    .findLast(({ digests }) => digests.includes(digest));
  if (recorded !== undefined) return { ...recorded, stage: Math.max(recorded.stage, recorded.digests.indexOf(digest)) };
  // These keys may precede the first stage of the point's rotation, which other masters have reached.
  const own = recordIn(records, 'rotation');
  const isAhead = own?.stage === TRUSTED && !areReplacedSince(records, authorities);
  return continueRotation(authorities, nowMs) ?? (isAhead ? own : undefined);
}

/** Reports whether a rotation has dropped the CAs that were trusted at the point, or was about to delete its tokens. */
export function areReplacedSince(records: Records, authorities: Authorities): boolean {
  const rotation = recordIn(records, 'rotation');
  if (rotation?.digests.at(-1) === digestOf(authorities)) return rotation.isComplete !== true;
  return (
    successionOf(authorities).oldestMs > (recordIn(records, 'fingerprints')?.createdMs ?? Number.POSITIVE_INFINITY)
  );
}

/** Reports whether keys are of a rotation, or of a stage of it, that the store has not reached. */
export function areAheadOf(records: Records, authorities: Authorities): boolean {
  const rotation = recordIn(records, 'rotation');
  const stage = rotation?.digests.indexOf(digestOf(authorities)) ?? -1;
  if (rotation !== undefined && stage >= 0) return stage > rotation.stage;
  return (
    successionOf(authorities).newestMs > (recordIn(records, 'fingerprints')?.createdMs ?? Number.POSITIVE_INFINITY)
  );
}

/** Returns the revocations in the evidence that the records lack. */
export function findRevocations(records: Records, { files, histories }: Evidence, nowMs: number): Revocation[] {
  const stored = recordIn(records, 'revocations') ?? [];
  const found: Revocation[] = [];
  for (const list of [
    ...files.map(({ revocations }) => revocations),
    ...histories.map(({ values }) => recordIn(values, 'revocations') ?? []),
  ])
    found.push(...missingFrom([...stored, ...found], list, nowMs));
  return found;
}

/** Returns the IDs of the masters' join tokens in the records. */
export const tokenIdsIn = (records: Records): readonly string[] => idsUnder(records, RECORDS.tokens.key);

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
  const token = own && (parseJson(utf8Text(own.value)) as StoredToken | undefined);
  return own !== undefined && token?.sealedProofKey === undefined && own.modRevision <= head.revision;
}

const idsUnder = (records: Records, prefix: string): readonly string[] =>
  [...records.keys()].filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length));
