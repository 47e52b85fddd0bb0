import { judgeSuccessor, QuorumPeriod, SUCCESSION_LIMITS } from '../../base/quorum-period.ts';
import { FIRST } from '../master/state/generation/generation.ts';
import type { GenerationLabel, GenerationReport } from './headers.ts';

/** What a balancer knows of one generation. Times are monotonic. */
interface Known {
  label: GenerationLabel;
  /** Undefined while its masters have not reported it. */
  beganMs: number | undefined;
  readonly period: QuorumPeriod;
}

/** A server, as the choice sees it. */
export interface Witness {
  readonly generation: GenerationLabel;
  /** Its last result, and whether that was a response. */
  readonly checked: { readonly atMs: number; readonly responds: boolean } | undefined;
}

/** Chooses the only generation that gets clients. contributing/generations.md has the rules. */
export class GenerationChoice {
  readonly #known = new Map<string, Known>();
  #firstReportMs = Number.POSITIVE_INFINITY;
  /** The choice, once every server has been checked since the first report. No earlier generation is chosen after it. */
  #served: GenerationLabel | undefined;

  /** Records what a master has reported at `nowMs`. */
  note({ number, id, ageMs, quorum }: GenerationReport, nowMs: number): void {
    const fresh = {
      label: { number, id },
      beganMs: undefined,
      period: new QuorumPeriod(SUCCESSION_LIMITS.interruptionMs),
    };
    const known: Known = this.#known.get(id) ?? fresh;
    this.#known.set(id, known);
    this.#firstReportMs = Math.min(this.#firstReportMs, nowMs);
    if (quorum !== undefined) known.period.adopt(quorum, nowMs);
    if (number < known.label.number) return;
    known.label = { number, id };
    known.beganMs = ageMs === undefined ? undefined : nowMs - ageMs;
  }

  /** Returns the latest generation of these servers, unless an earlier one has kept its quorum since before it began. */
  choose(servers: readonly Witness[], nowMs: number): GenerationLabel {
    const ids = new Set(servers.map(({ generation }) => generation.id));
    for (const id of this.#known.keys()) if (!ids.has(id)) this.#known.delete(id);
    const served = this.#served && this.#known.get(this.#served.id)?.label;
    const candidates = [...this.#known.values()]
      .filter(({ label }) => served === undefined || compare(label, served) >= 0)
      .sort((a, b) => compare(a.label, b.label));
    const outlasts = ({ label, period }: Known, { beganMs }: Known): boolean => {
      const verdict = beganMs === undefined ? 'stop' : judgeSuccessor(beganMs, period.at(nowMs), { nowMs });
      // The next announcement, or the end of an election, decides.
      const mayTell = servers.some(({ generation, checked }) => generation.id === label.id && checked?.responds);
      return verdict === 'continue' || (verdict === 'wait' && mayTell);
    };
    const chosen = candidates.find((each, i) => candidates.slice(i + 1).every((later) => outlasts(each, later)));
    if (this.#served !== undefined || servers.every(({ checked }) => checked && checked.atMs >= this.#firstReportMs))
      this.#served = chosen?.label;
    return chosen?.label ?? FIRST;
  }
}

const compare = (a: GenerationLabel, b: GenerationLabel): number =>
  a.number - b.number || Number(a.id > b.id) - Number(a.id < b.id);
