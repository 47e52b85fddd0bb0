import { setMaxListeners } from 'node:events';
import type { PastServices, ServePast } from '../../apiserver/endpoints/past.ts';
import { ApiError, timeout } from '../../apiserver/errors.ts';
import type { Exchange } from '../../apiserver/filters/exchange.ts';
import type { PastOperation } from '../../apiserver/filters/past-route.ts';
import { bytesReply } from '../../apiserver/handlers/reply.ts';
import { reportReply } from '../../apiserver/handlers/report-reply.ts';
import type { UserInfo } from '../../apiserver/request.ts';
import { writeJson } from '../../apiserver/scheme/exact-json.ts';
import type { JsonObject } from '../../apiserver/scheme/json.ts';
import { storeFailure } from '../../apiserver/store/store-failure.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { Access } from '../access.ts';
import { PAST_LIMITS } from '../limits.ts';
import { PastObjects } from '../objects.ts';
import { isSet, timelineOf } from '../parameters.ts';
import { Past } from '../past.ts';
import type { PastQuery } from '../query.ts';
import { type Noted, readPast, withNotes } from '../read.ts';
import { planRevert, revertRequestOf } from '../revert/plan.ts';
import type { PastArchive } from '../span.ts';
import { undelete } from '../undelete/undelete.ts';
import { openLiveSpan } from './live-span.ts';
import { storeWriter } from './store-writer.ts';

type Services = PastServices & { readonly archive: PastArchive | undefined };

/** Returns an API server's option `history`. Without an archive, it reads only the store's own history. */
export const historyOf =
  (archive?: PastArchive) =>
  (services: PastServices): ServePast =>
    pastRequests({ ...services, archive });

/** The requests can take minutes, so they have limits of their own. */
function pastRequests(services: Services): ServePast {
  const { clock, stopping } = services;
  const limiter = new Limiter(clock);
  return async (exchange, operation) => {
    const leave = limiter.enter(exchange.user);
    const ending = new AbortController();
    setMaxListeners(0, ending.signal); // concurrent reads listen
    const end = (): void => ending.abort();
    const cancel = clock.after(PAST_LIMITS.requestMs, end);
    // An undelete continues without its client, so that it does not stay half done.
    const signals = operation === 'undelete' ? [stopping] : [stopping, exchange.signal];
    for (const signal of signals) signal.addEventListener('abort', end);
    try {
      const working = withQuery({ services, limiter, exchange, signal: ending.signal }, (query) =>
        withNotes(run(operation, { query, exchange, services, signal: ending.signal }), () => query.past.limitations()),
      );
      // The work pauses, and the store's clock of a seeded cluster stands still between calls.
      clock.holdFor?.(working);
      const report = await working;
      if (operation !== 'undelete') return await reportReply(report as JsonObject, clock);
      const body = Buffer.from(writeJson(report as JsonObject));
      // Only the report of an undelete goes to the audit log: the others may hold Secrets of any age.
      return { ...bytesReply(200, 'application/json', body), document: body };
    } catch (error) {
      if (ending.signal.aborted) throw timeout('the request was interrupted; it can be repeated', 0);
      throw storeFailure(error, { verb: 'list', resource: exchange.info, write: false });
    } finally {
      for (const signal of signals) signal.removeEventListener('abort', end);
      cancel();
      limiter.leaveArchive(ending.signal);
      end(); // deletes what was loaded from the archive
      leave();
    }
  };
}

interface Call {
  readonly services: Services;
  readonly exchange: Exchange;
  readonly signal: AbortSignal;
}

/** Runs `work`, and starts again if the store is compacted meanwhile. An undelete reads the past before it writes. */
async function withQuery<T>(
  call: Call & { readonly limiter: Limiter },
  work: (query: PastQuery) => Promise<T>,
): Promise<T> {
  const { services, limiter, exchange, signal } = call;
  const { store, clock, archive: source, authorizer, isFork } = services;
  const archive = source && (() => limiter.enterArchive(signal).then(() => source));
  const timeline = timelineOf(exchange.query);
  for (let attempt = 1; ; attempt++) {
    try {
      const past = new Past({
        store,
        clock,
        signal,
        archive,
        timeline,
        isFork,
        live: await openLiveSpan(store, clock, signal),
      });
      const objects = new PastObjects(services, past);
      return await work({ past, objects, access: new Access(authorizer, exchange.user, objects) });
    } catch (error) {
      if (!(error instanceof StoreError && error.code === 'COMPACTED') || attempt === 3) throw error;
    }
  }
}

const EVERYTHING = { definition: { group: '*', version: '*', plural: '*' }, namespace: '', name: '' };

async function run(operation: PastOperation, call: Call & { readonly query: PastQuery }): Promise<Noted> {
  const { query, exchange, services, signal } = call;
  const { info, user, auditId, warnings, audit, request, query: parameters } = exchange;
  const named = info.isResourceRequest ? info : undefined;
  switch (operation) {
    case 'history':
    case 'diff':
    case 'deleted':
      return readPast(query, { operation, named: info, parameters });
    case 'revert':
      return planRevert(query, revertRequestOf(parameters, named));
    case 'undelete': {
      const userAgent = request.headers['user-agent'] ?? '';
      const warn = (text: string): void => warnings.add(text);
      const context = { info, user, query: parameters, userAgent, auditId, signal, audit, warn };
      const skipAdmission = isSet(parameters, 'skipAdmission', 'true');
      if (skipAdmission) await query.access.demand('*', EVERYTHING);
      const writer = storeWriter({ ...services, objects: query.objects, context, signal, skipAdmission });
      return undelete(query, { named, parameters }, { ...services, writer });
    }
  }
}

/** Limits the requests in flight, and lets one at a time hold a part of the archive in memory. */
class Limiter {
  readonly #clock: Clock;
  readonly #users: string[] = [];
  /** The request that reads the archive. */
  #reader: AbortSignal | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the function that ends the request. Errors: ApiError 429. */
  enter({ name, groups }: UserInfo): () => void {
    const isFull = this.#users.length >= PAST_LIMITS.requests && !groups.includes('system:masters');
    if (isFull || this.#users.filter((user) => user === name).length >= PAST_LIMITS.requestsOfUser)
      throw busy('too many requests for history are in progress');
    this.#users.push(name);
    return () => void this.#users.splice(this.#users.indexOf(name), 1);
  }

  async enterArchive(request: AbortSignal): Promise<void> {
    const untilMs = this.#clock.nowMs() + PAST_LIMITS.archiveTurnMs;
    while (this.#reader !== undefined && this.#reader !== request) {
      if (request.aborted || this.#clock.nowMs() > untilMs) throw busy('another request is reading the archive');
      await sleep(this.#clock, PAST_LIMITS.pollMs, request);
    }
    this.#reader = request;
  }

  leaveArchive(request: AbortSignal): void {
    if (this.#reader === request) this.#reader = undefined;
  }
}

const busy = (why: string): ApiError =>
  new ApiError(429, 'TooManyRequests', `${why}, please try again later`, { retryAfterSeconds: 1 });
