import { setTimeout as pause } from 'node:timers/promises';
import type { Archive } from '../../backup/archive.ts';
import { until } from '../../test/kit/wait.ts';
import { collectionOf, must } from './objects.ts';
import { type Api, PATIENCE } from './site.ts';

export interface Writes {
  readonly namespace: string;
  readonly rate: number;
  readonly seconds: number;
}

/** The ConfigMaps that are written in turn. */
const TARGETS = 100;

/**
 * Writes at a steady rate. Returns the achieved rate, and the sorted times in seconds from each response until a listing
 * of the bucket showed the segment with that write.
 */
export async function measureLag(api: Api, archive: Archive, { namespace, rate, seconds }: Writes) {
  const [timeline] = (await archive.timelines()).slice(-1);
  if (timeline === undefined) throw new Error('the archive has no timeline');
  const count = Math.round(rate * seconds);
  const run = Date.now();
  const [acknowledgedMs, uploadedMs] = [new Map<number, number>(), new Map<number, number>()];
  let index = (await archive.head(timeline))?.index ?? 0;
  const look = async (): Promise<boolean> => {
    const added = (await archive.segments(timeline, index + 1)).filter((segment) => segment.index > index);
    const nowMs = performance.now();
    for (const segment of added) {
      const text = Buffer.concat(await archive.readAll(timeline, segment.name)).toString('latin1');
      for (const [, n] of text.matchAll(new RegExp(`"${run}-(\\d+)"`, 'g'))) uploadedMs.set(Number(n), nowMs);
      index = segment.index;
    }
    return uploadedMs.size === count;
  };
  const write = async (n: number): Promise<void> => {
    const name = `load-${n % TARGETS}`;
    const body = { metadata: { name }, data: { write: `${run}-${n}`, text: 'setting: value\n'.repeat(100) } };
    await must(api, 'PUT', `${collectionOf(namespace, 'configmaps')}/${name}`, body);
    acknowledgedMs.set(n, performance.now());
  };
  await api.call('POST', '/api/v1/namespaces', { metadata: { name: namespace } });
  for (let i = 0; i < TARGETS; i++)
    await api.call('POST', collectionOf(namespace, 'configmaps'), { metadata: { name: `load-${i}` } });
  const startMs = performance.now();
  const writer = async (first: number): Promise<void> => {
    for (let n = first; n < count; n += TARGETS) {
      await pause(Math.max(0, startMs + (1000 * n) / rate - performance.now()));
      await write(n);
    }
  };
  await Promise.all([until(look, PATIENCE), ...Array.from({ length: TARGETS }, (_, first) => writer(first))]);
  const lags = [...acknowledgedMs].map(([n, atMs]) => ((uploadedMs.get(n) ?? 0) - atMs) / 1000);
  const lastMs = [...acknowledgedMs.values()].reduce((a, b) => Math.max(a, b));
  return { rate: (1000 * count) / (lastMs - startMs), lags: lags.sort((a, b) => a - b) };
}
