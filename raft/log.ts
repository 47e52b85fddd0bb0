import { assert, broken } from '../base/assert.ts';
import type { Index, Term } from '../base/brand.ts';
import { EntryList } from './entry-list.ts';
import { ENTRY_OVERHEAD_BYTES } from './limits.ts';
import { StoredLog } from './stored-log.ts';
import type { Entry } from './types.ts';

/** Returns the size of an entry as counted by every byte limit. */
export function entryBytes(entry: { readonly data: Uint8Array }): number {
  return entry.data.length + ENTRY_OVERHEAD_BYTES;
}

interface Write {
  readonly sequence: number;
  /** The last index that is durable, with its current content, once this write completes. */
  last: Index;
}

const NOTHING: readonly Entry[] = [];

/**
 * The in-memory replicated log, from the last compaction to the end, with a cursor for each processing stage:
 *
 *     snapshotIndex <= applied <= handedOut <= min(commit, stable) <= stable <= handedToDisk <= lastIndex
 *
 * Committed entries are handed out only up to `stable`, even on a leader whose followers persisted them first. The
 * state machine stores its applied index without a sync, so it must never be ahead of the log that survives a crash.
 */
export class RaftLog {
  #entries: EntryList;
  /** Cumulative size at each entry of #entries, so that the size of any range is one subtraction. */
  #totals: number[];
  #totalBefore: number;
  #snapshotIndex: Index;
  #snapshotTerm: Term;
  #commit: Index;
  #applied: Index;
  #handedOut: Index;
  #stable: Index;
  #handedToDisk: Index;
  readonly #writes: Write[] = [];
  #stored: StoredLog;

  /** `entries` follow `snapshot` without a gap and are all on disk. */
  constructor(
    snapshot: { readonly index: Index; readonly term: Term },
    entries: readonly Entry[],
    progress: { readonly commit: Index; readonly applied: Index },
  ) {
    this.#snapshotIndex = snapshot.index;
    this.#snapshotTerm = snapshot.term;
    this.#stored = new StoredLog(snapshot.index, snapshot.term);
    this.#entries = new EntryList(this.firstIndex);
    this.#totals = [];
    this.#totalBefore = 0;
    this.#push(entries);
    const last = this.lastIndex;
    assert(progress.applied >= snapshot.index, 'the state machine is behind the snapshot that its log starts from');
    assert(progress.applied <= last, 'the state machine is ahead of its log');
    this.#applied = this.#handedOut = progress.applied;
    // The commit index is written without its own sync, so it may point past the end of a torn log.
    this.#commit = Math.min(Math.max(progress.commit, progress.applied), last) as Index;
    this.#stable = this.#handedToDisk = last;
    this.#entries.settle(progress.applied - snapshot.index);
  }

  get firstIndex(): Index {
    return (this.#snapshotIndex + 1) as Index;
  }
  get lastIndex(): Index {
    return (this.#snapshotIndex + this.#entries.length) as Index;
  }
  get lastTerm(): Term {
    return this.#entries.termAt(this.#entries.length - 1) ?? this.#snapshotTerm;
  }
  get commit(): Index {
    return this.#commit;
  }
  get applied(): Index {
    return this.#applied;
  }
  /** The last index that is durable with its current content. */
  get stable(): Index {
    return this.#stable;
  }
  get snapshotIndex(): Index {
    return this.#snapshotIndex;
  }

  /** Whether the state machine has yet to load the snapshot with which the log begins. */
  get isInstalling(): boolean {
    return this.#applied < this.#snapshotIndex;
  }

  /** The compacted entries that are still on disk. */
  get stored(): StoredLog {
    return this.#stored;
  }

  /** Like `termOf`, but also for the entries in `stored`. */
  knownTermOf(index: Index): Term | undefined {
    return this.termOf(index) ?? this.#stored.termOf(index);
  }

  /** Returns the term of `index`, or undefined if it is before the snapshot or past the end. */
  termOf(index: Index): Term | undefined {
    if (index === this.#snapshotIndex) return this.#snapshotTerm;
    return this.#entries.termAt(index - this.#snapshotIndex - 1);
  }

  /** Reports whether a log that ends at (index, term) is at least as up-to-date as this one (Raft paper §5.4.1). */
  isUpToDate(index: Index, term: Term): boolean {
    return term > this.lastTerm || (term === this.lastTerm && index >= this.lastIndex);
  }

  /**
   * Returns the last index <= `index` whose term is <= `term`. The other member's log cannot match beyond it, because
   * terms never decrease along a log. The search stops at the snapshot index, since earlier terms are unknown.
   */
  lastIndexWithin(index: Index, term: Term): Index {
    let low = this.#snapshotIndex as number;
    let high = Math.min(index, this.lastIndex);
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if ((this.termOf(middle as Index) as Term) <= term) low = middle;
      else high = middle - 1;
    }
    return Math.min(low, index) as Index;
  }

  /** Returns the size of the entries in (after, upTo]. Both indexes must be within the log. */
  bytesBetween(after: Index, upTo: Index): number {
    return this.#totalAt(upTo) - this.#totalAt(after);
  }

  /** Returns entries in [from, upTo] totalling at most `maxBytes`, but at least one if the range is not empty. */
  slice(from: Index, upTo: Index, maxBytes: number): readonly Entry[] {
    if (from > upTo) return NOTHING;
    const start = from - this.#snapshotIndex - 1;
    const before = start === 0 ? this.#totalBefore : (this.#totals[start - 1] as number);
    let low = start;
    let high = upTo - this.#snapshotIndex - 1;
    if ((this.#totals[high] as number) - before > maxBytes) {
      while (low < high) {
        const middle = (low + high + 1) >> 1;
        if ((this.#totals[middle] as number) - before <= maxBytes) low = middle;
        else high = middle - 1;
      }
    }
    return this.#entries.slice(start, high + 1);
  }

  /** Appends an entry on the leader and returns its index. */
  append(term: Term, type: Entry['type'], data: Uint8Array): Index {
    const index = (this.lastIndex + 1) as Index;
    const entry: Entry = { index, term, type, data };
    this.#totals.push(this.#lastTotal() + entryBytes(entry));
    this.#entries.push(entry);
    return index;
  }

  /**
   * Appends entries received from the leader; the entry before the first must match. Existing entries that match are
   * kept, and the log is truncated at the first conflict (Raft paper §5.3).
   */
  take(entries: readonly Entry[]): void {
    let known = 0;
    for (const entry of entries) {
      if (this.termOf(entry.index) !== entry.term) break;
      known++;
    }
    const first = entries[known];
    if (first === undefined) return;
    if (first.index <= this.lastIndex) this.#truncateFrom(first.index);
    this.#push(known === 0 ? entries : entries.slice(known));
  }

  /** Advances the commit index and reports whether it changed. It never decreases or exceeds the last index. */
  commitTo(index: Index): boolean {
    if (index <= this.#commit) return false;
    if (index > this.lastIndex)
      broken(`the log ends at ${this.lastIndex} and has lost entries up to ${index} that it had acknowledged`);
    this.#commit = index;
    return true;
  }

  /** Replaces the log with a snapshot that is ahead of the commit index. */
  restore(index: Index, term: Term): void {
    assert(index > this.#commit, 'a snapshot must be ahead of the commit index');
    this.#entries = new EntryList((index + 1) as Index);
    this.#totals = [];
    this.#totalBefore = 0;
    this.#snapshotIndex = index;
    this.#snapshotTerm = term;
    this.#stored = new StoredLog(index, term);
    this.#commit = this.#handedOut = this.#stable = this.#handedToDisk = index;
    for (const write of this.#writes) write.last = Math.min(write.last, index) as Index;
  }

  /** Replaces the entries up to `index`, which must not be behind the applied one, with a snapshot of the same term. */
  skipTo(index: Index): void {
    this.commitTo(index);
    this.#stored = new StoredLog(index, this.termOf(index) as Term);
    if (index > this.#snapshotIndex) this.#dropUpTo(index);
    this.#applied = Math.min(this.#applied, index - 1) as Index;
    this.#handedOut = index;
    this.#stable = Math.max(this.#stable, index) as Index;
    this.#handedToDisk = Math.max(this.#handedToDisk, index) as Index;
  }

  /** Moves the entries up to and including `index`, which must be applied, to `stored`. */
  compact(index: Index): void {
    if (index <= this.#snapshotIndex) return;
    assert(index <= this.#applied, 'only applied entries can be compacted');
    for (let last = this.#snapshotIndex; last < index; ) {
      const term = this.termOf((last + 1) as Index) as Term;
      last = this.lastIndexWithin(index, term);
      this.#stored.extend(last, term);
    }
    this.#dropUpTo(index);
  }

  #dropUpTo(index: Index): void {
    const gone = index - this.#snapshotIndex;
    this.#snapshotTerm = this.termOf(index) as Term;
    this.#totalBefore = this.#totals[gone - 1] as number;
    this.#entries.dropFirst(gone);
    this.#totals = this.#totals.slice(gone);
    this.#snapshotIndex = index;
  }

  /** Returns the entries not yet handed to the disk, and records that write `sequence` carries them. */
  takeForDisk(sequence: number): readonly Entry[] {
    const last = this.lastIndex;
    const entries = this.slice((this.#handedToDisk + 1) as Index, last, Number.POSITIVE_INFINITY);
    this.#handedToDisk = last;
    this.#writes.push({ sequence, last });
    return entries;
  }

  hasEntriesForDisk(): boolean {
    return this.#handedToDisk < this.lastIndex;
  }

  /** Records that write `sequence` and all earlier writes are durable. */
  persisted(sequence: number): void {
    let done = 0;
    for (const write of this.#writes) {
      if (write.sequence > sequence) break;
      if (write.last > this.#stable) this.#stable = write.last;
      done++;
    }
    if (done > 0) this.#writes.splice(0, done);
  }

  /** Returns the next committed and stable entries: at most `maxBytes`, but at least one if any is available. */
  takeCommitted(maxBytes: number): readonly Entry[] {
    const entries = this.slice((this.#handedOut + 1) as Index, this.#handOutLimit(), maxBytes);
    this.#handedOut = (this.#handedOut + entries.length) as Index;
    return entries;
  }

  hasCommitted(): boolean {
    return this.#handedOut < this.#handOutLimit();
  }

  /** Returns the size of the entries that are handed out but not yet applied. */
  applyingBytes(): number {
    return this.bytesBetween(Math.max(this.#applied, this.#snapshotIndex) as Index, this.#handedOut);
  }

  appliedTo(index: Index): void {
    assert(index <= this.#handedOut, 'only entries that were handed out can be applied');
    if (index <= this.#applied) return;
    this.#applied = index;
    this.#entries.settle(index - this.#snapshotIndex);
  }

  /** Reports whether (after, upTo] contains a membership change. */
  hasConfEntry(after: Index, upTo: Index): boolean {
    for (let index = Math.max(after, this.#snapshotIndex) + 1; index <= upTo; index++) {
      if (this.#entries.isConfAt(index - this.#snapshotIndex - 1)) return true;
    }
    return false;
  }

  #handOutLimit(): Index {
    if (this.isInstalling) return this.#handedOut;
    return Math.min(this.#commit, this.#stable) as Index;
  }

  #truncateFrom(index: Index): void {
    if (index <= this.#commit) broken(`entry ${index} is committed and cannot be replaced`);
    const kept = index - this.#snapshotIndex - 1;
    this.#entries.truncate(kept);
    this.#totals.length = kept;
    const last = (index - 1) as Index;
    this.#stable = Math.min(this.#stable, last) as Index;
    this.#handedToDisk = Math.min(this.#handedToDisk, last) as Index;
    // A write in flight still contains the old tail, so its completion makes only the retained prefix stable.
    for (const write of this.#writes) write.last = Math.min(write.last, last) as Index;
  }

  #push(entries: readonly Entry[]): void {
    let total = this.#lastTotal();
    let expected = this.lastIndex + 1;
    for (const entry of entries) {
      if (entry.index !== expected) broken(`the log has a gap: ${entry.index} where ${expected} belongs`);
      expected++;
      total += entryBytes(entry);
      this.#totals.push(total);
      this.#entries.push(entry);
    }
  }

  #lastTotal(): number {
    return this.#totals.at(-1) ?? this.#totalBefore;
  }

  #totalAt(index: Index): number {
    return index === this.#snapshotIndex
      ? this.#totalBefore
      : (this.#totals[index - this.#snapshotIndex - 1] as number);
  }
}
