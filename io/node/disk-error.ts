import { messageOf } from '../../base/error-message.ts';
import { DiskError, type DiskErrorCode } from '../interfaces.ts';

const CODE_OF: Readonly<Record<string, DiskErrorCode>> = {
  ENOENT: 'NOT_FOUND',
  ENOTDIR: 'NOT_DIRECTORY',
  EEXIST: 'EXISTS',
  ENOTEMPTY: 'EXISTS',
  ENOSPC: 'NO_SPACE',
  EDQUOT: 'NO_SPACE',
  EFBIG: 'NO_SPACE',
  EACCES: 'PERMISSION',
  EPERM: 'PERMISSION',
  EROFS: 'PERMISSION',
  EBADF: 'CLOSED',
};

/** Converts a node:fs error to a DiskError. A DiskError is returned unchanged. */
export function toDiskError(error: unknown, path: string): DiskError {
  if (error instanceof DiskError) return error;
  const code = errnoOf(error);
  const detail = messageOf(error);
  return new DiskError((code !== undefined && CODE_OF[code]) || 'IO', path, detail, { cause: error });
}

/** Returns the errno name (`ENOENT` …) of a system error, or undefined for other values. */
export function errnoOf(error: unknown): string | undefined {
  if (typeof error !== 'object' || error === null || !('code' in error)) return undefined;
  return typeof error.code === 'string' ? error.code : undefined;
}
