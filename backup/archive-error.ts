export type ArchiveErrorCode =
  /** The object store did not complete a request. */
  | 'UNAVAILABLE'
  | 'MISSING'
  /** An object is truncated or fails its checksum. */
  | 'DAMAGED'
  /** An object, or the whole archive, belongs to another cluster or history. */
  | 'FOREIGN'
  /** The key is absent or wrong. */
  | 'KEY'
  /** A later release wrote the object. */
  | 'NEWER'
  /** A replay did not produce the state that the cluster had. */
  | 'DIVERGED'
  /** The requested time, revision or timeline is not in the archive. */
  | 'OUT_OF_RANGE';

interface ArchiveErrorDetails extends ErrorOptions {
  /** A server that cannot start because of this error should be started again. */
  readonly isTransient?: boolean;
  /** Returns the message for a command that selects a timeline with the given flag. */
  readonly describe?: (timelineFlag: string) => string;
}

/** A failure to read or write an archive. The message names the object and never contains a credential or a value. */
export class ArchiveError extends Error {
  override readonly name = 'ArchiveError';
  readonly code: ArchiveErrorCode;
  readonly isTransient: boolean | undefined;
  readonly describe: ArchiveErrorDetails['describe'];

  constructor(code: ArchiveErrorCode, message: string, details: ArchiveErrorDetails = {}) {
    super(message, details);
    this.isTransient = details.isTransient;
    this.describe = details.describe;
    this.code = code;
  }
}

export const NEEDS_KEY =
  'a new archive needs a key: create one with "openssl rand -base64 32", and name its file in backup-key-file. To store all data unencrypted, set backup-encryption=false';

/** Reports whether an error concerns one object only, so that another object may serve instead. */
export function isDamage(error: unknown): error is ArchiveError {
  return error instanceof ArchiveError && ['MISSING', 'DAMAGED', 'FOREIGN'].includes(error.code);
}

/** Reports whether an error is damage, or the lack of the object's key. */
export function isUnreadable(error: unknown): error is ArchiveError {
  return error instanceof ArchiveError && (error.code === 'KEY' || isDamage(error));
}
