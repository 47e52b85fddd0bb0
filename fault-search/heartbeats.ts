import { RUNNER_LIMITS } from './limits.ts';
import type { Entry } from './state/entry.ts';
import { glob, type IgnoreRule } from './state/ignore.ts';

/** A field that changes on a timer. The path is empty if the whole object comes and goes. */
export interface Heartbeat extends Pick<Entry, 'kind' | 'namespace' | 'name'> {
  readonly path: string;
}

/** Returns the rule that leaves a heartbeat out of comparisons. */
export const ruleOf = ({ kind, namespace, name, path }: Heartbeat): IgnoreRule => ({
  kind: glob(kind),
  name: glob(`${namespace}/${name}`),
  field: path === '' ? undefined : glob(path),
});

/** Distinguishes progress, which changes new fields, from changes that only repeat. */
export class Repetitions {
  /** When a field last changed for the first time. */
  progressAtMs = 0;
  readonly #seen = new Set<string>();
  readonly #sinceProgress = new Map<string, { readonly field: Heartbeat; readonly count: number }>();

  note({ key, kind, namespace, name }: Entry, path: string, nowMs: number): void {
    const id = `${key} ${path}`;
    if (!this.#seen.has(id)) {
      this.#seen.add(id);
      this.#sinceProgress.clear();
      this.progressAtMs = nowMs;
    }
    const count = (this.#sinceProgress.get(id)?.count ?? 0) + 1;
    this.#sinceProgress.set(id, { field: { kind, namespace, name, path }, count });
  }

  /** Returns the fields that have kept changing since the last progress, unless they change as fast as in a loop. */
  heartbeats(nowMs: number): readonly Heartbeat[] {
    const most = (nowMs - this.progressAtMs) / RUNNER_LIMITS.minPeriodMs;
    return [...this.#sinceProgress.values()].filter(({ count }) => count > 1 && count < most).map(({ field }) => field);
  }
}
