import { asUsageErrors } from '../../../config/files.ts';
import { UsageError } from '../../../config/usage-error.ts';

/** A `blocker` prevents the adoption. A `difference` does not. */
export interface Finding {
  readonly severity: 'blocker' | 'difference';
  readonly subject: string;
  readonly message: string;
}

/** Collects the findings of a check, so that one run lists them all. */
export class Findings {
  readonly all: Finding[] = [];

  get blockers(): readonly Finding[] {
    return this.all.filter(({ severity }) => severity === 'blocker');
  }

  block(subject: string, message: string): void {
    this.all.push({ severity: 'blocker', subject, message });
  }

  note(subject: string, message: string): void {
    this.all.push({ severity: 'difference', subject, message });
  }

  /** Returns the result of `read`, or records its UsageError or PemError as a blocker. */
  attempt<T>(subject: string, read: () => T): T | undefined {
    try {
      return asUsageErrors(read);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      this.block(subject, error.message);
      return undefined;
    }
  }
}
