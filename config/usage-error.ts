/**
 * A mistake in the command line, its files or its variables; `message` is one line. The process exits with exit code 2
 * before anything is written.
 */
export class UsageError extends Error {
  override readonly name = 'UsageError';
  /** The setting at fault, by which `Values.check` finds the file and line or the variable. */
  readonly setting: string | undefined;
  constructor(message: string, setting?: string) {
    super(message);
    this.setting = setting;
  }
}

/** Returns the error for a bad value of a setting. */
export function invalidValue(setting: string, text: string, why: string): UsageError {
  return new UsageError(`invalid value "${text}" for --${setting}: ${why}`, setting);
}

/** Exit codes of the binary. */
export const EXIT = {
  ok: 0,
  failure: 1,
  usage: 2,
  /** This member was removed from its cluster: starting it again does not help. */
  removed: 3,
  /** The disk is full. */
  diskFull: 4,
  /** The log is damaged: this member must be rebuilt (`keelson cluster rebuild`). */
  corrupt: 5,
} as const;

/** A fatal error with a one-line message and an exit code. */
export class ExitError extends Error {
  override readonly name = 'ExitError';
  readonly code: number;
  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}
