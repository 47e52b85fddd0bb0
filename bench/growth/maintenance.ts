import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import {
  decodeRangeResponse,
  EMPTY_RANGE_REQUEST,
  encodeCompactionRequest,
  encodeDefragmentRequest,
  encodeRangeRequest,
} from '../../proto/gen/etcd.ts';
import { run } from '../../test/kit/process.ts';
import type { GrpcConnection } from '../grpc-connection.ts';
import { openAll } from '../load.ts';
import { median } from '../report.ts';
import type { Side } from '../servers.ts';
import { CallError, call, putsOver } from './fill.ts';
import { pacedP99 } from './paced.ts';
import { type GrowthRow, type Stage, take } from './row.ts';

const MAX_ROUNDS = 3;
/** At most a fifth of either side's capacity, so that any delay is caused by the maintenance. */
const PER_SECOND = 2000;
const SECONDS = 2;
const UNAVAILABLE = 14;
/** The pause after each phase, for background work to finish. */
const SETTLE_MS = 5000;
const SNAPSHOT_LIMIT_MS = 300_000;

/** Maintenance operations on a serving store. Each resolves when it is done. */
const OPERATIONS: Readonly<Record<string, (url: string) => Promise<void>>> = {
  compaction: (url) => onConnection(url, compact),
  defragment: (url) =>
    onConnection(url, (connection) =>
      call(connection, '/etcdserverpb.Maintenance/Defragment', encodeDefragmentRequest({})),
    ),
  'a snapshot': readSnapshot,
};

/** Measures the latency of puts during maintenance, and its ratio to the latency at other times. */
export async function maintenanceRows(stage: Stage): Promise<readonly GrowthRow[]> {
  const few = { ...stage, rounds: Math.min(MAX_ROUNDS, stage.rounds) };
  const load = { message: putsOver(stage.keys), perSecond: PER_SECOND };
  const p99 = ({ urls }: Side, operation: () => Promise<unknown>): Promise<number> =>
    pacedP99({ ...load, urls }, SECONDS, operation);
  const nothing = async (): Promise<void> => undefined;
  for (const side of stage.sides) await p99(side, nothing);
  const quiet = await take(few, { name: 'paced put, p99 while quiet', unit: 'ms' }, (side) => p99(side, nothing));
  const rows = [quiet];
  for (const [name, operation] of Object.entries(OPERATIONS)) {
    const during = await take(few, { name: `paced put, p99 during ${name}`, unit: 'ms' }, (side) =>
      p99(side, () => operation(side.urls[0] ?? '')),
    );
    await delay(SETTLE_MS);
    const over = (side: Side['name']): number[] => during[side].map((ms) => ms / median(quiet[side]));
    const times = { name: `${during.name} / quiet`, keys: stage.keys, unit: 'x' } as const;
    rows.push(during, { ...times, keelson: over('keelson'), etcd: over('etcd') });
  }
  return rows;
}

/**
 * Compacts up to the latest revision. Resolves when the superseded data is gone, or when the server stops waiting for
 * that and continues in the background.
 */
export async function compact(connection: GrpcConnection): Promise<void> {
  let revision = 0;
  const anything = encodeRangeRequest({ ...EMPTY_RANGE_REQUEST, key: '0' });
  await call(connection, '/etcdserverpb.KV/Range', anything, (response) => {
    revision = decodeRangeResponse(response).header?.revision ?? 0;
  });
  const compaction = encodeCompactionRequest({ revision, physical: true });
  await call(connection, '/etcdserverpb.KV/Compact', compaction).catch((error: unknown) => {
    if (!(error instanceof CallError && error.status === UNAVAILABLE)) throw error;
  });
}

/**
 * Reads a snapshot in a separate process, because reading hundreds of megabytes would distort the latency measurements.
 */
async function readSnapshot(url: string): Promise<void> {
  const { code, stderr } = await run(process.execPath, [join(import.meta.dirname, 'snapshot-reader.js'), url], {
    timeoutMs: SNAPSHOT_LIMIT_MS,
  });
  if (code !== 0) throw new Error(`the snapshot was not read: ${stderr}`);
}

/** Calls `use` with a new connection, and closes it afterwards. */
export async function onConnection(url: string, use: (connection: GrpcConnection) => Promise<void>): Promise<void> {
  const [connection] = await openAll([url], 1);
  if (connection === undefined) return;
  try {
    await use(connection);
  } finally {
    connection.close();
  }
}
