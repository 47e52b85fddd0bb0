import { ApiError } from '../errors.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { copyObject } from '../registry/object-meta.ts';
import { applyAllDefaults, bytesForStore } from '../registry/stored-form.ts';
import { readStoredObject } from '../registry/stored-object.ts';
import { validateChanged } from '../registry/validation.ts';
import { isArray, isObject, type Json, type KubeObject, ownOf } from '../scheme/json.ts';
import { prune } from '../scheme/prune.ts';
import { finish } from '../scheme/steps.ts';
import { hasSpace } from '../scheme/unknown-fields.ts';
import type { Fault } from '../store/unreadable.ts';
import { uncompilableFields } from './check-expressions.ts';

/** Why Keelson cannot use one key as it is. */
export interface Problem {
  readonly problem: 'unreadable' | 'not-served' | 'unknown-fields' | 'uncompilable' | 'changed' | 'invalid';
  readonly reason: string;
  /** Set if it is unreadable. */
  readonly fault?: Fault;
  /** The encryption key of an unreadable value, as in `aesgcm:key1`, `kms:vault` or `identity`. */
  readonly encryptedWith?: string;
  readonly fields?: readonly string[];
}

/**
 * Simulates an update that changes nothing. `versions` are the definitions of the resource, the storage version first.
 * Errors: UnreadableValue.
 */
export function checkObject(
  versions: readonly [ResourceDefinition, ...ResourceDefinition[]],
  value: Buffer,
): Problem | undefined {
  const [storage] = versions;
  const { object: old, unknown } = readStoredObject(storage, value);
  if (unknown.length > 0)
    return { problem: 'unknown-fields', reason: 'it can be read, but updates are rejected', fields: unknown };
  const definition = versions.find(({ group, version }) => old.apiVersion === `${group}/${version}`) ?? storage;
  const broken = uncompilableFields(definition, old);
  if (broken.length > 0)
    return { problem: 'uncompilable', reason: 'Keelson cannot compile these CEL expressions', fields: broken };
  return checkUpdate(definition, old);
}

/** Returns what an update without changes would lose or reject. Changes `old`. */
export function checkUpdate(definition: ResourceDefinition, old: KubeObject): Problem | undefined {
  const pruned = definition.builtIn ? [] : prune(old, definition.schema);
  if (pruned.length > 0)
    return { problem: 'changed', reason: "an update drops fields that its CRD's schema lacks", fields: pruned };
  applyAllDefaults(definition, old);
  (old.metadata ??= {}).resourceVersion = '1';
  const next = copyObject(old);
  definition.strategy.prepareForUpdate?.(next, old, 0);
  const fields: string[] = [];
  findLosses(withoutVersion(old), definition.builtIn ? storedAgain(definition, next) : next, '', fields);
  if (fields.length > 0) return { problem: 'changed', reason: 'an update changes or drops fields', fields };
  return invalidity(definition, next, old);
}

const storedAgain = (definition: ResourceDefinition, object: KubeObject): KubeObject =>
  readStoredObject(definition, bytesForStore(definition, object)).object;

function withoutVersion(object: KubeObject): KubeObject {
  const { resourceVersion: _, selfLink: __, ...metadata } = object.metadata ?? {};
  return { ...object, metadata };
}

/** Collects the paths at which `after` lacks or contradicts `before`. Added fields, such as defaults, lose nothing. */
function findLosses(before: Json | undefined, after: Json | undefined, path: string, found: string[]): void {
  if (before === after || before === undefined || before === null) return;
  if (isObject(before) && isObject(after)) {
    for (const [name, inner] of Object.entries(before))
      findLosses(inner, ownOf(after, name), path === '' ? name : `${path}.${name}`, found);
  } else if (isArray(before) && isArray(after) && before.length === after.length) {
    for (const [i, item] of before.entries()) findLosses(item, after[i], `${path}[${i}]`, found);
  } else if (hasSpace(found)) found.push(path);
}

function invalidity(definition: ResourceDefinition, next: KubeObject, old: KubeObject): Problem | undefined {
  try {
    finish(validateChanged(definition, next, old, undefined));
    return undefined;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    // The messages quote values.
    const fields = [...new Set((error.details?.causes ?? []).map(({ field = '' }) => field))];
    return { problem: 'invalid', reason: 'updates fail validation', fields };
  }
}
