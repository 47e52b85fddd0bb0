import { isEmpty, pathText } from '../../apiserver/apply/field-set.ts';
import { expired, tooLarge } from '../../apiserver/errors.ts';
import { sameJson } from '../../apiserver/patch/json-patch.ts';
import { at, type KubeObject } from '../../apiserver/scheme/json.ts';
import { finishedSince } from '../forecast/finished-work.ts';
import { keepPolicyOf } from '../forecast/keep-policies.ts';
import { harmText, RUNS_AGAIN } from '../harms.ts';
import { PAST_LIMITS } from '../limits.ts';
import { isKind, type Located } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import type { Harm, RevertAction } from '../reports.ts';
import type { Point } from '../span.ts';
import { isRevokedToken } from '../tokens.ts';
import { isRecord } from '../undelete/helm.ts';
import { hasController, isTerminating, isUnfinished } from '../undelete/item.ts';
import { isRoutine } from '../undelete/routine.ts';
import { findReassigned } from './assigned.ts';
import { type Autoscalers, REPLICAS, type Scaler } from './autoscalers.ts';
import { isOfRunningSet, replacedClaim } from './claims.ts';
import { isProvisioned, usersOf, writerOfVersion } from './owners.ts';
import { contentOf, undoChange, withFormerManagers } from './undo.ts';

/** The changes to reverse. */
export interface Period {
  readonly then: Point;
  readonly end: Point;
  readonly manager: string | undefined;
  readonly allowed: readonly Harm[];
  readonly autoscalers: Autoscalers;
}

/** One object at the start and the end of the period, and now. */
export interface States {
  readonly place: Located;
  readonly before: KubeObject | undefined;
  readonly after: KubeObject | undefined;
  readonly current: KubeObject | undefined;
}

export interface Step {
  readonly action: RevertAction;
  readonly notes: readonly string[];
  readonly harms?: readonly Harm[];
  readonly wanted?: KubeObject;
}

const step = (action: RevertAction, ...notes: readonly string[]): Step => ({ action, notes });
const GENERATED = step('none', 'a controller manages it');
const UNCHANGED = step('none');
const uidOf = (object: KubeObject | undefined): string | undefined => object?.metadata?.uid;

/** Decides how to reverse the changes of one object. Errors: ApiError. */
export async function stepFor(query: PastQuery, period: Period, states: States): Promise<Step> {
  const { place, current } = states;
  const [before, after] = [states.before, states.after].map((one) => (one && isTerminating(one) ? undefined : one));
  if (before === undefined) {
    const created = states.after;
    const isNew = created !== undefined && uidOf(created) !== uidOf(states.before);
    const isBack = created !== undefined && after !== undefined;
    if (!(isNew || isBack) || current === undefined || uidOf(current) !== uidOf(created)) return UNCHANGED;
    return undoCreation(query, period, { place, after: created, current });
  }
  const isDeleted = after === undefined || (current !== undefined && isUnfinished(current) && !isUnfinished(before));
  const isHook = before.metadata?.annotations?.['helm.sh/hook'] !== undefined;
  const replaced = replacedClaim(states, period.manager);
  if (replaced !== undefined) return step('blocked', replaced);
  if (!isDeleted && hasController(after) && !hasController(before) && period.manager === undefined)
    return step('keep', 'a controller has adopted it since');
  const isManaged = isDeleted
    ? isGenerated(place, before) && !(await isOfRunningSet(query, place, before))
    : hasController(after) || isHook || isKind(place, 'Lease');
  if (isManaged) return GENERATED;
  const planned = isDeleted
    ? undoDeletion(period, before, current)
    : withReassigned(await undoUpdates(query, period, { place, before, after, current }), states, period);
  if (planned.action !== 'update' && planned.action !== 'undelete') return planned;
  if (current !== undefined && isTerminating(current))
    return step('blocked', 'it is still being deleted; keelson undelete explains how to get it back');
  const home = isKind(place, 'Namespace') ? place.name : place.namespace;
  const { objects, past } = query;
  // The new namespace may belong to others, who must not get the old one's data.
  if (
    home !== '' &&
    (await objects.namespaceUid(home, past.now)) &&
    !(await objects.isSameNamespace(home, period.then))
  )
    return step('blocked', 'its namespace was deleted, and another one has that name now');
  if (current === undefined && !period.allowed.includes('tokens') && (await isRevokedToken(query, place, before)))
    return { ...step('skip', `not undeleted: ${harmText('tokens')}`), harms: ['tokens'] };
  const finished = current === undefined ? await finishedSince(query, place, before) : undefined;
  if (finished === undefined) return planned;
  if (period.allowed.includes('rerun')) return step('undelete', ...planned.notes, RUNS_AGAIN);
  // The cleanup of finished work is not a change that a user wants reversed.
  return {
    ...step(isRoutine(place, finished) ? 'keep' : 'skip', `not undeleted: ${harmText('rerun')}`),
    harms: ['rerun'],
  };
}

const isGenerated = (place: Located, object: KubeObject): boolean =>
  isRoutine(place, object) && !isRecord(place, object);

/** Reports the fields that no update can take back. The revert is incomplete if a user has chosen one of them. */
function withReassigned(planned: Step, { place, before = {}, after = {}, current }: States, { manager }: Period): Step {
  const isSelected = manager === undefined || usersOf(after).has(manager);
  if (current === undefined || uidOf(current) !== uidOf(after) || !isSelected) return planned;
  const fields = findReassigned(place.definition, { before, after, current });
  if (fields.length === 0) return planned;
  const names = fields.map(({ name }) => `spec.${name}`).join(', ');
  const holdsData = isKind(place, 'PersistentVolume', 'PersistentVolumeClaim');
  const remedy = holdsData ? '' : '; if nothing else uses the earlier value, delete this one and revert again';
  const notes = [...planned.notes, `${names} cannot be changed back${remedy}`];
  if (planned.action === 'update' || planned.action === 'blocked') return { ...planned, notes };
  return step(fields.some(({ isChosen }) => isChosen) ? 'blocked' : 'keep', ...notes);
}

async function undoCreation(
  query: PastQuery,
  period: Period,
  { place, after, current }: { readonly place: Located; readonly after: KubeObject; readonly current: KubeObject },
): Promise<Step> {
  if (isGenerated(place, after) || isProvisioned(after)) return GENERATED;
  const { manager } = period;
  if (manager !== undefined) {
    if (!usersOf(after).has(manager)) return UNCHANGED;
    const [first = after] = await versionsOf(query, period, place, after);
    if (writerOfVersion(place.definition, undefined, first)?.manager !== manager)
      return step('keep', 'another manager has created it since');
  }
  if (isTerminating(current)) return step('keep', 'it is still being deleted');
  const policy = keepPolicyOf(current);
  return policy === undefined ? step('delete') : step('keep', `it asks to be kept, with ${policy}`);
}

function undoDeletion({ manager }: Period, before: KubeObject, current: KubeObject | undefined): Step {
  const users = usersOf(before);
  if (manager !== undefined && !users.has(manager)) return UNCHANGED;
  if (current !== undefined && uidOf(current) !== uidOf(before))
    return step('blocked', 'another object has this name now');
  if (current !== undefined && !isUnfinished(current) && !isTerminating(current)) return UNCHANGED;
  if (manager === undefined) return step('undelete');
  const unknown = 'the store does not record who deleted it';
  return users.size === 1 ? step('undelete', unknown) : step('keep', `${unknown}, and it had other managers`);
}

async function undoUpdates(
  query: PastQuery,
  period: Period,
  { place, before, after, current }: States & { readonly before: KubeObject; readonly after: KubeObject },
): Promise<Step> {
  const { definition } = place;
  const { manager } = period;
  if (current === undefined) return UNCHANGED;
  if (sameJson(contentOf(before), contentOf(after))) {
    const wanted = sameJson(contentOf(before), contentOf(current)) ? withFormerManagers(before, current) : undefined;
    return wanted
      ? { ...step('update', 'an interrupted revert has yet to return its fields to their managers'), wanted }
      : UNCHANGED;
  }
  if (uidOf(current) !== uidOf(after)) return step('keep', 'it was replaced later');
  if (before.apiVersion !== current.apiVersion)
    return step('blocked', `it was stored as ${before.apiVersion}, and is now stored as ${current.apiVersion}`);
  const versions = [before, ...(manager === undefined ? [after] : await versionsOf(query, period, place, after))];
  const notes = new Set<string>();
  const scalers = new Set<Scaler | undefined>();
  let wanted = current;
  let isOverwritten = false;
  let wasReverted = false;
  for (let i = versions.length - 1; i > 0; i--) {
    const change = { before: versions[i - 1] ?? before, after: versions[i] ?? after, current: wanted };
    const writer = manager === undefined ? undefined : writerOfVersion(definition, change.before, change.after);
    wasReverted ||= writer !== undefined && isEmpty(writer.fields);
    const scaler = await period.autoscalers.scalerOf(place, change.before, change.after);
    // The writes of an autoscaler are reversed with its creation.
    if (writer?.manager !== manager && scaler !== 'deleted') continue;
    scalers.add(scaler);
    const replicas = scaler && (scaler === 'old' || scaler === 'new' ? { scaled: REPLICAS } : { freed: REPLICAS });
    const { object, controlled, overwritten } = undoChange(definition, change, manager, replicas);
    wanted = object;
    for (const path of controlled) notes.add(`${pathText(path).slice(1)} stays: a controller manages it`);
    for (const path of wasReverted ? [] : overwritten) {
      notes.add(`${pathText(path).slice(1)} stays: it was changed again later`);
      isOverwritten = true;
    }
    await query.objects.yieldTurn();
  }
  if (scalers.has('new'))
    notes.add('its autoscaler was created since; delete that, or select it with --delete-created');
  if (sameJson(contentOf(wanted), contentOf(current)))
    return step(scalers.has('new') ? 'blocked' : isOverwritten || scalers.has('old') ? 'keep' : 'none', ...notes);
  if (uidOf(before) !== uidOf(current)) notes.add('it was deleted and created again, and keeps its new UID');
  if (
    isKind(place, 'CronJob') &&
    ['suspend', 'schedule'].some((name) => at(wanted, 'spec', name) !== at(current, 'spec', name)) &&
    !at(wanted, 'spec', 'suspend')
  )
    notes.add('it may start a missed run at once');
  return { action: 'update', notes: [...notes], wanted };
}

/**
 * Returns the versions of an object in the period, oldest first. Of several with the same content, only the first and
 * the last are kept. Errors: ApiError 410, 413.
 */
async function versionsOf(
  { past, objects }: PastQuery,
  { then, end }: Period,
  { definition, key }: Located,
  last: KubeObject,
): Promise<readonly KubeObject[]> {
  const versions: KubeObject[] = [];
  let sizeBytes = 0;
  for await (const { value, since = 0 } of past.states(key, end)) {
    const object = value && since > then.revision ? await objects.shown(definition, value) : undefined;
    if (typeof object === 'string') throw expired(`a version of ${definition.plural} is needed, but ${object}`);
    if (object === undefined || uidOf(object) !== uidOf(last)) return versions.reverse();
    const content = contentOf(object);
    if (versions.length > 1 && versions.slice(-2).every((one) => sameJson(contentOf(one), content))) versions.pop();
    else sizeBytes += value?.value.length ?? 0;
    if (sizeBytes > PAST_LIMITS.versionBytes) throw tooLarge('an object has too many versions: name a later time');
    versions.push(object);
  }
  throw expired(`cannot find the changes of the manager: ${past.endText()}`);
}
