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

/** A failure to read or write an archive. The message names the object and never contains a credential or a value. */
export class ArchiveError extends Error {
  override readonly name = 'ArchiveError';
  readonly code: ArchiveErrorCode;

  constructor(code: ArchiveErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}

/** Reports whether an error concerns one object only, so that another object may serve instead. */
export function isDamage(error: unknown): error is ArchiveError {
  return error instanceof ArchiveError && ['MISSING', 'DAMAGED', 'FOREIGN'].includes(error.code);
}

/** Reports whether an error is damage, or the lack of the object's key. */
export function isUnreadable(error: unknown): error is ArchiveError {
  return error instanceof ArchiveError && (error.code === 'KEY' || isDamage(error));
}
