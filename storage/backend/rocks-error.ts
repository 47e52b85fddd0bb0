import { messageOf } from '../../base/error-message.ts';
import { DiskError, type DiskErrorCode } from '../../io/interfaces.ts';

/** RocksDB reports errors only as text (Status::ToString). */
const CODE_OF: readonly (readonly [RegExp, DiskErrorCode])[] = [
  [/No space left|NoSpace|Disk quota exceeded/i, 'NO_SPACE'],
  [/corruption|checksum mismatch/i, 'CORRUPT'],
  // A file that the database refers to is gone. RocksDB notices when it reads the file, or links it into a checkpoint.
  [/(for random read:|while link file to) .*\.(blob|sst): No such file/, 'CORRUPT'],
  [/lock hold by current process|While lock file|locked|Resource temporarily unavailable/i, 'LOCKED'],
  [/Permission denied|Read-only file system/i, 'PERMISSION'],
  [/No such file or directory/i, 'NOT_FOUND'],
  [/not open|closed/i, 'CLOSED'],
];

/** Converts a RocksDB error at `path` to a DiskError. */
export function toBackendError(error: unknown, path: string): DiskError {
  if (error instanceof DiskError) return error;
  const text = messageOf(error);
  const code = CODE_OF.find(([pattern]) => pattern.test(text))?.[1] ?? 'IO';
  return new DiskError(code, path, `RocksDB: ${text}`);
}
