/** Half a day of one change a second, at full resolution. */
const MAX_SAMPLES = 50_000;

/** Relates revisions to times, which the store does not record. Samples must be added in the order of their times. */
export class RevisionTimes {
  readonly #maxSamples: number;
  #samples: { readonly revision: number; readonly timeMs: number }[] = [];

  /** Beyond `maxSamples`, every second sample of the older half is dropped. */
  constructor(maxSamples = MAX_SAMPLES) {
    this.#maxSamples = maxSamples;
  }

  /** Records that the store had reached a revision at a time. */
  add(revision: number, timeMs: number): void {
    if (revision <= (this.#samples.at(-1)?.revision ?? 0)) return;
    if (this.#samples.push({ revision, timeMs }) <= this.#maxSamples) return;
    this.#samples = this.#samples.filter((_, i) => i % 2 === 0 || i > this.#maxSamples / 2);
  }

  /** Returns the time of the first sample that includes a revision; undefined if it precedes all samples. */
  timeOf(revision: number): number | undefined {
    const at = this.#samples.findIndex((sample) => sample.revision >= revision);
    return at > 0 ? this.#samples[at]?.timeMs : undefined;
  }

  /** Returns the newest revision that was seen until a time; undefined if it precedes all samples. */
  revisionAt(timeMs: number): number | undefined {
    return this.#samples.findLast((sample) => sample.timeMs <= timeMs)?.revision;
  }

  /** Returns the earliest time for which `revisionAt` gives `revision` or a later one. */
  knownSince(revision: number): number | undefined {
    return this.#samples.find((sample) => sample.revision >= revision)?.timeMs;
  }
}
