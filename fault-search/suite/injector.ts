import { setTimeout as sleep } from 'node:timers/promises';
import type { Admission, InjectorLink, InterceptedCall, RequestFacts } from '../../fault-injection/link.ts';
import { type Fault, hitsWatch, type SeenWrite, seriesOf, type Write } from './fault.ts';
import { SUITE_LIMITS } from './limits.ts';
import type { RunRequest, TestResult } from './suite.ts';
import type { Watches } from './watches.ts';

export interface InjectorDependencies {
  readonly watches: Watches;
  readonly currentTest: () => string | undefined;
  readonly onFired: (fault: Fault) => void;
  /** Translates the lines that the hook sends with a write. */
  readonly locate: (site: string, stack: string) => Pick<SeenWrite, 'site' | 'stack'>;
}

/** A write between its arrival and its response. */
interface Attempt {
  readonly write: Omit<Write, 'nth'>;
  /** The API server and the resource, which select the watches that would report the write. */
  readonly subject: string;
  /** The reconcile's ID, or ''. */
  readonly reconcile: string;
  readonly site: string;
  readonly stack: readonly string[];
  /** Equal for a write and its retries. A create has no name yet, so all of one line and namespace are equal too. */
  readonly target: string;
}

/** A fault that rejected a write. */
interface Rejection {
  readonly fault: Fault;
  /** The faults that rejected the attempts which this write repeated. */
  readonly earlier: readonly Fault[];
  readonly target: string;
  readonly atMs: number;
  retryMs?: number;
}

const SERVE: Admission = { type: 'serve' };
/** A request that no fault hits. */
export const UNTOUCHED: InterceptedCall = {
  admission: Promise.resolve(SERVE),
  answer: async () => 'deliver',
  end: () => {},
};

/** Records the writes of one run, and injects as many of its faults as a correct controller survives in time. */
export class SuiteInjector {
  readonly writes: SeenWrite[] = [];
  readonly fired: Fault[] = [];
  readonly #dependencies: InjectorDependencies;
  readonly #request: RunRequest;
  /** By series. */
  readonly #pending = new Map<string, Set<Fault>>();
  readonly #successes = new Map<string, number>();
  /** By test, the reconcile of each fault that has fired. */
  readonly #hits = new Map<string, readonly string[]>();
  readonly #rejections: Rejection[] = [];
  #laggingTest: string | undefined;

  constructor(request: RunRequest, dependencies: InjectorDependencies) {
    this.#dependencies = dependencies;
    this.#request = request;
    for (const fault of request.faults)
      this.#pending.set(seriesOf(fault), (this.#pending.get(seriesOf(fault)) ?? new Set<Fault>()).add(fault));
  }

  /** Returns the link of one API server. A request's `user` is the header that `hook/hook.go` sets. */
  linkOf(server: number): InjectorLink {
    const { watches, currentTest, locate } = this.#dependencies;
    return {
      begin: (facts, order) => {
        const mark = new URLSearchParams(facts.user);
        const subject = `${server} ${typeOf(facts)}`;
        if (facts.verb === 'watch' && mark.has('informer'))
          return { ...UNTOUCHED, end: watches.add({ subject, order }) };
        const test = currentTest();
        // Events are best effort by convention.
        if (!facts.isWrite || facts.resource === 'events' || test === undefined) return UNTOUCHED;
        const resource = typeOf(facts) + (facts.subresource && `/${facts.subresource}`);
        const place = locate(mark.get('site') ?? '', mark.get('stack') ?? '');
        return this.#intercept({
          write: { test, sender: mark.has('controller') ? 'controller' : 'test', verb: facts.verb, resource },
          subject,
          reconcile: mark.get('controller') ?? '',
          ...place,
          target: `${place.site} ${facts.verb} ${resource} ${facts.namespace}/${facts.name}`,
        });
      },
    };
  }

  /**
   * Returns the faults whose rejected write was not sent again, or was only rejected again.
   * A retry during the test's clean-up comes too late.
   */
  dropped(results: readonly TestResult[]): Fault[] {
    const lastMs = new Map(results.map(({ test, endMs }) => [test.name, endMs - SUITE_LIMITS.retryMs]));
    return this.#rejections.flatMap(({ fault, earlier, atMs, retryMs = Number.POSITIVE_INFINITY }) => {
      const limitMs = lastMs.get(fault.test) ?? 0;
      return atMs < limitMs && retryMs > limitMs ? [...earlier, fault] : [];
    });
  }

  #intercept(attempt: Attempt): InterceptedCall {
    const { watches } = this.#dependencies;
    const { write, subject, site, stack, reconcile } = attempt;
    const isControl = this.#request.controlDelayMs !== undefined;
    return {
      admission: this.#admit(attempt),
      answer: async ({ code, isConditional = false }) => {
        if (code >= 300) return 'deliver';
        const lost = this.#fire(attempt, ({ kind }) => kind === 'lose-response');
        const nth = this.#nextOf(attempt);
        this.#successes.set(seriesOf(write), nth);
        if (this.writes.length < SUITE_LIMITS.recordedWrites)
          this.writes.push({ ...write, nth, site, stack, reconcile, isConditional, isWatched: watches.has(subject) });
        if (!isControl) return lost === undefined ? 'deliver' : 'timeout';
        if (lost !== undefined) await sleep(this.#request.controlDelayMs);
        // A controller that waits for its response cannot act on a stale cache.
        if (write.sender === 'controller') await watches.lag;
        return 'deliver';
      },
      end: () => {},
    };
  }

  async #admit(attempt: Attempt): Promise<Admission> {
    const { watches } = this.#dependencies;
    const repeated = this.#rejections.filter(
      ({ target, retryMs }) => target === attempt.target && retryMs === undefined,
    );
    for (const one of repeated) one.retryMs = performance.now();
    // The lag of one test must not fail the next.
    if (attempt.write.sender === 'test' && attempt.write.test !== this.#laggingTest) await watches.lag;
    const fault = this.#fire(attempt, (one) => this.#canBegin(one, attempt)) ?? this.#fireChosen(attempt);
    if (fault === undefined) return SERVE;
    if (hitsWatch(fault)) {
      this.#laggingTest = fault.test;
      if (fault.kind === 'delay-watch') watches.delay(attempt.subject, SUITE_LIMITS.lateMs);
      else if (this.#request.controlDelayMs === undefined) watches.break(attempt.subject);
      else watches.delay(attempt.subject, SUITE_LIMITS.lateMs + SUITE_LIMITS.relistMs);
      return SERVE;
    }
    if (this.#request.controlDelayMs !== undefined) return sleep(this.#request.controlDelayMs, SERVE);
    const earlier = repeated.flatMap((one) => [...one.earlier, one.fault]);
    this.#rejections.push({ fault, earlier, target: attempt.target, atMs: performance.now() });
    if (fault.kind === 'conflict') return { type: 'serve', rewritesFirst: true };
    return { type: 'fail', code: 500, realistic: true };
  }

  #canBegin(fault: Fault, { subject }: Attempt): boolean {
    const { watches } = this.#dependencies;
    if (!hitsWatch(fault)) return fault.kind !== 'lose-response';
    if (!watches.has(subject) || watches.lag !== undefined) return false;
    return fault.kind === 'delay-watch' || !watches.wasBroken(subject);
  }

  /** Takes the fault that is due at this attempt, if any. */
  #fire(attempt: Attempt, accepts: (fault: Fault) => boolean): Fault | undefined {
    const pending = this.#pending.get(seriesOf(attempt.write)) ?? new Set();
    const isDue = ({ nth, site }: Fault): boolean =>
      nth === this.#nextOf(attempt) && (this.#request.ignoresSites === true || site === attempt.site);
    const fault = [...pending].find((one) => isDue(one) && accepts(one));
    if (fault === undefined || !this.#mayHit(attempt, hitsWatch(fault) ? 1 : SUITE_LIMITS.faultsPerTest))
      return undefined;
    pending.delete(fault);
    if (this.#request.ignoresSites !== true) return this.#count(attempt, fault);
    // The code may have changed since the fault was saved.
    const { caller: _, ...rest } = fault;
    return this.#count(attempt, { ...rest, site: attempt.site });
  }

  #fireChosen(attempt: Attempt): Fault | undefined {
    const { write, site, stack } = attempt;
    if (write.sender !== 'controller' || !this.#mayHit(attempt, SUITE_LIMITS.faultsPerTest)) return undefined;
    const fault = this.#request.choose?.({ ...write, nth: this.#nextOf(attempt), site, stack });
    return fault && this.#count(attempt, fault);
  }

  #mayHit({ write, reconcile }: Attempt, faultsPerTest: number): boolean {
    const hits = this.#hits.get(write.test) ?? [];
    // The retry after a second error would hide that the first was dropped.
    if (hits.length >= faultsPerTest || (reconcile !== '' && hits.includes(reconcile))) return false;
    if (reconcile !== '' && !hits.includes('')) return true;
    // Without IDs, only the retry of each rejected write shows that its reconcile is over.
    return this.#rejections.every(({ fault, retryMs }) => fault.test !== write.test || retryMs !== undefined);
  }

  #count({ write, reconcile }: Attempt, fault: Fault): Fault {
    this.#hits.set(write.test, [...(this.#hits.get(write.test) ?? []), reconcile]);
    this.fired.push(fault);
    this.#dependencies.onFired(fault);
    return fault;
  }

  #nextOf({ write }: Attempt): number {
    return (this.#successes.get(seriesOf(write)) ?? 0) + 1;
  }
}

const typeOf = ({ resource, group }: RequestFacts): string => resource + (group && `.${group}`);
