import type { MemoryClaim, MemoryUse } from '../base/memory-claim.ts';
import { StoreError } from '../base/store-error.ts';
import { BUDGET_LIMITS as LIMITS } from './limits.ts';
import { MemoryGauge, type ProcessMemory } from './memory-gauge.ts';
import { type MemoryPlan, planMemory } from './memory-plan.ts';

/** A call or connection that holds memory until its client reads or sends. */
export interface ClientWait {
  /** Returns a count that changes as the client makes progress, or undefined while nothing waits for the client. */
  progress(): number | undefined;
  /** Ends the call or connection. */
  cutOff(): void;
}

/**
 * Where a claim's memory comes from, which decides when the system gets it back. A `connection` lives on the heap. A
 * `pooled` buffer stays with the allocator after it is freed. A `mapped` buffer, a large response, is returned at once.
 */
type Kind = 'connection' | 'pooled' | 'mapped';

function kindOf(use: MemoryUse, bytes: number): Kind {
  if (use === 'connections') return 'connection';
  return use === 'responses' && bytes >= LIMITS.mappedBytes ? 'mapped' : 'pooled';
}

interface WaitingClaim {
  readonly claim: Claim;
  readonly use: MemoryUse;
  readonly bytes: number;
  readonly untilMs: number;
  readonly resolve: () => void;
  readonly reject: (error: StoreError) => void;
}

/**
 * The memory that clients can make a member use. The member reports what it holds itself, and the rest of the budget
 * is the headroom. Connections, requests and responses claim from that before they allocate.
 *
 * A claim does not fit if
 *  1. all claims together would exceed the headroom (`#fitsHeadroom`),
 *  2. its use has filled its own part, which keeps room for the other uses (`#fitsOwnPart`), or
 *  3. the measured process is too large although the claims are not, even after a collection (`#fitsProcess`).
 *
 * `Claim.take` then fails, and `Claim.reserve` waits for its turn. Meanwhile, clients that hold memory without progress
 * are cut off. Without a limit, every claim fits. io/README.md has the figures.
 */
export class MemoryBudget {
  plan: MemoryPlan;
  /** What objects may take, however far the memory limit is raised while the process runs. */
  readonly heapBytes: number;
  /** The claimed bytes. */
  readonly used: Record<MemoryUse, number> = { connections: 0, requests: 0, responses: 0 };
  /** The numbers of claims that failed and of clients that were cut off. */
  readonly counts = { rejected: 0, cutOff: 0 };
  readonly #gauge: MemoryGauge | undefined;
  readonly #waiting = new Set<WaitingClaim>();
  /** The progress that each client was last seen at, and since when. */
  readonly #clients = new Map<ClientWait, { progress: number | undefined; sinceMs: number }>();
  /** The number of claims that hold each shared buffer. */
  readonly #shared = new Map<Uint8Array, number>();
  #memberBytes = 0;
  /** Claims up to this total fit without a check. It is 0 unless the process is far from every bound. */
  #uncheckedBytes: number;
  /** The part of the responses that is in mapped buffers. */
  #mappedBytes = 0;
  #nowMs = 0;
  #shortUntilMs = 0;
  #nextSweepMs = 0;
  #isWaking = false;

  constructor(limitBytes?: number, process?: ProcessMemory) {
    this.plan = planMemory(limitBytes);
    this.heapBytes = LIMITS.heapShare * (process?.heapLimitBytes?.() ?? Number.POSITIVE_INFINITY);
    this.#gauge = process && new MemoryGauge(process, this.plan.limitBytes);
    this.#uncheckedBytes = limitBytes === undefined ? Number.POSITIVE_INFINITY : 0;
  }

  /** What the member leaves for claims. */
  get headroomBytes(): number {
    return Math.max(this.plan.budgetBytes - this.#memberBytes, LIMITS.leastHeadroomShare * this.plan.limitBytes);
  }

  /** Returns an empty claim, which its owner must close. */
  claim(): Claim {
    return new Claim(this);
  }

  /** Follows a change of the memory limit. */
  setLimit(limitBytes: number): void {
    this.plan = planMemory(limitBytes);
    if (this.#gauge !== undefined) this.#gauge.limitBytes = limitBytes;
  }

  /** Sets the bytes of the member's state and log. */
  setMemberBytes(bytes: number): void {
    if (bytes < this.#memberBytes) this.#gauge?.dropped(this.#memberBytes - bytes);
    this.#memberBytes = bytes;
  }

  /** Records that memory without a claim has become garbage, so that the next claim that lacks memory collects it. */
  dropped(bytes: number): void {
    this.#gauge?.dropped(bytes);
  }

  /** Records the buffers of a fast copy, which could exceed the limit between two ticks, and collects them in time. */
  passed(bytes: number): void {
    this.#gauge?.passed(bytes);
  }

  /** See `MemoryGauge.copied`. */
  copied(bytes: number): void {
    this.#gauge?.copied(bytes);
  }

  /** Reports whether a claim that holds `heldBytes` for this use could take `bytes` more now. */
  fits(use: MemoryUse, bytes: number, heldBytes = 0): boolean {
    const { connections, requests, responses } = this.used;
    if (connections + requests + responses + bytes < this.#uncheckedBytes) return true;
    const kind = kindOf(use, use === 'responses' ? heldBytes + bytes : bytes);
    // Large claims leave a reserve, so that small calls such as a compaction or a deletion still get through.
    const reserveBytes = bytes > LIMITS.smallBytes ? this.#ofLimit(LIMITS.reserveShare) : 0;
    if (!this.#fitsHeadroom(bytes + reserveBytes) || !this.#fitsOwnPart(use, kind, reserveBytes)) return false;
    const gauge = this.#gauge;
    if (gauge === undefined) return true;
    gauge.expect(bytes);
    return this.#fitsProcess(gauge, kind, bytes) || (gauge.reclaim() && this.#fitsProcess(gauge, kind, bytes));
  }

  #fitsHeadroom(bytes: number): boolean {
    const { connections, requests, responses } = this.used;
    return connections + requests + responses + bytes <= this.headroomBytes;
  }

  /** Reports whether the part for this kind of claim has any room left. The last claim may exceed it. */
  #fitsOwnPart(use: MemoryUse, kind: Kind, reserveBytes: number): boolean {
    if (kind === 'connection') return this.used.connections < LIMITS.connectionsPart * this.headroomBytes;
    if (kind === 'mapped') return true;
    const poolBytes = this.#ofLimit(LIMITS.poolShare) - reserveBytes;
    const pooledResponseBytes = this.used.responses - this.#mappedBytes;
    if (use === 'responses' && pooledResponseBytes >= LIMITS.responsesPart * poolBytes) return false;
    return this.#pooledBytes < poolBytes;
  }

  /** The claimed bytes of all requests, and of the responses that are not mapped. */
  get #pooledBytes(): number {
    return this.used.requests + this.used.responses - this.#mappedBytes;
  }

  /**
   * Reports whether a claim fits by the measurements of the process, which include memory that has no claim. A few
   * connections and small calls always fit, so that an operator can still free memory.
   */
  #fitsProcess(gauge: MemoryGauge, kind: Kind, bytes: number): boolean {
    if (kind === 'pooled') {
      const isInReserve = bytes <= LIMITS.smallBytes && this.#pooledBytes < this.#ofLimit(LIMITS.reserveShare);
      return isInReserve || !this.#isPoolFull(gauge);
    }
    if (kind === 'connection' && this.used.connections + bytes <= this.#ofLimit(LIMITS.leastConnectionsShare))
      return true;
    return gauge.residentBytes + gauge.promisedBytes + bytes <= this.#ofLimit(LIMITS.residentShare[kind]);
  }

  /** Reports whether the pool is full of memory, claimed or not: outboxes, socket queues, buffers that views retain. */
  #isPoolFull({ allocatedBytes }: MemoryGauge): boolean {
    // Deleted values can stay in memory for a while, which is harmless in a store that has shrunk by as much.
    if (allocatedBytes - this.#mappedBytes < this.#ofLimit(LIMITS.harmlessShare)) return false;
    const otherBytes = this.#memberBytes + this.#mappedBytes + this.used.connections;
    return allocatedBytes - otherBytes > this.#ofLimit(LIMITS.poolShare + LIMITS.uncountedShare);
  }

  /** Records that a claim has failed. */
  rejected(): void {
    this.counts.rejected++;
    this.#shortUntilMs = this.#nowMs + 2 * LIMITS.stallMs;
  }

  /** Lets the budget cut a client off, until `forget`. */
  observe(client: ClientWait): void {
    if (!this.#clients.has(client)) this.#clients.set(client, { progress: undefined, sinceMs: 0 });
  }

  forget(client: ClientWait): void {
    this.#clients.delete(client);
  }

  /** Measures the process, cuts off stalled clients if memory is short, and serves or fails the waiting claims. */
  tick(nowMs: number): void {
    this.#nowMs = nowMs;
    this.#gauge?.tick();
    const isFarBelow = Math.max(this.#memberBytes, this.#gauge?.residentBytes ?? 0) < this.#ofLimit(LIMITS.idleShare);
    this.#uncheckedBytes = isFarBelow ? this.#ofLimit(LIMITS.stepShare) : 0;
    const isShort =
      this.#waiting.size > 0 ||
      nowMs < this.#shortUntilMs ||
      (this.#gauge !== undefined && this.#isPoolFull(this.#gauge));
    if (isShort && nowMs >= this.#nextSweepMs) this.#cutOffStalled();
    this.#wake();
    for (const waiting of this.#waiting) {
      if (waiting.untilMs > nowMs) break;
      this.#waiting.delete(waiting);
      this.rejected();
      waiting.reject(new StoreError('TOO_MANY_REQUESTS'));
    }
  }

  // The remaining public methods are for `Claim` only.

  /** Records that a claim's bytes for one use have changed, and serves waiting claims after a large release. */
  change(use: MemoryUse, fromBytes: number, toBytes: number): void {
    const bytes = toBytes - fromBytes;
    this.used[use] += bytes;
    if (kindOf(use, fromBytes) === 'mapped') this.#mappedBytes -= fromBytes;
    if (kindOf(use, toBytes) === 'mapped') this.#mappedBytes += toBytes;
    this.#gauge?.changed(bytes);
    if (bytes >= -LIMITS.smallBytes || this.#waiting.size === 0 || this.#isWaking) return;
    // The releasing code still refers to its buffers, so a collection would not free them yet.
    this.#isWaking = true;
    queueMicrotask(() => this.#wake());
  }

  /** Counts a buffer while at least one claim holds it. */
  share(buffer: Uint8Array, change: 1 | -1): void {
    const before = this.#shared.get(buffer) ?? 0;
    if (before + change === 0) this.#shared.delete(buffer);
    else this.#shared.set(buffer, before + change);
    if (before === 0) this.change('responses', 0, buffer.length);
    else if (before + change === 0) this.change('responses', buffer.length, 0);
  }

  /** Queues a claim until it fits. Errors: RESPONSE_TOO_LARGE if it never can; TOO_MANY_REQUESTS. */
  wait(claim: Claim, use: MemoryUse, bytes: number): Promise<void> {
    const isTooLarge = use === 'responses' && bytes > this.headroomBytes - this.#ofLimit(LIMITS.reserveShare);
    if (isTooLarge || this.#waiting.size >= LIMITS.maxWaiting) {
      this.rejected();
      return Promise.reject(new StoreError(isTooLarge ? 'RESPONSE_TOO_LARGE' : 'TOO_MANY_REQUESTS'));
    }
    return new Promise((resolve, reject) => {
      this.#waiting.add({ claim, use, bytes, untilMs: this.#nowMs + LIMITS.waitMs, resolve, reject });
    });
  }

  cancelWaits(claim: Claim): void {
    for (const waiting of this.#waiting) {
      if (waiting.claim !== claim) continue;
      this.#waiting.delete(waiting);
      waiting.reject(new StoreError('REQUEST_CANCELED'));
    }
  }

  /** Returns a share of the memory limit, in bytes. */
  #ofLimit(share: number): number {
    return share * this.plan.limitBytes;
  }

  /** Serves the waiting claims that fit, oldest first. */
  #wake(): void {
    this.#isWaking = false;
    for (const waiting of this.#waiting) {
      const { claim, use, bytes } = waiting;
      if (!this.fits(use, bytes)) continue;
      this.#waiting.delete(waiting);
      claim.add(use, bytes);
      waiting.resolve();
    }
  }

  #cutOffStalled(): void {
    this.#nextSweepMs = this.#nowMs + LIMITS.stallMs / 4;
    for (const [client, seen] of this.#clients) {
      const progress = client.progress();
      if (progress === undefined || progress !== seen.progress) {
        seen.progress = progress;
        seen.sinceMs = this.#nowMs;
      } else if (this.#nowMs - seen.sinceMs >= LIMITS.stallMs) {
        this.#clients.delete(client);
        this.counts.cutOff++;
        this.#gauge?.dropped(this.plan.outboxBytes);
        client.cutOff();
      }
    }
  }
}

/** Implements MemoryClaim. A closed claim holds nothing, and can take nothing. */
export class Claim implements MemoryClaim {
  readonly #budget: MemoryBudget;
  readonly #held: Record<MemoryUse, number> = { connections: 0, requests: 0, responses: 0 };
  #sharedBuffer: Uint8Array | undefined;
  #hasWaited = false;
  #isClosed = false;

  constructor(budget: MemoryBudget) {
    this.#budget = budget;
  }

  take(use: MemoryUse, bytes: number): boolean {
    if (this.#isClosed) return false;
    const fits = this.#budget.fits(use, bytes, this.#held[use]);
    if (fits) this.add(use, bytes);
    else this.#budget.rejected();
    return fits;
  }

  reserve(use: MemoryUse, bytes: number): Promise<void> | undefined {
    if (this.#isClosed) return Promise.reject(new StoreError('REQUEST_CANCELED'));
    if (this.#budget.fits(use, bytes, this.#held[use])) {
      this.add(use, bytes);
      return undefined;
    }
    this.#hasWaited = true;
    return this.#budget.wait(this, use, bytes);
  }

  set(use: MemoryUse, bytes: number): void {
    this.add(use, bytes - this.#held[use]);
  }

  /** Changes the claimed bytes by `bytes`, whatever the budget has left. */
  add(use: MemoryUse, bytes: number): void {
    if (this.#isClosed || bytes === 0) return;
    const before = this.#held[use];
    this.#held[use] = before + bytes;
    this.#budget.change(use, before, before + bytes);
  }

  /** Holds a response buffer that other claims may hold too, instead of the previous one. It counts once for all. */
  share(buffer: Uint8Array | undefined): void {
    if (this.#isClosed || buffer === this.#sharedBuffer) return;
    if (buffer !== undefined) this.#budget.share(buffer, 1);
    if (this.#sharedBuffer !== undefined) this.#budget.share(this.#sharedBuffer, -1);
    this.#sharedBuffer = buffer;
  }

  /** Releases everything. */
  close(): void {
    if (this.#hasWaited) this.#budget.cancelWaits(this);
    this.share(undefined);
    const { connections, requests, responses } = this.#held;
    if (connections !== 0) this.add('connections', -connections);
    if (requests !== 0) this.add('requests', -requests);
    if (responses !== 0) this.add('responses', -responses);
    this.#isClosed = true;
  }
}
