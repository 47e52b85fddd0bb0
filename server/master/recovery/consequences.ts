/** Connects the forecast of `history/recovery` to the point and to the histories that have continued after it. */

import { valueBuffer } from '../../../apiserver/store/object-store.ts';
import type { Archive } from '../../../backup/archive.ts';
import { readNewestValues } from '../../../backup/read/newest-values.ts';
import { messageOf } from '../../../base/error-message.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Allowed } from '../../../history/recovery/corrector.ts';
import { forecastRestore, type LaterHistory, type RestoreForecast } from '../../../history/recovery/forecast.ts';
import type { LaterState } from '../../../history/recovery/later-state.ts';
import type { StoredState } from '../../../history/recovery/stored-point.ts';
import type { KeyValue } from '../../../proto/gen/etcd.ts';
import type { Host } from '../../host/host.ts';
import { using, withTimeout } from '../../host/wait.ts';
import { kmsOn, storePrefixOf, transformersOf } from '../settings/stored-secrets.ts';
import { GENERATION } from '../state/generation/records.ts';
import { releaseIn } from '../state/settings/release.ts';
import type { History } from './evidence.ts';
import { droppedObjects, type GenerationPlan, lostHistories, storedGeneration } from './plan.ts';
import { readerOf, type StoreView } from './point.ts';

/** How a history of the evidence is read again. */
export type Origin =
  | { readonly useArchive: <T>(work: (archive: Archive) => Promise<T>, timeoutMs: number) => Promise<T> }
  | { readonly connect: () => KvClient };

/** The two states of a forecast. */
export interface Sources {
  readonly host: Host;
  readonly store: StoreView;
  originOf(history: History): Origin | undefined;
}

/** Returns what the plan does to volumes, work, operators, nodes and access. After a failure, it asks for a pause. */
export async function findConsequences(
  plan: GenerationPlan,
  sources: Sources,
  allowed: Allowed,
): Promise<RestoreForecast> {
  try {
    const histories = laterHistories(plan).map((history) => ({
      ...readerFor(history, plan.point.revision, sources),
      branchRevision: plan.source.kind === 'resume' ? storedGeneration(history.values).pointRevision : undefined,
      forkRevision: forkOf(history, plan),
    }));
    return await forecastRestore(storedStateOf(sources.store, { ...sources, settings: plan.settings }), {
      ...allowed,
      histories,
      gap: findGap(plan),
      isUnread: plan.evidence.unchecked.length > 0,
      isUnrecorded: isUnrecorded(plan),
      release: releaseIn(plan.settings.values),
      dropped: droppedObjects(plan),
    });
  } catch (error) {
    const unknown = [
      `no forecast could be made, so no volume is protected, and finished work and deleted tokens may return (see docs/reference/recovery-plan.md#if-the-forecast-fails before you resume the controllers): ${messageOf(error)}`,
    ];
    return { effects: [], kinds: [], unknown, keptVolumes: [], corrections: [], needsPause: true };
  }
}

/** Returns the objects in a store as the forecast reads them. Errors: UsageError. */
export const storedStateOf = (
  store: StoreView,
  { host, settings }: Pick<Sources, 'host'> & Pick<GenerationPlan, 'settings'>,
): StoredState => ({
  prefix: storePrefixOf(settings),
  transformerOf: transformersOf(settings, kmsOn(host)),
  clock: host.clock,
  async *read(range) {
    for await (const row of store.range(range)) yield valueIn(row);
  },
});

const valueIn = (row: KeyValue) => ({ key: row.key, revision: row.modRevision, value: valueBuffer(row) });

/**
 * Returns the histories that have writes after the point. A master's data counts only if no timeline reaches it,
 * because the archive is at most seconds behind the masters.
 */
function laterHistories(plan: GenerationPlan): readonly History[] {
  const lost = lostHistories(plan).toReversed();
  const timelines = lost.filter(({ timeline }) => timeline !== undefined);
  const isUnarchived = ({ fromRevision }: History): boolean =>
    timelines.every(({ head }) => head.revision < fromRevision);
  return [...lost.filter(isUnarchived).slice(0, 1), ...timelines];
}

/** Returns the last revision that a history may share with the point, unless it is of the point's generation. */
function forkOf({ values }: History, plan: GenerationPlan): number | undefined {
  const { id } = storedGeneration(plan.point.records);
  if (!values.has(GENERATION.key) || storedGeneration(values).id === id) return undefined;
  // It may descend from the point's generation through the others.
  const others = lostHistories(plan).map((each) => storedGeneration(each.values));
  return Math.min(...others.flatMap((each) => (each.id === id ? [] : (each.pointRevision ?? []))));
}

/** An archive that ends before a snapshot says nothing about the time after it. */
const isCovered = ({ evidence, source, point }: GenerationPlan): boolean =>
  evidence.histories.some(({ head }) => source.kind !== 'restore' || head.revision >= point.revision);

/** Reports whether the point is a snapshot, and nothing has recorded the time after it. */
export const isUnrecorded = (plan: GenerationPlan): boolean =>
  plan.source.kind === 'restore' && plan.evidence.unchecked.length === 0 && !isCovered(plan);

function findGap(plan: GenerationPlan): string | undefined {
  const { unchecked, unknown, lacksKey } = plan.evidence;
  if (isCovered(plan) && unchecked.length + unknown.length === 0 && !lacksKey) return undefined;
  return 'the newest state is not available. Check for volumes and nodes that were added or removed after the point, and for access that was revoked';
}

function readerFor(history: History, after: number, { host, originOf }: Sources): LaterHistory {
  const read: LaterHistory['read'] = (state, timeoutMs) => {
    const origin = originOf(history);
    if (origin === undefined) throw new Error('it cannot be opened');
    const stop = new AbortController();
    const add: LaterState['add'] = (change) => {
      stop.signal.throwIfAborted();
      state.add(change);
    };
    const reading =
      'connect' in origin
        ? using(origin.connect(), (kv) => readMaster(kv, { prefixes: state.prefixes, add }))
        : origin.useArchive((archive) => readTimeline(archive, history, { after, add }), timeoutMs);
    return withTimeout(host.clock, timeoutMs, reading, () => {
      throw new Error('it takes too long');
    }).finally(() => stop.abort());
  };
  return { place: history.place, read };
}

type Reading = ReturnType<LaterHistory['read']>;

async function readMaster(kv: KvClient, { prefixes, add }: Pick<LaterState, 'prefixes' | 'add'>): Reading {
  for (const prefix of prefixes) for await (const row of readerOf(kv)(prefix)) add(valueIn(row));
  return { isComplete: true };
}

async function readTimeline(
  archive: Archive,
  history: History,
  { after, add }: Pick<LaterState, 'add'> & { readonly after: number },
): Reading {
  const timeline = (await archive.timelines()).find(({ id }) => id === history.timeline?.id);
  if (timeline === undefined) throw new Error('it was removed');
  const { isComplete, damage } = await readNewestValues(archive, await archive.list(timeline, (all) => all.at(-1)), {
    prefixes: [],
    after,
    onWrite: (row, { revision, isDeletion }) =>
      add({ key: row.key, revision, value: isDeletion ? undefined : valueBuffer(row) }),
  });
  return { isComplete, ...(damage[0] && { fault: damage[0].message }) };
}
