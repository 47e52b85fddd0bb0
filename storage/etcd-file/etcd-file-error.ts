export type EtcdFileErrorCode =
  /** A page, checksum or row is invalid: the file is damaged or is not an etcd file. */
  | 'CORRUPT'
  /** The trailing SHA-256 does not match, or is required and missing. */
  | 'DIGEST'
  /** The file is valid but needs a feature that Keelson does not support. */
  | 'UNSUPPORTED';

/** The reason why a snapshot file cannot be used. */
export class EtcdFileError extends Error {
  override readonly name = 'EtcdFileError';
  readonly code: EtcdFileErrorCode;
  /** The page on which the problem was found, if any. */
  readonly page: number | undefined;

  constructor(code: EtcdFileErrorCode, detail: string, page?: number) {
    super(page === undefined ? detail : `page ${page}: ${detail}`);
    this.code = code;
    this.page = page;
  }

  /** Returns the same error with `path` in its message. */
  in(path: string): EtcdFileError {
    return new EtcdFileError(this.code, `${path}: ${this.message}`);
  }
}
