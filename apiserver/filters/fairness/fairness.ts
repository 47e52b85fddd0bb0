import type { CancelSignal } from '../../../base/cancel.ts';
import type { Clock } from '../../../io/interfaces.ts';
import type { FlowSchema } from '../../api/flowcontrol/flow-schema.ts';
import { MANDATORY, mandatoryFlowSchema, mandatoryPriorityLevel } from '../../api/flowcontrol/mandatory.ts';
import type { PriorityLevelConfiguration } from '../../api/flowcontrol/priority-level-configuration.ts';
import type { RequestInfo, UserInfo } from '../../request.ts';
import { classifier, flowOf } from './classify.ts';
import { FAIRNESS_LIMITS } from './limits.ts';
import { divideSeats, fixedSeats, type PriorityLevel, type WaitingRequest } from './priority-level.ts';
import { RetryAfter } from './retry-after.ts';
import type { SeatSource } from './seat-claims.ts';
import { SeatPool } from './seat-pool.ts';

/** A request that is waiting for admission. */
export interface Applicant {
  readonly info: RequestInfo;
  readonly user: UserInfo;
  /** How many objects it may read. */
  readonly objects: number;
  /** The request's total timeout. */
  readonly timeoutMs: number;
  /** Aborted when the client is gone. */
  readonly signal: CancelSignal;
  /** A user gets one request beyond the seats while a heavy user's requests occupy them to wait for the thread. */
  readonly charge?: { readonly isHeartbeat: boolean; isCrowdedOut(): boolean } | undefined;
}

/** Headers with the UIDs of the FlowSchema and the priority level of a request. */
export type FairnessHeaders = Readonly<Record<string, string>>;

/** A request is either served until `leave` is called, exactly once, or rejected. */
export type Ticket =
  | { readonly type: 'served'; readonly headers: FairnessHeaders; readonly leave: () => void }
  | { readonly type: 'refused'; readonly headers: FairnessHeaders; readonly retryAfterSeconds: number };

export type RefusalReason = 'concurrency-limit' | 'queue-full' | 'time-out' | 'cancelled';

/** Receives request events for metrics. `waitedMs` is 0 for requests that were not queued. */
export interface FairnessObserver {
  served(flow: FlowState, waitedMs: number): void;
  refused(flow: FlowState, reason: RefusalReason, waitedMs: number): void;
  /** Called when a request is queued, as the last of `length`. */
  queued(flow: FlowState, length: number): void;
  /** Called when a request ends, or when a watch has sent its initial events. */
  ended(flow: FlowState, how: { readonly tookMs: number; readonly seats: number; readonly isWatch: boolean }): void;
}

/** The running requests of one FlowSchema. */
export interface FlowState {
  readonly schema: FlowSchema;
  readonly name: string;
  readonly level: PriorityLevel;
  readonly headers: FairnessHeaders;
  executing: number;
  seats: number;
  waiting: number;
  /** The number of seats that the waiting requests need. */
  waitingSeats: number;
}

/** The seats that a request needs, and where it takes them. */
interface Seating {
  readonly flow: FlowState;
  readonly pool: SeatPool;
  readonly level: PriorityLevel;
  readonly seats: number;
}

interface FairnessOptions {
  /** Those of the whole server. */
  readonly seats: number;
  readonly clock: Clock;
  /** Absent if the server has one process. */
  readonly source?: SeatSource | undefined;
}

/**
 * Priority and fairness: FlowSchemas sort requests into priority levels, each level has a share of the server's seats,
 * and requests that find none wait in fair queues. No client can therefore starve the others. Source: Kubernetes
 * KEP-1040.
 */
export class Fairness {
  readonly #pool: SeatPool;
  /** Further seats of each level for heartbeats alone, which must not wait for their sender's other requests. */
  readonly #reserve = new SeatPool(Number.POSITIVE_INFINITY);
  readonly #processes: number;
  readonly #clock: Clock;
  readonly #retry = new WeakMap<PriorityLevel, RetryAfter>();
  #flows = new Map<FlowSchema, FlowState>();
  /** Requests in flight, excluding watches. */
  readonly underWay = { reads: 0, writes: 0 };
  #classify: ReturnType<typeof classifier> = () => undefined;
  observer: FairnessObserver | undefined;

  constructor({ seats, clock, source }: FairnessOptions) {
    this.#pool = new SeatPool(seats, source && { source, clock });
    this.#processes = source?.count ?? 1;
    this.#clock = clock;
    this.configure([], []);
  }

  get flows(): Iterable<FlowState> {
    return this.#flows.values();
  }

  get levels(): Iterable<PriorityLevel> {
    return this.#pool.levels;
  }

  /**
   * Returns the seats that a level can use now, including those that others leave free, or undefined if it is exempt.
   */
  seatsNow(level: PriorityLevel): number | undefined {
    return this.#pool.seatsNow(level);
  }

  /** Replaces the configuration. The mandatory objects are always included. */
  configure(schemas: readonly FlowSchema[], levels: readonly PriorityLevelConfiguration[]): void {
    const divided = divideSeats([...levels, ...missing(levels, mandatoryLevelOf)], this.#pool.total);
    this.#pool.configure(divided);
    this.#reserve.configure(
      divided.flatMap((level) => {
        const seats = Math.ceil((level.limits?.nominal ?? 0) / this.#processes);
        return seats === 0 ? [] : { ...level, limits: fixedSeats(seats), queues: FAIRNESS_LIMITS.heartbeatQueues };
      }),
    );
    const old = new Map([...this.#flows.values()].map((flow) => [flow.name, flow]));
    const flows = new Map<FlowSchema, FlowState>();
    for (const schema of [...schemas, ...missing(schemas, mandatorySchemaOf)]) {
      const level = this.#pool.level(schema.spec.priorityLevelConfiguration.name);
      // A FlowSchema without its level matches nothing, as its Dangling condition reports.
      if (level === undefined) continue;
      const { name = '', uid = '' } = schema.metadata;
      const before = old.get(name);
      const headers = headersOf(uid, level.uid);
      const same = before?.level === level && before.headers[SCHEMA] === uid && before.headers[LEVEL] === level.uid;
      if (same) flows.set(schema, Object.assign(before, { schema }));
      else flows.set(schema, { schema, name, level, headers, executing: 0, seats: 0, waiting: 0, waitingSeats: 0 });
    }
    this.#flows = flows;
    this.#classify = classifier([...flows.keys()]);
  }

  /** Admits a request, immediately or after queuing. It never throws. */
  enter(applicant: Applicant): Ticket | Promise<Ticket> {
    const schema = this.#classify(applicant.info, applicant.user);
    const flow = schema === undefined ? undefined : this.#flows.get(schema);
    // The catch-all schema matches every user; requests that are neither authenticated nor anonymous do not arrive
    // here.
    if (flow === undefined) return { type: 'served', headers: {}, leave: () => undefined };
    const { level } = flow;
    const wanted = Math.ceil(applicant.objects / FAIRNESS_LIMITS.objectsPerSeat);
    const seats = wanted <= 1 || level.limits === undefined ? 1 : Math.min(wanted, level.widest);
    const pool = this.#pool;
    const seating = { flow, pool, level, seats };
    if (pool.hasRoom(level, seats)) return this.#start(seating, applicant);
    const { charge } = applicant;
    const hasSeats = level.limits?.nominal !== 0;
    if (hasSeats && charge?.isCrowdedOut()) return this.#start(seating, applicant);
    const reserved = hasSeats && charge?.isHeartbeat ? this.#reserve.level(level.name) : undefined;
    if (reserved !== undefined) return this.#seat({ ...seating, pool: this.#reserve, level: reserved }, applicant);
    if (pool.claims === undefined || level.waiting > 0) return this.#seat(seating, applicant);
    return pool.claims.ask(level, seats, () => this.#seat(seating, applicant));
  }

  #seat(seating: Seating, applicant: Applicant): Ticket | Promise<Ticket> {
    const { flow, pool, level, seats } = seating;
    if (applicant.signal.aborted) return this.#refused(flow, 'cancelled', 0);
    if (pool.hasRoom(level, seats)) return this.#start(seating, applicant);
    return level.mayWait ? this.#waits(seating, applicant) : this.#refused(flow, 'concurrency-limit', 0);
  }

  #start(seating: Seating, applicant: Applicant): Ticket {
    seating.level.take(seating.seats);
    this.observer?.served(seating.flow, 0);
    return this.#served(seating, applicant);
  }

  #waits(seating: Seating, applicant: Applicant): Promise<Ticket> {
    const { info, user, timeoutMs, signal } = applicant;
    const { flow, pool, level, seats } = seating;
    const sinceMs = this.#clock.nowMs();
    return new Promise((resolve) => {
      const settled = (): number => {
        flow.waiting--;
        flow.waitingSeats -= seats;
        cancel();
        signal.removeEventListener('abort', gone);
        return this.#clock.nowMs() - sinceMs;
      };
      const request: WaitingRequest = {
        seats,
        flow: flowOf(flow.schema, info, user),
        start: (ended) => {
          this.observer?.served(flow, settled());
          resolve(this.#served(seating, applicant, ended));
        },
      };
      const refuse = (reason: RefusalReason): void => {
        level.queues?.remove(request);
        resolve(this.#refused(flow, reason, settled()));
        // A request that waited behind a wide one may fit.
        pool.dispatch();
      };
      const gone = (): void => refuse('cancelled');
      const length = level.queues?.join(request) ?? 0;
      if (length === 0) return resolve(this.#refused(flow, 'queue-full', 0));
      this.observer?.queued(flow, length);
      flow.waiting++;
      flow.waitingSeats += seats;
      const cancel = this.#clock.after(timeoutMs / FAIRNESS_LIMITS.waitPart, () => refuse('time-out'));
      signal.addEventListener('abort', gone, { once: true });
    });
  }

  #served({ flow, pool, level, seats }: Seating, { info }: Applicant, ended?: (tookMs: number) => void): Ticket {
    const { headers } = flow;
    const { underWay } = this;
    const isWatch = info.verb === 'watch';
    const kind = info.verb === 'get' || info.verb === 'list' ? 'reads' : 'writes';
    if (!isWatch) underWay[kind]++;
    flow.executing++;
    flow.seats += seats;
    const sinceMs = this.#clock.nowMs();
    let isDone = false;
    const leave = (): void => {
      if (isDone) return;
      isDone = true;
      if (!isWatch) underWay[kind]--;
      flow.executing--;
      flow.seats -= seats;
      const tookMs = this.#clock.nowMs() - sinceMs;
      ended?.(tookMs);
      this.observer?.ended(flow, { tookMs, seats, isWatch });
      pool.release(level, seats);
    };
    return { type: 'served', headers, leave };
  }

  #refused(flow: FlowState, reason: RefusalReason, waitedMs: number): Ticket {
    this.observer?.refused(flow, reason, waitedMs);
    let retry = this.#retry.get(flow.level);
    if (retry === undefined) this.#retry.set(flow.level, (retry = new RetryAfter()));
    const retryAfterSeconds = retry.next(Math.floor(this.#clock.nowMs() / 1_000));
    return { type: 'refused', headers: flow.headers, retryAfterSeconds };
  }
}

const SCHEMA = 'x-kubernetes-pf-flowschema-uid';
const LEVEL = 'x-kubernetes-pf-prioritylevel-uid';
const headersOf = (schema: string, level: string): FairnessHeaders => ({ [SCHEMA]: schema, [LEVEL]: level });

function missing<T extends { readonly metadata: { readonly name?: string | undefined } }>(
  given: readonly T[],
  make: (name: string) => T | undefined,
): readonly T[] {
  const names = MANDATORY.filter((name) => !given.some(({ metadata }) => metadata.name === name));
  return names.map(make).filter((made) => made !== undefined);
}

function mandatorySchemaOf(name: string): FlowSchema | undefined {
  const spec = mandatoryFlowSchema(name);
  return (
    spec && { apiVersion: 'flowcontrol.apiserver.k8s.io/v1', kind: 'FlowSchema', metadata: { name }, spec, status: {} }
  );
}

function mandatoryLevelOf(name: string): PriorityLevelConfiguration | undefined {
  const spec = mandatoryPriorityLevel(name);
  const kind = 'PriorityLevelConfiguration';
  return spec && { apiVersion: 'flowcontrol.apiserver.k8s.io/v1', kind, metadata: { name }, spec, status: {} };
}
