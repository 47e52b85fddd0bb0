import { ADOPT_LIMITS } from '../limits.ts';
import type { Verdict } from './one-object.ts';
import type { Report } from './report.ts';

/** A verdict, or `unserved` for an object that the two servers have in no common version. */
export type Outcome = Omit<Verdict, 'type'> & { readonly type: Verdict['type'] | 'unserved' };

/** The objects of one resource that have one type of outcome. */
interface Tally {
  readonly resource: string;
  readonly type: Outcome['type'];
  readonly examples: string[];
  count: number;
}

/** Counts the outcomes of objects. Its size and its findings grow with the resources, not with the objects. */
export class Outcomes {
  total = 0;
  /** The objects for which both servers answered. */
  compared = 0;
  readonly #tallies = new Map<string, Tally>();
  readonly #unanswered = new Map<string, number>();

  /** Counts an object. Without an outcome, the servers agree on it. */
  add({ resource, path }: { readonly resource: string; readonly path: string }, outcome: Outcome | undefined): void {
    this.total++;
    if (!['failed', 'changing', 'unserved'].includes(outcome?.type ?? '')) this.compared++;
    if (outcome === undefined) return;
    const { type, text, isUnanswered } = outcome;
    if (isUnanswered) this.#unanswered.set(resource, (this.#unanswered.get(resource) ?? 0) + 1);
    const tally = this.#tallies.get(`${type}/${resource}`) ?? { resource, type, examples: [], count: 0 };
    this.#tallies.set(`${type}/${resource}`, tally);
    if (tally.count++ < ADOPT_LIMITS.listedObjects) tally.examples.push(`${resource}/${path}: ${text}`);
  }

  /** Reports whether so many objects of a resource got no answer that the others are not worth their timeouts. */
  isHopeless(resource: string): boolean {
    return (this.#unanswered.get(resource) ?? 0) >= ADOPT_LIMITS.failedObjects;
  }

  /** Records one finding for each resource and type. */
  writeTo(report: Report): void {
    for (const [, { resource, type, examples, count }] of [...this.#tallies].sort(([a], [b]) => (a < b ? -1 : 1))) {
      const more = count - examples.length;
      const message = examples.join('; ') + (more > 0 ? `; and ${more} more` : '');
      if (type === 'read' || type === 'update') report.differ(`${type}/${resource}`, message);
      else if (type === 'added') report.add(`read/${resource}/added`, message);
      else if (type === 'failed') report.fail(resource, message);
      else report.skip(resource, message);
    }
  }
}
