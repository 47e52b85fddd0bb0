import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { MemoryBudget } from '../../io/memory-budget.ts';
import { EventType } from '../../proto/gen/etcd.ts';
import type { HistoryRow, RevisionPair } from '../../storage/machine/machine.ts';
import type { RevisionEvents, WatchEvent } from '../../watch/watch-event.ts';
import type { BackendWriter } from '../apply/backend-writer.ts';
import { fetchRevisions } from '../apply/fetch.ts';

/** The fewest and the most events that are read from the backend at a time. */
const ROWS_PER_READ = { least: 4, most: 256 };

export interface HistoryOptions {
  readonly writer: BackendWriter;
  readonly budget: MemoryBudget;
  /** The size of a step. No further revision is begun above half of it. */
  readonly maxBytes: number;
  /** Reports whether to load the previous value of a key. If not, it is empty. */
  readonly wantsPrevious: (key: string) => boolean;
  /** Whether previous values that do not fit now count as too large. */
  readonly isLastTry: boolean;
}

export interface History {
  /** The events of the first whole revisions. */
  readonly batches: readonly RevisionEvents[];
  /** Whether the one revision has previous values that are too large for the memory. They are then empty. */
  readonly isTooLarge: boolean;
}

/**
 * Reads the events of rows that the machine has just named. It returns no revision if the first does not fit into memory
 * now. Errors: see fetchRevisions.
 */
export async function readHistory(rows: readonly HistoryRow[], options: HistoryOptions): Promise<History> {
  const { writer, budget, maxBytes, isLastTry } = options;
  const plannedAt = writer.machine.compactRevision;
  const fitting = Math.floor(maxBytes / (2 * writer.machine.largestValueBytes));
  const pieceRows = Math.min(ROWS_PER_READ.most, Math.max(ROWS_PER_READ.least, fitting));
  const read = (revisions: readonly RevisionPair[]) => fetchRevisions(writer, revisions, { plannedAt });
  const events: WatchEvent[] = [];
  let bytes = 0;
  let previousBytes = 0;
  while (events.length < rows.length) {
    const start = events.length;
    if (2 * bytes > maxBytes && rows[start]?.main !== rows[0]?.main) break;
    // A deletion can have more previous values than there is memory. Each counts again in the response.
    const isShort = previousBytes > maxBytes && !budget.fits('responses', 2 * previousBytes);
    const isTooLarge = 2 * previousBytes > budget.headroomBytes || (isShort && isLastTry);
    if (isTooLarge && rows[start]?.main === rows[0]?.main) {
      const first = rows.filter(({ main }) => main === rows[0]?.main);
      events.length = 0;
      const bare = await eventsOf(first, { read, wantsPrevious: () => false });
      budget.dropped(bytes);
      return { batches: batchesOf(first, bare), isTooLarge };
    }
    if (isShort) break;
    for (const each of await eventsOf(rows.slice(start, start + pieceRows), { ...options, read })) {
      events.push(each);
      previousBytes += each.event.prevKv?.length ?? 0;
      bytes += (each.event.kv?.length ?? 0) + (each.event.prevKv?.length ?? 0);
    }
  }
  const batches = batchesOf(rows, events);
  const isCut = rows[events.length]?.main === batches.at(-1)?.revision;
  if (isCut) budget.dropped(bytes);
  return { batches: isCut ? batches.slice(0, -1) : batches, isTooLarge: false };
}

async function eventsOf(
  rows: readonly HistoryRow[],
  {
    read,
    wantsPrevious,
  }: Pick<HistoryOptions, 'wantsPrevious'> & {
    readonly read: (revisions: readonly RevisionPair[]) => Promise<readonly Uint8Array[]>;
  },
): Promise<readonly WatchEvent[]> {
  const previous = rows.map(({ key, prev }) => (prev !== undefined && wantsPrevious(key) ? prev : undefined));
  const values = await read(rows.flatMap((row, i) => [row.kv === undefined ? [row] : [], previous[i] ?? []].flat()));
  let next = 0;
  return rows.map(({ key, tombstone, kv = values[next++], prev }, i) => {
    const prevKv = previous[i] === undefined ? prev && EMPTY_BYTES : values[next++];
    return { key, event: { type: tombstone ? EventType.DELETE : EventType.PUT, kv, prevKv } };
  });
}

/** Groups the events of the first rows by revision. */
function batchesOf(rows: readonly HistoryRow[], events: readonly WatchEvent[]): readonly RevisionEvents[] {
  const batches: { readonly revision: number; readonly events: WatchEvent[] }[] = [];
  for (const [i, event] of events.entries()) {
    const revision = (rows[i] as HistoryRow).main;
    const batch = batches.at(-1);
    if (batch?.revision === revision) batch.events.push(event);
    else batches.push({ revision, events: [event] });
  }
  return batches;
}
