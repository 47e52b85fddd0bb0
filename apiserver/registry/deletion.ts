import { conflict, type FieldError, fieldInvalid, fieldNotSupported, invalid } from '../errors.ts';
import { copyJson } from '../scheme/defaults.ts';
import { writeJson } from '../scheme/exact-json.ts';
import type { KubeObject } from '../scheme/json.ts';
import { isAmong } from '../scheme/lists.ts';
import type { ObjectMeta } from '../scheme/meta-v1.ts';
import type { ResourceDefinition } from './definition.ts';
import { finalizersOf, groupResource, LAST_TIME, metaOf, nextGeneration, timestamp } from './object-meta.ts';
import type { DeleteOptions } from './registry.ts';

/** The deletion state machine. Source: apiserver registry/rest/delete.go and generic/registry/store.go. */

const ORPHAN = 'orphan';
const FOREGROUND = 'foregroundDeletion';

export type DeletionStep =
  /** The object is removed now, and this is its final state. Watchers see that state first if `isMarked`. */
  | { readonly type: 'remove'; readonly object: KubeObject; readonly isMarked: boolean }
  /** The object stays in this state until its finalizers are removed and its grace period is over. */
  | { readonly type: 'mark'; readonly object: KubeObject }
  /** It is being deleted already and this request changes nothing. */
  | { readonly type: 'pending' };

/** Plans the effect of a deletion on an object in the state `old`, which is not changed. */
export function planDeletion(
  definition: ResourceDefinition,
  old: KubeObject,
  options: DeleteOptions,
  nowMs: number,
): DeletionStep {
  const object = copyJson(old);
  const { strategy } = definition;
  if (strategy.beginDeletion?.(object, nowMs)) {
    if (metaOf(old).deletionTimestamp !== undefined) return { type: 'pending' };
    metaOf(object).deletionTimestamp = timestamp(nowMs);
    // A namespace reads `orphanDependents: false` as a deletion in the foreground.
    const wanted = options.orphanDependents === false ? ({ propagationPolicy: 'Foreground' } as const) : options;
    if (isNamespace(definition)) setPropagationFinalizers(definition, object, wanted);
    return { type: 'mark', object };
  }
  const isGraceful = strategy.gracePeriodSeconds !== undefined && !hasNoGraceLeft(metaOf(old));
  const graceful = isGraceful ? shorten(definition, object, options, nowMs) : 0;
  if (graceful === 'pending') return { type: 'pending' };
  setPropagationFinalizers(definition, object, options);
  if (graceful > 0) return { type: 'mark', object };
  if (finalizersOf(object).length === 0)
    return { type: 'remove', object: isGraceful ? object : old, isMarked: isGraceful };
  if (!isGraceful) markAsDeleting(object, nowMs);
  return sameDeletion(object, old) ? { type: 'pending' } : { type: 'mark', object };
}

const hasNoGraceLeft = ({ deletionTimestamp = '', deletionGracePeriodSeconds }: ObjectMeta): boolean =>
  deletionTimestamp !== '' && (typeof deletionGracePeriodSeconds !== 'number' || deletionGracePeriodSeconds === 0);

const isNamespace = ({ group, kind }: ResourceDefinition): boolean => group === '' && kind === 'Namespace';

/** Checks the preconditions of a deletion. Errors: ApiError 409. */
export function checkDeletePreconditions(
  definition: ResourceDefinition,
  old: KubeObject,
  options: DeleteOptions,
): void {
  const { uid, resourceVersion } = options.preconditions ?? {};
  const { name = '', uid: actualUid = '', resourceVersion: actualVersion = '' } = metaOf(old);
  const reject = (what: string, wanted: string, actual: string, fate: string): never => {
    if (isNamespace(definition)) {
      const why = `Precondition failed: ${what} in precondition: ${wanted}, ${what} in object meta: ${actual}`;
      throw conflict(groupResource(definition), name, why);
    }
    const why = `the ${what} in the precondition (${wanted}) does not match the ${what} in record (${actual}). The object might have been ${fate}`;
    throw conflict({ group: definition.group, resource: definition.kind }, name, why);
  };
  if (uid !== undefined && uid !== actualUid) reject('UID', uid, actualUid, 'deleted and then recreated');
  if (resourceVersion !== undefined && resourceVersion !== actualVersion)
    reject('ResourceVersion', resourceVersion, actualVersion, 'modified');
}

/** Errors: ApiError 422 on DeleteOptions. */
export function validateDeleteOptions(options: DeleteOptions): void {
  const errors: FieldError[] = [];
  const policy: string | undefined = options.propagationPolicy;
  if (policy !== undefined && options.orphanDependents !== undefined) {
    errors.push(
      fieldInvalid('propagationPolicy', policy, 'orphanDependents and deletionPropagation cannot be both set'),
    );
  }
  if (policy !== undefined && !['Foreground', 'Background', 'Orphan'].includes(policy)) {
    errors.push(fieldNotSupported('propagationPolicy', policy, ['Foreground', 'Background', 'Orphan', 'nil']));
  }
  if (errors.length > 0) throw invalid({ group: 'meta.k8s.io', kind: 'DeleteOptions' }, '', errors);
}

/**
 * Reports whether an update removes a terminating object by removing its last finalizer. Source:
 * ShouldDeleteDuringUpdate.
 */
export function goesWithUpdate(definition: ResourceDefinition, next: KubeObject, old: KubeObject): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds = 0 } = metaOf(old);
  if (deletionTimestamp === undefined || finalizersOf(next).length > 0) return false;
  if (deletionGracePeriodSeconds > 0) return false;
  return definition.strategy.isFinalized?.(next) ?? true;
}

/**
 * Marks the object and returns the effective grace period in seconds, or 'pending' if an earlier deletion remains in
 * effect.
 */
function shorten(
  definition: ResourceDefinition,
  object: KubeObject,
  options: DeleteOptions,
  nowMs: number,
): number | 'pending' {
  const metadata = metaOf(object);
  const requested = options.gracePeriodSeconds === undefined ? undefined : safeSeconds(options.gracePeriodSeconds);
  const { deletionTimestamp: deletion = '' } = metadata;
  if (deletion === '') {
    const wanted = requested === undefined || requested >= 0 ? requested : 1;
    const granted = safeSeconds(definition.strategy.gracePeriodSeconds?.(object, wanted) ?? 0);
    raiseGeneration(metadata);
    metadata.deletionTimestamp = timestamp(nowMs + granted * 1000);
    metadata.deletionGracePeriodSeconds = granted;
    return granted;
  }
  const { deletionGracePeriodSeconds: current = 0 } = metadata;
  if (requested === undefined) return 'pending';
  let period = requested < 0 ? 1 : requested;
  if (period >= current) return 'pending';
  // A time that was cut off does not reveal when the deletion began.
  let until = (deletion === LAST_TIME ? nowMs : Date.parse(deletion) - current * 1000) + period * 1000;
  if (until < nowMs) {
    until = nowMs;
    if (period !== 0) period = 1;
  }
  metadata.deletionTimestamp = timestamp(until);
  metadata.deletionGracePeriodSeconds = period;
  return period;
}

/** Converts an int64, which may be a bigint or already rounded beyond its range, to an exact number. */
const safeSeconds = (seconds: number): number => Math.min(Math.trunc(Number(seconds)), Number.MAX_SAFE_INTEGER);

/**
 * Sets the finalizers that control how the garbage collector treats the dependents. Source:
 * deletionFinalizersForGarbageCollection.
 */
function setPropagationFinalizers(definition: ResourceDefinition, object: KubeObject, options: DeleteOptions): void {
  const before = finalizersOf(object);
  const wanted = propagationOf(definition, before, options);
  const orphan = wanted === 'Orphan';
  const foreground = wanted === 'Foreground';
  const after = before.filter((finalizer) => finalizer !== ORPHAN && finalizer !== FOREGROUND);
  if (orphan) after.push(ORPHAN);
  if (foreground) after.push(FOREGROUND);
  if (after.length === 0) delete metaOf(object).finalizers;
  else if (after.length !== before.length || before.some((f) => !isAmong(after, f))) metaOf(object).finalizers = after;
}

/** Returns the propagation policy: from the options, else the existing finalizers, else the resource's default. */
function propagationOf(
  { strategy }: ResourceDefinition,
  finalizers: readonly string[],
  { orphanDependents, propagationPolicy }: DeleteOptions,
): NonNullable<DeleteOptions['propagationPolicy']> {
  if (strategy.dependents === 'None') return 'Background';
  if (orphanDependents !== undefined) return orphanDependents ? 'Orphan' : 'Background';
  if (propagationPolicy !== undefined) return propagationPolicy;
  const given = finalizers.find((finalizer) => finalizer === ORPHAN || finalizer === FOREGROUND);
  if (given !== undefined) return given === ORPHAN ? 'Orphan' : 'Foreground';
  return strategy.dependents ?? 'Background';
}

function markAsDeleting(object: KubeObject, nowMs: number): void {
  const metadata = metaOf(object);
  const { deletionTimestamp: deletion = '' } = metadata;
  if (deletion === '') raiseGeneration(metadata);
  if (deletion === '' || Date.parse(deletion) > nowMs) metadata.deletionTimestamp = timestamp(nowMs);
  metadata.deletionGracePeriodSeconds = 0;
}

/** Increments the generation, if the kind has one, because starting a deletion changes the desired state. */
function raiseGeneration(metadata: ObjectMeta): void {
  const { generation = 0 } = metadata;
  if (generation > 0) metadata.generation = nextGeneration(generation);
}

const sameDeletion = (a: KubeObject, b: KubeObject): boolean => writeJson(metaOf(a)) === writeJson(metaOf(b));
