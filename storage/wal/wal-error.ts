export type WalErrorCode =
  /** No log in this directory. */
  | 'NOT_FOUND'
  /** createWal found a log. */
  | 'EXISTS'
  /** Data that was durable is damaged or missing. */
  | 'CORRUPT'
  /** Written by a version of the format that this program does not know. */
  | 'FORMAT'
  /** An append does not follow the previous one. This is a programming error. */
  | 'GAP'
  | 'TOO_LARGE'
  | 'QUEUE_FULL'
  /** An earlier write or sync failed (`cause`). The state of the disk is unknown, so the member must stop. */
  | 'FAILED'
  | 'CLOSED';

/** A WAL failure. For CORRUPT and FORMAT, `file` and the byte `offset` give the location, and the message a remedy. */
export class WalError extends Error {
  override readonly name = 'WalError';
  readonly code: WalErrorCode;
  readonly file: string | undefined;
  readonly offset: number | undefined;
  /** The message without its advice to rebuild the member from the others, if it has that. */
  readonly finding: string | undefined;

  constructor(
    code: WalErrorCode,
    message: string,
    details: { file?: string; offset?: number; finding?: string; cause?: unknown } = {},
  ) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.finding = details.finding;
    this.code = code;
    this.file = details.file;
    this.offset = details.offset;
  }
}

/** Returns the error for damage to durable data. The member must not start from such a log. */
export function corrupt(file: string, offset: number, what: string): WalError {
  const finding = `${file} at byte ${offset}: ${what}. This log must not be used`;
  const advice = 'rebuild this member from the others (keelson cluster rebuild), under a new id.';
  return new WalError('CORRUPT', `${finding}: ${advice}`, { file, offset, finding });
}
