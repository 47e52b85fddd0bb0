import type { UndeleteRules } from '../../apiserver/registry/definition.ts';
import { writeJson } from '../../apiserver/scheme/exact-json.ts';
import { type KubeObject, textAt } from '../../apiserver/scheme/json.ts';
import { Forecast } from '../forecast/forecast.ts';
import { harmText } from '../harms.ts';
import { isKind, type Located, objectName } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import { type Harm, isWrite, type RevertStep } from '../reports.ts';
import type { Point } from '../span.ts';
import { isRecord, releaseOf } from '../undelete/helm.ts';
import type { States, Step } from './step.ts';

/** A step, and the facts by which it is ordered and combined with others. */
export interface Entry {
  readonly place: Located;
  readonly report: RevertStep;
  /** The result of an update or an undelete. */
  readonly next: KubeObject | undefined;
  readonly uid: string | undefined;
  /** The UIDs of the objects with which it comes and goes. */
  readonly owners: readonly string[];
  /** The release of which the object is a record. */
  readonly recordOf: string | undefined;
}

/** Returns the entry of an object's step. */
export function entryOf({ place, before, current }: States, { wanted, ...step }: Step): Entry {
  const { action } = step;
  const object = current ?? before ?? {};
  const { uid, ownerReferences = [] } = object.metadata ?? {};
  const report = {
    ...objectName(place),
    ...step,
    ...(current && (action === 'update' || action === 'delete') && { current }),
    ...(wanted && { wanted: writeJson(wanted) }),
  };
  const claim = isKind(place, 'PersistentVolume') ? [textAt(object, 'spec', 'claimRef', 'uid')] : [];
  const owners = [...ownerReferences.map((owner) => owner.uid), ...claim];
  const recordOf = isRecord(place, object) ? releaseOf(place, object) : undefined;
  return { place, report, next: action === 'undelete' ? before : wanted, uid, owners, recordOf };
}

/** Orders the steps, drops those that others imply, adds their consequences, and skips the harmful ones. Errors: ApiError. */
export async function arrange(
  query: PastQuery,
  all: readonly Entry[],
  {
    deleteCreated,
    allowed,
    since,
  }: { readonly deleteCreated: boolean; readonly allowed: readonly Harm[]; readonly since: Point },
): Promise<readonly RevertStep[]> {
  const entries = all.toSorted((a, b) => rankOf(a) - rankOf(b));
  const actions = new Map(
    entries.flatMap(({ place, uid, report }) => [place.key, uid].map((id) => [id, report.action])),
  );
  const isImplied = ({ place, owners, report: { action } }: Entry): boolean =>
    (action === 'undelete' || action === 'delete') &&
    [...query.objects.containersOf(place).map(({ key }) => key), ...owners].some((id) => actions.get(id) === action);
  const created = entries.filter(({ report }) => report.action === 'delete');
  const deleted = deleteCreated ? created : [];
  // Helm takes the newest record for the release's state. While that stays, the older ones must stay superseded.
  const upgraded = new Set(created.flatMap(({ recordOf }) => recordOf ?? []));
  const whyKept = ({ recordOf = '', report }: Entry): string | undefined => {
    if (upgraded.has(recordOf)) return 'Helm reports the newer release unless you add --delete-created';
    return report.action === 'delete' ? 'it was created since; --delete-created deletes it' : undefined;
  };
  const forecast = new Forecast(query, { allowed, since, selected: new Set(deleted.map(({ place }) => place.key)) });
  const steps = new Map<Entry, RevertStep>();
  for (const entry of entries.filter((one) => !isImplied(one))) {
    const note = deleteCreated ? undefined : whyKept(entry);
    steps.set(
      entry,
      note ? { ...objectName(entry.place), action: 'keep', notes: [note] } : await assess(forecast, entry),
    );
    await query.objects.yieldTurn();
  }
  // An object needs a step of its own if its container is skipped, or if it has another owner.
  for (const entry of deleted.filter(isImplied))
    if (!(await forecast.isGone(entry.place))) steps.set(entry, await assess(forecast, entry));
  return entries.flatMap((entry) => steps.get(entry) ?? []);
}

async function assess(forecast: Forecast, { place, report, next }: Entry): Promise<RevertStep> {
  if (!isWrite(report)) return report;
  if (report.action === 'undelete' && next !== undefined) forecast.restore(place, next);
  const verdict = await forecast.assess(place, next);
  if (verdict.harms.length === 0) return { ...report, ...verdict };
  return {
    ...objectName(place),
    action: 'skip',
    notes: verdict.harms.map((harm) => `not ${report.action}d: ${harmText(harm)}`),
    ...verdict,
  };
}

const WAVES: readonly UndeleteRules['wave'][] = ['containers', 'prerequisites', 'data', 'services', undefined, 'last'];

/**
 * Changes of webhooks, quotas and other restrictions come first, because they may reject the rest. Objects then follow
 * those that they need, deletions follow their last users, and Helm's records end the revert.
 */
function rankOf({ place, report: { action }, recordOf }: Entry): number {
  const wave = place.definition.undelete?.wave;
  if (recordOf !== undefined) return 2 * WAVES.length + (action === 'delete' ? 2 : 1);
  if (wave === 'last' && action !== 'undelete') return -1;
  return action === 'delete' ? 2 * WAVES.length - WAVES.indexOf(wave) : WAVES.indexOf(wave);
}
