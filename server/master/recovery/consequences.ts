/** Connects the forecast of `apiserver/past/restore` to the point and to the histories that have continued after it. */

import { forecastRestore, type LaterHistory, type RestoreForecast } from '../../../apiserver/past/restore/forecast.ts';
import type { LaterState } from '../../../apiserver/past/restore/later-state.ts';
import type { KeyRange } from '../../../apiserver/past/span.ts';
import { valueBuffer } from '../../../apiserver/store/object-store.ts';
import type { Archive } from '../../../backup/archive.ts';
import { readNewestValues } from '../../../backup/read/newest-values.ts';
import { messageOf } from '../../../base/error-message.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { KeyValue } from '../../../proto/gen/etcd.ts';
import type { Host } from '../../host/host.ts';
import { using, withTimeout } from '../../host/wait.ts';
import { kmsOn, storePrefixOf, transformersOf } from '../settings/stored-secrets.ts';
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

/** Returns what the plan does to volumes, work, operators, nodes and access. It never fails. */
export async function findConsequences(plan: GenerationPlan, sources: Sources): Promise<RestoreForecast> {
  const { host, store } = sources;
  async function* read(range: KeyRange) {
    for await (const row of store.range(range)) yield valueIn(row);
  }
  try {
    const histories = laterHistories(plan).map((history) => ({
      ...readerFor(history, plan.point.revision, sources),
      branchRevision: plan.source.kind === 'resume' ? storedGeneration(history.values).pointRevision : undefined,
    }));
    const transformerOf = transformersOf(plan.settings, kmsOn(host));
    return await forecastRestore(
      { prefix: storePrefixOf(plan.settings), transformerOf, read, clock: host.clock },
      { histories, gap: findGap(plan), dropped: droppedObjects(plan) },
    );
  } catch (error) {
    const unknown = [`no forecast could be made, and no volume is protected: ${messageOf(error)}`];
    return { effects: [], kinds: [], unknown, keptVolumes: [], needsPause: false };
  }
}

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

function findGap({ evidence, source, point }: GenerationPlan): string | undefined {
  const { histories, unchecked, unknown, lacksKey } = evidence;
  // An archive that ends before a snapshot says nothing about the time after it.
  const isCovered = histories.some(({ head }) => source.kind !== 'restore' || head.revision >= point.revision);
  if (isCovered && unchecked.length + unknown.length === 0 && !lacksKey) return undefined;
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
