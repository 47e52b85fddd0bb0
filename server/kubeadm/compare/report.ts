import { setTimeout as pause } from 'node:timers/promises';
import { Findings } from '../findings.ts';
import { ADOPT_LIMITS } from '../limits.ts';

/** Records the results of a comparison as findings. */
export class Report {
  readonly #findings: Findings;
  readonly #isSameRelease: boolean;

  constructor(findings: Findings, { isSameRelease }: { readonly isSameRelease: boolean }) {
    this.#findings = findings;
    this.#isSameRelease = isSameRelease;
  }

  /**
   * Repeats a comparison until it finds no blocker, or the same ones twice, and records only its last run. The cluster
   * is in use, so a CRD, role, token or certificate may change between the requests to the two servers.
   */
  async confirm<T>(compare: (report: Report) => Promise<T>, pauseMs: number = ADOPT_LIMITS.comparePauseMs): Promise<T> {
    for (let attempt = 1, previous = ''; ; attempt++) {
      const draft = new Findings();
      const result = await compare(new Report(draft, { isSameRelease: this.#isSameRelease }));
      const names = draft.blockers.map(({ name }) => name).join();
      if (names === '' || names === previous || attempt === ADOPT_LIMITS.compareAttempts) {
        for (const { name, subject, message } of draft.all)
          if (name === undefined) this.note(subject, message);
          else this.differ(name, message);
        return result;
      }
      previous = names;
      await pause(pauseMs);
    }
  }

  /** Records a difference that the user must accept. */
  differ(name: string, message: string): void {
    this.#findings.differ(name, message);
  }

  /** Records something that only Keelson has. That needs no decision if it serves a later release. */
  add(name: string, message: string): void {
    if (this.#isSameRelease) this.differ(name, message);
    else this.note(name, message);
  }

  /** Records a difference that needs no decision. */
  note(subject: string, message: string): void {
    this.#findings.note(subject, message);
  }

  /** Records that a server failed to answer. The user must accept that. */
  fail(what: string, why: string): void {
    this.differ(`not-compared/${what}`, why);
  }

  /** Records something that this cluster gives no way to compare. */
  skip(what: string, why: string): void {
    this.note(`not-compared/${what}`, why);
  }
}
