import { setTimeout as sleep } from 'node:timers/promises';
import type { Admission, InjectorLink, InterceptedCall, RequestFacts } from '../fault-injection/link.ts';
import { type Fault, hitsWatch, type SeenWrite, seriesOf, type Write } from './fault.ts';
import { SUITE_LIMITS } from './limits.ts';
import type { RunRequest } from './suite.ts';
import type { Watches } from './watches.ts';

export interface Surroundings {
  readonly watches: Watches;
  readonly currentTest: () => string | undefined;
  readonly onFired: (fault: Fault) => void;
}

/** A write between its arrival and its response. */
interface Attempt {
  readonly write: Omit<Write, 'nth'>;
  /** That of the watches that would report it. */
  readonly subject: string;
  /** The reconcile's ID, or ''. */
  readonly reconcile: string;
  readonly site: string;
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
  readonly #surroundings: Surroundings;
  readonly #controlDelayMs: number | undefined;
  /** By series. */
  readonly #pending = new Map<string, Set<Fault>>();
  readonly #successes = new Map<string, number>();
  /** By test, the reconcile of each fault that has fired. */
  readonly #hits = new Map<string, readonly string[]>();
  #laggingTest: string | undefined;

  constructor({ faults, controlDelayMs }: RunRequest, surroundings: Surroundings) {
    this.#surroundings = surroundings;
    this.#controlDelayMs = controlDelayMs;
    for (const fault of faults)
      this.#pending.set(seriesOf(fault), (this.#pending.get(seriesOf(fault)) ?? new Set<Fault>()).add(fault));
  }

  /** Returns the link of one API server. A request's `user` is the header that `hook/hook.go` sets. */
  linkOf(server: number): InjectorLink {
    const { watches, currentTest } = this.#surroundings;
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
        return this.#intercept({
          write: { test, sender: mark.has('controller') ? 'controller' : 'test', verb: facts.verb, resource },
          subject,
          reconcile: mark.get('controller') ?? '',
          site: mark.get('site') ?? '',
        });
      },
    };
  }

  #intercept(attempt: Attempt): InterceptedCall {
    const { watches } = this.#surroundings;
    const { write, subject, site } = attempt;
    const isControl = this.#controlDelayMs !== undefined;
    return {
      admission: this.#admit(attempt),
      answer: async ({ code, isConditional = false }) => {
        if (code >= 300) return 'deliver';
        const lost = this.#fire(attempt, ({ kind }) => kind === 'lost-response');
        const nth = this.#nextOf(attempt);
        this.#successes.set(seriesOf(write), nth);
        if (this.writes.length < SUITE_LIMITS.recordedWrites)
          this.writes.push({ ...write, nth, site, isConditional, isWatched: watches.has(subject) });
        if (!isControl) return lost === undefined ? 'deliver' : 'timeout';
        if (lost !== undefined) await sleep(this.#controlDelayMs);
        // A controller that waits for its response cannot act on a stale cache.
        if (write.sender === 'controller') await watches.lag;
        return 'deliver';
      },
      end: () => {},
    };
  }

  async #admit(attempt: Attempt): Promise<Admission> {
    const { watches } = this.#surroundings;
    // The lag of one test must not fail the next.
    if (attempt.write.sender === 'test' && attempt.write.test !== this.#laggingTest) await watches.lag;
    const fault = this.#fire(attempt, (one) => this.#canBegin(one, attempt));
    if (fault === undefined) return SERVE;
    if (hitsWatch(fault)) {
      this.#laggingTest = fault.test;
      if (fault.kind === 'late-watch') watches.delay(attempt.subject, SUITE_LIMITS.lateMs);
      else if (this.#controlDelayMs === undefined) watches.break(attempt.subject);
      else watches.delay(attempt.subject, SUITE_LIMITS.lateMs + SUITE_LIMITS.relistMs);
      return SERVE;
    }
    if (this.#controlDelayMs !== undefined) return sleep(this.#controlDelayMs, SERVE);
    if (fault.kind === 'conflict') return { type: 'serve', rewritesFirst: true };
    return { type: 'fail', code: 500, realistic: true };
  }

  #canBegin(fault: Fault, { subject }: Attempt): boolean {
    const { watches } = this.#surroundings;
    if (!hitsWatch(fault)) return fault.kind !== 'lost-response';
    if (!watches.has(subject) || watches.lag !== undefined) return false;
    return fault.kind === 'late-watch' || !watches.wasBroken(subject);
  }

  /** Takes the fault that is due at this attempt, if any. */
  #fire(attempt: Attempt, accepts: (fault: Fault) => boolean): Fault | undefined {
    const { write, reconcile } = attempt;
    const pending = this.#pending.get(seriesOf(write)) ?? new Set();
    const fault = [...pending].find((one) => one.nth === this.#nextOf(attempt) && accepts(one));
    const hits = this.#hits.get(write.test) ?? [];
    if (fault === undefined || hits.length >= (hitsWatch(fault) ? 1 : SUITE_LIMITS.faultsPerTest)) return undefined;
    // The retry after a second error would hide that the first was dropped.
    if (reconcile !== '' && hits.includes(reconcile)) return undefined;
    pending.delete(fault);
    this.#hits.set(write.test, [...hits, reconcile]);
    this.fired.push(fault);
    this.#surroundings.onFired(fault);
    return fault;
  }

  #nextOf({ write }: Attempt): number {
    return (this.#successes.get(seriesOf(write)) ?? 0) + 1;
  }
}

const typeOf = ({ resource, group }: RequestFacts): string => resource + (group && `.${group}`);
