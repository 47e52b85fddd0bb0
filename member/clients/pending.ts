import type { Index, Term } from '../../base/brand.ts';
import type { Entry } from '../../raft/types.ts';
import type { Applied } from '../../storage/machine/machine.ts';
import type { Deadline } from './deadline.ts';
import type { Expiring } from './expiry.ts';

/** A proposal as it is sent to the leader. */
export interface ProposalData {
  readonly type: Entry['type'];
  readonly data: Uint8Array;
}

/** A command that is waiting for its outcome. */
export class Pending implements Expiring {
  readonly id: bigint;
  readonly proposal: ProposalData;
  /** Whether the command counts as client activity. */
  readonly isAsked: boolean;
  readonly startMs: number;
  readonly deadline: Deadline;
  readonly resolve: (applied: Applied) => void;
  readonly reject: (error: unknown) => void;
  /** Called when the caller cancels. */
  readonly canceled: () => void;
  /**
   * `waiting`: no leader has it. `asking`: it is about to be sent, or its arrival is unconfirmed. `placed`: a leader
   * has appended it.
   */
  state: 'waiting' | 'asking' | 'placed' = 'waiting';
  /** The log index at which a leader appended it. Valid only while `placed`. */
  index = 0 as Index;
  /** The term in which it was last sent or appended; 0 before that. */
  term = 0 as Term;
  /** Whether it is certainly lost if an entry of a later term is applied first. */
  isBoundToTerm = false;
  /** The next placed command in the same slot of the index table. */
  sibling: Pending | undefined;

  constructor(
    of: Pick<Pending, 'id' | 'proposal' | 'isAsked' | 'startMs' | 'deadline'>,
    settle: { readonly resolve: (applied: Applied) => void; readonly reject: (error: unknown) => void },
    canceled: (pending: Pending) => void,
  ) {
    this.id = of.id;
    this.proposal = of.proposal;
    this.isAsked = of.isAsked;
    this.startMs = of.startMs;
    this.deadline = of.deadline;
    this.resolve = settle.resolve;
    this.reject = settle.reject;
    this.canceled = () => canceled(this);
  }

  get deadlineMs(): number {
    return this.deadline.atMs;
  }
}

/** Initial capacity, a power of two. It doubles when the table is half full. */
const FIRST_CAPACITY = 1024;

/**
 * The pending commands, by id and by log index. Both only increase, so their low bits serve as the slot. A Map would be
 * rehashed repeatedly as keys come and go, and its tables would survive long enough to need a major garbage collection.
 */
export class PendingCommands {
  readonly #firstId: bigint;
  #lastId: bigint;
  #size = 0;
  /** Indexed by the low bits of the id. Ids are chosen so that their slot is free. */
  #byId: (Pending | undefined)[] = places(FIRST_CAPACITY);
  /** Indexed by the low bits of the log index, with chaining. Abandoned commands stay until their index is applied. */
  #byIndex: (Pending | undefined)[] = places(FIRST_CAPACITY);

  /** Ids start after `firstId`. */
  constructor(firstId: bigint) {
    this.#firstId = firstId;
    this.#lastId = firstId;
  }

  get size(): number {
    return this.#size;
  }

  /** Returns the id for the next command, to be passed to `add`. */
  nextId(): bigint {
    do this.#lastId++;
    while (this.#byId[this.#placeOf(this.#lastId)] !== undefined);
    return this.#lastId;
  }

  add(pending: Pending): void {
    this.#byId[this.#placeOf(pending.id)] = pending;
    this.#size++;
    if (2 * this.#size > this.#byId.length) this.#grow();
  }

  /** Returns the pending command with this id, if any. The id may come from another member. */
  get(id: bigint): Pending | undefined {
    // Most entries are other members' commands, and a range check is cheaper than a lookup.
    if (id <= this.#firstId || id > this.#lastId) return undefined;
    const found = this.#byId[this.#placeOf(id)];
    return found?.id === id ? found : undefined;
  }

  /** Reports whether the command's caller is still waiting. */
  has(pending: Pending): boolean {
    return this.#byId[this.#placeOf(pending.id)] === pending;
  }

  /** Removes a command whose caller is no longer waiting. */
  delete(pending: Pending): void {
    if (!this.has(pending)) return;
    this.#byId[this.#placeOf(pending.id)] = undefined;
    this.#size--;
  }

  /** Yields the pending commands, approximately in arrival order. */
  *values(): Generator<Pending, void> {
    const byId = this.#byId;
    const first = this.#placeOf(this.#lastId) + 1;
    for (let i = 0; i < byId.length; i++) {
      const pending = byId[(first + i) & (byId.length - 1)];
      if (pending !== undefined) yield pending;
    }
  }

  /** Records that a leader appended the command at `index`. */
  place(pending: Pending, index: Index): void {
    pending.index = index;
    const place = index & (this.#byIndex.length - 1);
    pending.sibling = this.#byIndex[place];
    this.#byIndex[place] = pending;
  }

  /** Removes the commands that any leader placed at `index`, and calls `each` for them. */
  takePlaced(index: Index, each: (pending: Pending) => void): void {
    const place = index & (this.#byIndex.length - 1);
    let pending = this.#byIndex[place];
    if (pending === undefined) return;
    this.#byIndex[place] = undefined;
    while (pending !== undefined) {
      const { sibling } = pending as Pending;
      if (pending.index === index) each(pending);
      else this.place(pending, pending.index);
      pending = sibling;
    }
  }

  /** Removes the matching commands from the index table. */
  forgetPlaced(matches: (pending: Pending) => boolean): void {
    this.#replaceAll((pending) => !matches(pending));
  }

  clear(): void {
    this.#byId = places(FIRST_CAPACITY);
    this.#byIndex = places(FIRST_CAPACITY);
    this.#size = 0;
  }

  #placeOf(id: bigint): number {
    return Number(BigInt.asUintN(32, id)) & (this.#byId.length - 1);
  }

  #grow(): void {
    const waiting = [...this.values()];
    this.#byId = places(2 * this.#byId.length);
    for (const pending of waiting) this.#byId[this.#placeOf(pending.id)] = pending;
    this.#replaceAll(() => true);
  }

  /** Rebuilds the index table at the size of the id table, with the commands that `keeps` accepts. */
  #replaceAll(keeps: (pending: Pending) => boolean): void {
    const before = this.#byIndex;
    this.#byIndex = places(this.#byId.length);
    for (let pending of before) {
      while (pending !== undefined) {
        const { sibling } = pending as Pending;
        if (keeps(pending)) this.place(pending, pending.index);
        pending = sibling;
      }
    }
  }
}

function places(count: number): (Pending | undefined)[] {
  return new Array<Pending | undefined>(count).fill(undefined);
}
