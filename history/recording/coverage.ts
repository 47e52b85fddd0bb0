import { groupBy } from '../../apiserver/scheme/lists.ts';
import { ALL, type Period } from './format.ts';
import { RECORDING_LIMITS } from './limits.ts';

/** Why a resource is not seen. */
export interface Lapse {
  readonly fromMs: number;
  /** A clause without details, so that the periods of many resources can be joined. */
  readonly reason: string;
  /** The error, unless the lapse ends by itself. It is not stored. */
  readonly failure?: string | undefined;
}

/** The periods in which resources were not seen. Joining two periods never makes them cover less. */
export class Coverage {
  readonly #lapses = new Map<string, Lapse>();
  readonly #ended: Period[];
  readonly #onChange: () => void;

  /** The `earlier` periods that still last end at `nowMs`. */
  constructor(earlier: readonly Period[], { nowMs, onChange }: { readonly nowMs: number; onChange(): void }) {
    this.#ended = [];
    this.#onChange = onChange;
    for (const period of earlier) this.#add({ ...period, toMs: period.toMs ?? nowMs });
  }

  /** Records that a resource is not seen. A lapse that lasts keeps its beginning. */
  lose(resource: string, lapse: Lapse): void {
    const known = this.#lapses.get(resource);
    this.#lapses.set(resource, { ...lapse, fromMs: Math.min(lapse.fromMs, known?.fromMs ?? lapse.fromMs) });
    if (known?.reason !== lapse.reason) this.#onChange();
  }

  /** Ends the lapse of a resource, if it has one. */
  regain(resource: string, toMs: number): void {
    const lapse = this.#lapses.get(resource);
    if (lapse === undefined) return;
    this.#lapses.delete(resource);
    this.#add({ resources: [resource], fromMs: lapse.fromMs, toMs, reason: lapse.reason });
    this.#onChange();
  }

  /** Returns the resources that cannot be read now, with their errors. */
  failures(): readonly (readonly [resource: string, failure: string])[] {
    return [...this.#lapses].flatMap(([resource, { failure }]) => (failure ? [[resource, failure] as const] : []));
  }

  /** Returns the ended periods, and then one for each reason of the lasting ones. */
  periods(): readonly Period[] {
    const lasting = [...groupBy([...this.#lapses], ([, { reason }]) => reason)].map(([reason, lapses]) => ({
      resources: lapses.map(([resource]) => resource).sort(),
      fromMs: Math.min(...lapses.map(([, { fromMs }]) => fromMs)),
      reason,
    }));
    return [...this.#ended, ...lasting];
  }

  #add(period: Period): void {
    const ended = this.#ended;
    const at = ended.findLastIndex(({ reason, toMs = 0 }) => reason === period.reason && toMs >= period.fromMs);
    ended.push(ended.splice(at, at < 0 ? 0 : 1).reduce(join, period));
    if (ended.length > RECORDING_LIMITS.periods) ended.unshift(ended.splice(0, 2).reduce(join));
  }
}

function join(a: Period, b: Period): Period {
  const resources = [...new Set([...a.resources, ...b.resources])].sort();
  const isAll = resources.includes(ALL) || resources.length > RECORDING_LIMITS.periodResources;
  return {
    resources: isAll ? [ALL] : resources,
    fromMs: Math.min(a.fromMs, b.fromMs),
    toMs: Math.max(a.toMs ?? 0, b.toMs ?? 0),
    reason: a.reason === b.reason ? a.reason : 'there were several interruptions',
  };
}
