import { classOf, type ErrorClass, type ErrorReason, type OperatorAction } from './error-class.ts';

/** The class of a new error. Absent fields are inherited from `cause`, the error whose message it quotes. */
export interface ErrorDetails extends Partial<ErrorClass> {
  readonly cause?: unknown;
}

/** The typed fields of a UsageError. */
export interface UsageDetails extends ErrorDetails {
  /** The setting at fault, by which `Values.check` finds the file and line or the variable. */
  readonly setting?: string | undefined;
  /** The rejected item, if the setting is a list. */
  readonly item?: string | undefined;
  /** If settings contradict each other, the one to omit. Defaults to `setting`. */
  readonly conflict?: string | undefined;
  /** The source of the setting, once the message names it. `cause` is then the error without it. */
  readonly place?: string;
}

/**
 * A mistake in the command line, its files or its variables; `message` is one line. The process exits with exit code 2
 * before anything is written.
 */
export class UsageError extends Error {
  override readonly name = 'UsageError';
  readonly isTransient: boolean;
  readonly reason: ErrorReason | undefined;
  readonly action: OperatorAction | undefined;
  readonly setting: string | undefined;
  readonly item: string | undefined;
  readonly conflict: string | undefined;
  readonly place: string | undefined;

  /** A string is short for `{ setting }`. */
  constructor(message: string, given: string | UsageDetails = {}) {
    const details: UsageDetails = typeof given === 'string' ? { setting: given } : given;
    super(message, details);
    const inherited = classOf(details.cause);
    this.isTransient = details.isTransient ?? inherited.isTransient;
    this.reason = details.reason ?? inherited.reason;
    this.action = details.action ?? inherited.action;
    this.setting = details.setting;
    this.item = details.item;
    this.conflict = details.conflict;
    this.place = details.place;
  }
}

/** Returns the error for a bad value of a setting. */
export function invalidValue(setting: string, text: string, why: string): UsageError {
  return new UsageError(`invalid value "${text}" for --${setting}: ${why}`, { setting, item: text });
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
  readonly isTransient: boolean;
  readonly reason: ErrorReason | undefined;
  readonly action: OperatorAction | undefined;

  constructor(code: number, message: string, details: ErrorDetails = {}) {
    super(message, details);
    const inherited = classOf(details.cause);
    this.isTransient = details.isTransient ?? inherited.isTransient;
    this.reason = details.reason ?? inherited.reason;
    this.action = details.action ?? inherited.action;
    this.code = code;
  }
}

/** Returns an error that ends the command with this message. */
export function createFailure(text: string, details?: ErrorDetails): ExitError {
  return new ExitError(EXIT.failure, text, details);
}
