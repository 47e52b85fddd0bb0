import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { KEELSON } from '../../test/kit/cluster.ts';
import { leaderOf } from '../../test/kit/etcd.ts';
import { run } from '../../test/kit/process.ts';
import { eventually } from '../../test/kit/wait.ts';
import { archiveIn, metricOf, sum, writeKey } from '../backup/setup.ts';
import { keyOf } from '../growth/fill.ts';
import { openAll } from '../load.ts';
import { markdown } from '../report.ts';
import { Data } from './data.ts';
import type { Size } from './rates.ts';
import { MEMBER, type Stage, secondsSince, WAIT_MS, withStage } from './stage.ts';

const MEMBERS = 3;
const WRITE_EVERY_MS = 10;
const DELETED_KEYS = 10_000;
const WAIT = { timeoutMs: WAIT_MS, everyMs: 500 };

/** Runs each procedure that copies all data on three members, under writes. Returns a table. */
export function measureCopies({ megabytes, limitMib, log }: Size): Promise<string> {
  // The last group is the drill's.
  return withStage({ members: MEMBERS, groups: MEMBERS + 1 }, limitMib, async (stage) => {
    const data = new Data(megabytes);
    const store = { clientUrls: stage.layouts.map(({ clientUrl }) => clientUrl) };
    const archive = archiveIn(stage.folder, 'archive');
    const command = [...MEMBER, ...archive];
    await Promise.all(stage.layouts.map((_, i) => stage.start(i, MEMBER)));
    await data.fill(store.clientUrls);
    await writeKey(stage.folder);
    await Promise.all(stage.layouts.map((_, i) => stage.start(i, command)));
    const leader = await leaderOf(store);
    const replaced = (leader + 1) % MEMBERS;
    const leaderUrl = store.clientUrls[leader] ?? '';
    const steps: Record<string, () => Promise<unknown>> = {
      'the first base of an archive': () =>
        eventually('a base', async () => (await metricOf(store, 'keelson_backup_bases_total')) > 0, WAIT),
      'a member is replaced': () => replace(stage, replaced, leaderUrl, command),
      'a drill restores the archive': () => drill(stage, archive),
      'the space of half of the keys is reclaimed': () => reclaim(stage, leaderUrl, data, log),
    };
    const rows = [];
    for (const [name, step] of Object.entries(steps)) {
      const termOf = async (): Promise<number> => Number((await post(leaderUrl, 'maintenance/status')).raftTerm);
      const term = await termOf();
      const { seconds, failed, longestMs } = await underWrites(store.clientUrls.toSpliced(replaced, 1), data, step);
      const peak = Math.max(...stage.groups.map(({ peakBytes }) => peakBytes)) / 2 ** 20;
      const figures = [`${seconds.toFixed(0)} s`, failed, `${longestMs.toFixed(0)} ms`, (await termOf()) - term];
      rows.push([name, ...figures.map(String), `${peak.toFixed(0)} MiB`]);
      log(String(rows.at(-1)));
    }
    return markdown(['step', 'duration', 'failed writes', 'longest write', 'elections', 'peak memory so far'], rows);
  });
}

/** Updates keys of the first half at a fixed rate while `step` runs, whether or not earlier updates have returned. */
async function underWrites(urls: readonly string[], data: Data, step: () => Promise<unknown>) {
  const connections = await openAll(urls, urls.length);
  const found = { seconds: 0, failed: 0, longestMs: 0 };
  const writes: Promise<void>[] = [];
  const timer = setInterval(() => {
    const connection = connections[writes.length % connections.length];
    if (connection === undefined) return;
    const sentMs = performance.now();
    const write = data.put(connection, data.anyKey() >> 1).catch(() => found.failed++);
    writes.push(
      write.then(() => {
        found.longestMs = Math.max(found.longestMs, performance.now() - sentMs);
      }),
    );
  }, WRITE_EVERY_MS);
  try {
    const startMs = performance.now();
    await step();
    found.seconds = secondsSince(startMs);
  } finally {
    clearInterval(timer);
    await Promise.all(writes);
    for (const connection of connections) connection.close();
  }
  return found;
}

interface Response {
  readonly header: { readonly member_id: string; readonly revision: string };
  readonly raftTerm?: string;
}

async function post(url: string, path: string, body: object = {}): Promise<Response> {
  const signal = AbortSignal.timeout(WAIT_MS);
  const response = await fetch(`${url}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), signal });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return (await response.json()) as Response;
}

async function replace(stage: Stage, index: number, leaderUrl: string, command: readonly string[]): Promise<void> {
  const { clientUrl = '', peerUrl = '', dataDir = '' } = stage.layouts[index] ?? {};
  const { header } = await post(clientUrl, 'maintenance/status');
  await stage.groups[index]?.kill();
  await post(leaderUrl, 'cluster/member/remove', { ID: header.member_id });
  // In a real cluster this directory is on another disk, whose deletions do not stall the other members.
  for (const name of await readdir(dataDir, { recursive: true }))
    if (name.endsWith('.blob')) await rm(join(dataDir, name)).then(() => delay(10));
  await rm(dataDir, { recursive: true });
  await eventually('a new member', () => post(leaderUrl, 'cluster/member/add', { peerURLs: [peerUrl] }));
  await stage.start(index, [...command, '--initial-cluster-state=existing']);
}

async function drill({ groups, folder }: Stage, archive: readonly string[]): Promise<void> {
  const group = groups[MEMBERS];
  const running = await group?.start([
    process.execPath,
    KEELSON,
    'backup',
    'drill',
    ...archive,
    `--temp-dir=${folder}`,
  ]);
  await eventually('the end of the drill', () => group?.hasEnded, WAIT);
  if ((await running?.exited) !== 0) throw new Error(`the drill failed: ${running?.output()}${running?.errors()}`);
}

/** Deletes the second half of the keys and compacts. Ends when all data directories have shrunk by a third. */
async function reclaim({ layouts }: Stage, url: string, data: Data, log: Size['log']): Promise<void> {
  const sizes = async (): Promise<readonly number[]> => {
    // du fails when a file is deleted while it counts.
    const { stdout } = await run('du', ['-sk', ...layouts.map(({ dataDir }) => dataDir)]);
    return stdout
      .trim()
      .split('\n')
      .map((line) => Number.parseInt(line, 10) * 1024);
  };
  const before = await sizes();
  const base64 = (n: number): string => btoa(keyOf(n));
  for (let from = data.keys >> 1; from < data.keys; from += DELETED_KEYS)
    await post(url, 'kv/deleterange', { key: base64(from), range_end: base64(from + DELETED_KEYS) });
  const { header } = await post(url, 'maintenance/status');
  await post(url, 'kv/compaction', { revision: header.revision });
  const hasShrunk = async () => (await sizes()).every((bytes, i) => bytes < ((before[i] ?? 0) * 2) / 3);
  await eventually('smaller directories', hasShrunk, WAIT);
  log(
    `the directories have shrunk from ${(sum(before) / 1e9).toFixed(1)} GB to ${(sum(await sizes()) / 1e9).toFixed(1)}`,
  );
}
