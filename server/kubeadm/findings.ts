import { asUsageErrors } from '../../config/files.ts';
import { suggestion } from '../../config/suggest.ts';
import { type ErrorDetails, UsageError } from '../../config/usage-error.ts';

/** A `blocker` prevents the adoption. A `difference` does not. */
export interface Finding {
  readonly severity: 'blocker' | 'difference';
  readonly subject: string;
  readonly message: string;
  /** The name in --accept-differences that turns this blocker into a difference. Other findings have none. */
  readonly name?: string;
}

/** Returns a finding as the check prints it, without its severity. */
export const describeFinding = ({ name, subject, message }: Finding): string => `${name ?? subject}: ${message}`;

/** Collects the findings of a check, so that one run lists them all. */
export class Findings {
  readonly all: Finding[] = [];
  readonly #details = new Map<Finding, ErrorDetails>();
  readonly #accepted: readonly string[];

  constructor(accepted: readonly string[] = []) {
    this.#accepted = accepted;
  }

  get blockers(): readonly Finding[] {
    return this.all.filter(({ severity }) => severity === 'blocker');
  }

  /** Records a blocker that the user must correct. */
  block(subject: string, message: string, details: ErrorDetails = {}): void {
    const finding: Finding = { severity: 'blocker', subject, message };
    this.all.push(finding);
    this.#details.set(finding, details);
  }

  /** Returns the fields for an error that reports the finding. */
  detailsOf(finding: Finding): ErrorDetails {
    return this.#details.get(finding) ?? {};
  }

  /**
   * Records a blocker that the user may accept. `name` has the form `subject/what`, and is the same in every run and on
   * every master. Characters that a list of flags or a shell would interpret become `_`.
   */
  differ(given: string, message: string): void {
    const name = given.replace(/[^\w./:=-]/g, '_');
    const severity = this.#accepted.includes(name) ? 'difference' : 'blocker';
    this.all.push({ severity, subject: name.split('/', 1).join(), message, name });
  }

  /** Records a difference that needs no decision. */
  note(subject: string, message: string): void {
    this.all.push({ severity: 'difference', subject, message });
  }

  /** Notes the accepted names that match no finding but resemble a blocker's. Others may be meant for another master. */
  noteMisspelled(): void {
    const open = this.blockers.flatMap(({ name }) => name ?? []);
    for (const given of this.#accepted) {
      const hint = this.all.some(({ name }) => name === given) ? '' : suggestion(given, open);
      if (hint !== '') this.note('accept-differences', `no finding has the name ${given}${hint}`);
    }
  }

  /** Returns the result of `read`, or records its UsageError or PemError as a blocker. */
  attempt<T>(subject: string, read: () => T): T | undefined {
    try {
      return asUsageErrors(read);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      this.block(subject, error.message, { cause: error });
      return undefined;
    }
  }
}
