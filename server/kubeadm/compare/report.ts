import type { Findings } from '../findings.ts';

/** Records the results of a comparison as findings. */
export class Report {
  readonly #findings: Findings;
  readonly #isSameRelease: boolean;

  constructor(findings: Findings, { isSameRelease }: { readonly isSameRelease: boolean }) {
    this.#findings = findings;
    this.#isSameRelease = isSameRelease;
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
