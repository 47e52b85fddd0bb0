import type { Located } from '../objects.ts';
import type { Change } from '../span.ts';
import type { Compared } from './comparison.ts';
import { type Correction, findCorrection, PREVENTED } from './corrections.ts';
import type { Difference } from './differences.ts';
import type { Finding, Findings } from './effects.ts';
import type { StoredPoint } from './stored-point.ts';

/** The corrections that the operator has declined. */
export interface Allowed {
  readonly allowsRerun?: boolean | undefined;
  readonly allowsDeletedTokens?: boolean | undefined;
}

/** Collects the writes that correct the point. The first correction of an object counts. */
export class Corrector {
  readonly writes: Change[] = [];
  /** Set if work may repeat because an object could not be corrected. */
  hasFailed = false;
  readonly #corrected = new Map<string, Correction['effect']>();
  readonly #point: StoredPoint;
  readonly #findings: Findings;
  readonly #allowed: Allowed;

  constructor(point: StoredPoint, findings: Findings, allowed: Allowed) {
    this.#point = point;
    this.#findings = findings;
    this.#allowed = allowed;
  }

  /** Corrects an object if it needs that. `forkRevision` is the last revision that the history shares with the point. */
  async correct({ place, isAbsent }: Compared, difference: Difference, forkRevision: number): Promise<void> {
    const mayBeUnknown = isAbsent && Number(difference.old?.metadata?.resourceVersion) > forkRevision;
    const correction = mayBeUnknown ? undefined : findCorrection(place, difference);
    if (correction !== undefined) await this.#apply(place, correction);
  }

  /** Deletes all join tokens, for a point after which nothing is known. One for masters gives full control. */
  async dropJoinTokens(): Promise<void> {
    const { objects, past } = this.#point;
    for (const definition of objects.builtIns().filter(({ kind }) => kind === 'Secret'))
      for await (const [place] of objects.list(definition, 'kube-system', past.now))
        if (place.name.startsWith('bootstrap-token-'))
          await this.#apply(place, { effect: 'token-dropped', change: 'delete' });
  }

  async #apply(place: Located, correction: Correction): Promise<void> {
    const { effect, change } = correction;
    const isDeclined = effect.startsWith('token-') ? this.#allowed.allowsDeletedTokens : this.#allowed.allowsRerun;
    if (isDeclined || this.#corrected.has(place.key)) return;
    const write = await this.#point.rewrite(place, change).catch(() => undefined);
    if (write === undefined) {
      this.hasFailed = true;
      return;
    }
    this.writes.push(write);
    this.#corrected.set(place.key, effect);
    this.#findings.add(place, correction);
    if (change === 'delete') this.#findings.stopped.add(place.key);
  }

  /** Reports whether a correction has prevented an effect. */
  prevents({ key }: Located, { effect }: Finding): boolean {
    const corrected = this.#corrected.get(key);
    return corrected !== undefined && PREVENTED[corrected].some((each) => each === effect);
  }
}
