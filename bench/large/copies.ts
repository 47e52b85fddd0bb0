import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { messageOf } from '../../base/error-message.ts';
import { client, KEELSON } from '../../test/kit/cluster.ts';
import { leaderOf } from '../../test/kit/etcd.ts';
import { run } from '../../test/kit/process.ts';
import { eventually } from '../../test/kit/wait.ts';
import { archiveIn, metricOf, writeKey } from '../backup/setup.ts';
import { installClients } from '../clients.ts';
import { keyOf } from '../growth/fill.ts';
import { openAll } from '../load.ts';
import { markdown } from '../report.ts';
import { Data } from './data.ts';
import type { Size } from './rates.ts';
import { type Stage, secondsSince, WAIT_MS, withStage } from './stage.ts';

const MEMBERS = 3;
const WRITE_EVERY_MS = 10;
/** What a row has besides its value. */
const ROW_BYTES = 45;
const DELETED_KEYS = 10_000;
const WAIT = { timeoutMs: WAIT_MS, everyMs: 500 };

interface Side {
  readonly name: string;
  /** The command of `keelson`; undefined for etcd. */
  readonly keelson: readonly string[] | undefined;
}

/** Runs each procedure that copies all data on three members of each side, under writes. Returns a table. */
export async function measureCopies(size: Size): Promise<string> {
  installClients();
  const { baseline } = size;
  const sides: readonly Side[] = [
    { name: 'Keelson', keelson: [process.execPath, KEELSON] },
    { name: 'etcd', keelson: undefined },
    ...(baseline ? [{ name: 'baseline', keelson: [process.execPath, join(baseline, 'bin', 'keelson.mjs')] }] : []),
  ];
  const rows: string[][] = [];
  for (const side of sides) {
    // The last group is the drill's.
    const measured = withStage({ members: MEMBERS, groups: MEMBERS + 1 }, size.limitMib, async (stage) => {
      for await (const row of measureSide(stage, side, size)) {
        rows.push([side.name, ...row]);
        size.log(String(rows.at(-1)));
      }
    });
    await measured.catch((error: unknown) => rows.push([side.name, `failed: ${messageOf(error).split('\n')[0]}`]));
  }
  const columns = ['duration', 'failed writes', 'longest write', 'elections', 'peak disk / data', 'peak memory so far'];
  return markdown(['side', 'step', ...columns], rows);
}

async function* measureSide(stage: Stage, { keelson }: Side, size: Size): AsyncGenerator<readonly string[]> {
  const data = new Data(size.megabytes, size.valueBytes);
  const store = { clientUrls: stage.layouts.map(({ clientUrl }) => clientUrl) };
  const archive = archiveIn(stage.folder, 'archive');
  const member = keelson ? [...keelson, 'member'] : [client('ETCD'), '--snapshot-count=10000'];
  const command = keelson ? [...member, ...archive] : member;
  await Promise.all(stage.layouts.map((_, i) => stage.start(i, member)));
  await data.fill(store.clientUrls);
  await writeKey(stage.folder);
  const dataBytes = data.keys * (size.valueBytes + ROW_BYTES);
  if (keelson) await Promise.all(stage.layouts.map((_, i) => stage.start(i, command)));
  const leader = await leaderOf(store);
  const replaced = (leader + 1) % MEMBERS;
  const leaderUrl = store.clientUrls[leader] ?? '';
  const hasBase = async (): Promise<boolean> => (await metricOf(store, 'keelson_backup_bases_total')) > 0;
  const steps: Record<string, (() => Promise<unknown>) | undefined> = {
    'the first base of an archive': keelson && (() => eventually('a base', hasBase, WAIT)),
    'a member is replaced': () => replace(stage, replaced, leaderUrl, command),
    'a drill restores the archive': keelson && (() => drill(stage, [...keelson, 'backup', 'drill', ...archive])),
    'the space of half of the keys is reclaimed': keelson && (() => reclaim(stage, leaderUrl, data)),
  };
  const termOf = async (): Promise<number> => Number((await post(leaderUrl, 'maintenance/status')).raftTerm);
  for (const [name, step] of Object.entries(steps)) {
    if (step === undefined) continue;
    const term = await termOf();
    const running = underWrites(store.clientUrls.toSpliced(replaced, 1), data, step);
    const diskBytes = await peakDiskBytes(stage, running);
    const { seconds, failed, longestMs } = await running;
    const peak = Math.max(...stage.groups.map(({ peakBytes }) => peakBytes)) / 2 ** 20;
    const figures = [`${seconds.toFixed(0)} s`, failed, `${longestMs.toFixed(0)} ms`, (await termOf()) - term];
    yield [name, ...figures.map(String), (diskBytes / dataBytes).toFixed(2), `${peak.toFixed(0)} MiB`];
  }
}

/** Returns the disk space of each directory. A file with several links counts once. */
async function diskBytesOf(dirs: readonly string[]): Promise<readonly number[]> {
  // du fails when a file is deleted while it counts.
  const { stdout } = await run('du', ['-sk', ...dirs]);
  return stdout.split('\n').flatMap((line) => (line === '' ? [] : [Number.parseInt(line, 10) * 1024]));
}

/** Returns the largest size of a member's directory until `running` has settled. */
async function peakDiskBytes({ layouts }: Stage, running: Promise<unknown>): Promise<number> {
  let isOver = false;
  const over = Promise.allSettled([running]).then(() => {
    isOver = true;
  });
  let peakBytes = 0;
  while (!isOver) {
    peakBytes = Math.max(peakBytes, ...(await diskBytesOf(layouts.map(({ dataDir }) => dataDir))));
    await Promise.race([over, delay(WAIT.everyMs)]);
  }
  return peakBytes;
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
    if (/\.(blob|sst)$/.test(name)) await rm(join(dataDir, name)).then(() => delay(10));
  await rm(dataDir, { recursive: true });
  await eventually('a new member', () => post(leaderUrl, 'cluster/member/add', { peerURLs: [peerUrl] }));
  await stage.start(index, [...command, '--initial-cluster-state=existing']);
}

async function drill({ groups, folder }: Stage, command: readonly string[]): Promise<void> {
  const group = groups[MEMBERS];
  const running = await group?.start([...command, `--temp-dir=${folder}`]);
  await eventually('the end of the drill', () => group?.hasEnded, WAIT);
  if ((await running?.exited) !== 0) throw new Error(`the drill failed: ${running?.output()}${running?.errors()}`);
}

/** Deletes the second half of the keys and compacts. Ends when all databases have shrunk by two fifths. */
async function reclaim({ layouts }: Stage, url: string, data: Data): Promise<void> {
  const sizes = () => diskBytesOf(layouts.map(({ dataDir }) => join(dataDir, 'backend')));
  const before = await sizes();
  const base64 = (n: number): string => btoa(keyOf(n));
  for (let from = data.keys >> 1; from < data.keys; from += DELETED_KEYS)
    await post(url, 'kv/deleterange', { key: base64(from), range_end: base64(from + DELETED_KEYS) });
  const { header } = await post(url, 'maintenance/status');
  await post(url, 'kv/compaction', { revision: header.revision });
  const hasShrunk = async () => (await sizes()).every((bytes, i) => bytes < (before[i] ?? 0) * 0.6);
  await eventually('smaller directories', hasShrunk, WAIT);
}
