import type { CronJob } from '../../apiserver/api/batch/cron-job.ts';
import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import { finishedSince, lastStateOf } from '../forecast/finished-work.ts';
import { Forecast } from '../forecast/forecast.ts';
import { harmText, RUNS_AGAIN } from '../harms.ts';
import { PAST_LIMITS } from '../limits.ts';
import { isKind } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import type { Harm } from '../reports.ts';
import { isRevokedToken } from '../tokens.ts';
import { type Item, settle } from './item.ts';

/** Skips the Jobs and Pods that have finished after the restored point, and keeps CronJobs from repeating a run. */
export async function skipFinished(query: PastQuery, items: readonly Item[], allowed: readonly Harm[]): Promise<void> {
  for (const item of items) {
    if (item.todo !== 'create') continue;
    if (isKind(item, 'CronJob')) {
      const time = ((await lastStateOf(query, item, item.object)) as CronJob | undefined)?.status.lastScheduleTime;
      if (time) (item.object as CronJob).status.lastScheduleTime = time;
    }
    if ((await finishedSince(query, item, item.object)) === undefined) continue;
    if (allowed.includes('rerun')) item.notes.push(RUNS_AGAIN);
    else {
      item.verdict = { harms: ['rerun'] };
      settle(item, 'skipped', harmText('rerun'));
    }
  }
}

/** Skips the tokens that were deleted on their own, which is how one revokes them. */
export async function skipRevoked(query: PastQuery, items: readonly Item[]): Promise<void> {
  for (const item of items) {
    if (item.todo !== 'create' || !(await isRevokedToken(query, item, item.object))) continue;
    item.verdict = { harms: ['tokens'] };
    settle(item, 'skipped', harmText('tokens'));
  }
}

/** Records the consequences of each item, and skips those that do harm. Reports whether it has skipped any. */
export async function skipHarmful(
  query: PastQuery,
  items: readonly Item[],
  allowed: readonly Harm[],
): Promise<boolean> {
  const restored = items.filter(({ todo }) => todo === 'create');
  const selected = new Set(restored.map(({ key }) => key));
  const forecast = new Forecast(query, { allowed, selected, since: query.past.now });
  for (const item of restored) forecast.restore(item, item.object);
  for (const [i, item] of restored.entries()) {
    const verdict = await forecast.assess(item, item.object);
    item.verdict = verdict.consequences.length + verdict.hidden > 0 ? verdict : {};
    if (verdict.harms.includes('data-loss')) adviseClaim(item, items);
    for (const harm of verdict.harms) settle(item, 'skipped', harmText(harm));
    if (i % PAST_LIMITS.objectsPerTurn === 0) await query.objects.yieldTurn();
  }
  return restored.some(({ todo }) => todo !== 'create');
}

/** A volume that returns without its claim is reclaimed, so the flag that allows that must not be the only advice. */
function adviseClaim(item: Item, items: readonly Item[]): void {
  const claim = isKind(item, 'PersistentVolume') ? (item.object as PersistentVolume).spec.claimRef : undefined;
  if (claim === undefined) return;
  const title = `its claim ${claim.namespace}/${claim.name}`;
  const planned = items.find(({ uid }) => uid === claim.uid);
  if (planned === undefined) item.notes.unshift(`to keep its disk, undelete ${title} instead`);
  else if (planned.outcome === 'skipped')
    item.notes.unshift(`${title} does not return; to keep its disk, create another volume for that`);
}
