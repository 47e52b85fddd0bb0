import { BoundedMap } from '../../base/bounded-map.ts';
import type { JsonObject } from '../scheme/json.ts';
import { SCHEME_LIMITS } from '../scheme/limits.ts';
import { fieldSetCharacters, shareFieldSet } from '../scheme/shared-field-sets.ts';
import type { Steps } from '../scheme/steps.ts';
import { type FieldSet, isSameSet, sorted } from './field-set.ts';

/** How many sets are compared with a new one, the size of all remembered sets, and the largest set that is remembered. */
const LIMITS = { sets: 4, bytes: 2 * 1024 * 1024, characters: 32 * 1024 } as const;

/**
 * Each manager's most recent sets. A program's writes usually have the same fields. They are compared as they were
 * built, because subsets that both have from `wholeSet` are then identical.
 */
const recent = new BoundedMap<readonly { readonly built: FieldSet; readonly stored: JsonObject }[]>(LIMITS.bytes);

/**
 * Returns the stored form of a set: sorted, and shared by all objects with an equal one. `manager` identifies the set's
 * owner and its object's kind.
 */
export function* storedSet(fields: FieldSet, manager: string): Steps<JsonObject> {
  if (Object.isFrozen(fields)) return shareFieldSet(sorted(fields) as JsonObject);
  const known = recent.get(manager) ?? [];
  const equal = known.find(({ built }) => isSameSet(built, fields));
  if (equal !== undefined) return equal.stored;
  const inOrder = sorted(fields);
  yield;
  const stored = shareFieldSet(inOrder as JsonObject);
  yield;
  if (manager.length + fieldSetCharacters(stored) > LIMITS.characters) return stored;
  const sets = [{ built: fields, stored }, ...known.slice(0, LIMITS.sets - 1)];
  const characters = sets.reduce((sum, set) => sum + fieldSetCharacters(set.stored), 0);
  recent.adopt(manager, sets, characters * SCHEME_LIMITS.fieldSetBytesPerCharacter);
  return stored;
}
