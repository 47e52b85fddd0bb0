import { compareBytes, hexOf } from '../../base/bytes.ts';
import { DiskError } from '../../io/interfaces.ts';
import type { BackendRow, BackendView, Keyspace } from './backend.ts';
import { PACKED_SPACE, unpacked } from './packs.ts';

type Range = Parameters<BackendView['scan']>[1];

/** A view that unpacks packs into rows. Rows that were unpacked beyond a scan's limits are kept for the next scan. */
export class PackedView implements BackendView {
  readonly #inner: BackendView;
  /** Returns the rows of a pack. Errors: CORRUPT. */
  readonly #open: (pack: BackendRow) => readonly BackendRow[];
  /** Settles when the most recent scan has finished. */
  #turn: Promise<unknown> = Promise.resolve();
  #scansUnderWay = 0;
  /** Unpacked rows. Those from `#at` on have not been returned yet. */
  #rows: BackendRow[] = [];
  #at = 0;
  #closing: Promise<void> | undefined;

  constructor(inner: BackendView, open: (pack: BackendRow) => readonly BackendRow[]) {
    this.#inner = inner;
    this.#open = open;
  }

  scan(space: Keyspace, range: Range): Promise<readonly BackendRow[]> {
    if (space !== PACKED_SPACE) return this.#inner.scan(space, range);
    if (this.#closing !== undefined) return Promise.reject(new DiskError('CLOSED', 'view', 'the view is closed'));
    const rows = this.#serially(range);
    this.#turn = rows.catch(() => undefined);
    return rows;
  }

  close(): Promise<void> {
    this.#closing ??= this.#turn.then(() => this.#inner.close());
    return this.#closing;
  }

  /**
   * Runs scans in order. With none pending it starts synchronously, so the database works in parallel with the caller.
   */
  async #serially(range: Range): Promise<readonly BackendRow[]> {
    if (this.#scansUnderWay++ > 0) await this.#turn;
    try {
      if (range.limit <= 0 || range.maxBytes <= 0) return [];
      const { from = NOTHING } = range;
      if (!this.#hasNext(from)) await this.#read(from, range);
      return this.#taken(range);
    } finally {
      this.#scansUnderWay--;
    }
  }

  /** Reports whether the first row at or after `from` is the next buffered row. */
  #hasNext(from: Uint8Array): boolean {
    const last = this.#rows[this.#at - 1];
    const next = this.#rows[this.#at];
    if (last === undefined || next === undefined) return false;
    return compareBytes(last.key, from) < 0 && compareBytes(from, next.key) <= 0;
  }

  /**
   * Reads packs, starting with the one that may contain `from`. The range's end is not passed on, because a pack whose
   * key is past the end may still contain rows of the range.
   */
  async #read(from: Uint8Array, { limit, maxBytes }: Range): Promise<void> {
    this.#rows = [];
    this.#at = 0;
    const packs = await this.#inner.scan(PACKED_SPACE, { from, limit, maxBytes });
    for (const pack of packs) for (const row of this.#open(pack)) this.#rows.push(row);
    while (this.#at < this.#rows.length && compareBytes((this.#rows[this.#at] as BackendRow).key, from) < 0) this.#at++;
  }

  #taken({ to, limit, maxBytes }: Range): readonly BackendRow[] {
    const taken: BackendRow[] = [];
    let bytes = 0;
    while (this.#at < this.#rows.length && taken.length < limit && bytes < maxBytes) {
      const row = this.#rows[this.#at] as BackendRow;
      if (to !== undefined && compareBytes(row.key, to) >= 0) break;
      taken.push(row);
      bytes += row.key.length + row.value.length;
      this.#at++;
    }
    return taken;
  }
}

/** Returns the rows of a pack of the database at `path`. Errors: CORRUPT. */
export function rowsOfPack(pack: BackendRow, path: string): readonly BackendRow[] {
  const rows = unpacked(pack);
  if (rows !== undefined) return rows;
  throw new DiskError('CORRUPT', path, `the pack ${hexOf(pack.key)} of the keyspace ${PACKED_SPACE} is damaged`);
}

const NOTHING = new Uint8Array(0);
