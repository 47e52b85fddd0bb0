export type SnapshotErrorCode =
  /** A checksum, a count or the structure is wrong. The snapshot must be sent again. */
  | 'CORRUPT'
  /** Written by a version of the format that this program does not know. */
  | 'FORMAT'
  /** It belongs to another cluster. */
  | 'WRONG_CLUSTER'
  /** The receiver's disk cannot hold it. */
  | 'NO_SPACE'
  /** The chunk does not continue the received data. Start again at offset 0. */
  | 'OUT_OF_ORDER';

/** The reason why a snapshot cannot be used. */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError';
  readonly code: SnapshotErrorCode;
  constructor(code: SnapshotErrorCode, path: string, detail: string) {
    super(`${path}: ${detail}`);
    this.code = code;
  }
}
