/**
 * Writes and reads the files in a master's directory. Each write is atomic and durable. A JSON record carries its own
 * checksum, so no crash separates the two, and the file can be copied to another master.
 */

import { hash } from 'node:crypto';
import { utf8Bytes } from '../../../base/bytes.ts';
import type { OperatorAction } from '../../../config/error-class.ts';
import { readBytes } from '../../../config/files.ts';
import { EXIT, ExitError } from '../../../config/usage-error.ts';
import { type Disk, DiskError, type FileReader } from '../../../io/interfaces.ts';

/** A remedy in words and as data. */
export interface Advice {
  readonly text: string;
  readonly action?: OperatorAction;
}

/** Returns the error for a file that the master cannot repair. `fault` begins with the file's path. */
export const createDamageError = (fault: string, { text, action }: Advice): ExitError =>
  new ExitError(EXIT.corrupt, `${fault}; ${text}`, { action });

/** Returns a file's text, or undefined if it is missing. Errors: UsageError. */
export const readTextIfAny = (path: string, files: FileReader): string | undefined =>
  files.exists(path) ? readBytes(path, '--data-dir', files).toString() : undefined;

/** Like `readTextIfAny`, on a `Disk`. Errors: DiskError. */
export async function loadText(path: string, disk: Disk): Promise<string | undefined> {
  try {
    return Buffer.from(await disk.readFile(path)).toString();
  } catch (error) {
    if (error instanceof DiskError && error.code === 'NOT_FOUND') return undefined;
    throw error;
  }
}

/**
 * Replaces a file unless it has this text, and reports whether it did. A master whose disk is full can therefore start
 * with the files that it has. Errors: DiskError.
 */
export async function writeText(path: string, text: string, disk: Disk): Promise<boolean> {
  if ((await loadText(path, disk)) === text) return false;
  await disk.writeFileAtomically(path, utf8Bytes(text));
  return true;
}

/** Like `writeText`, for a record with at least one field. */
export const writeChecked = (path: string, record: object, disk: Disk): Promise<boolean> =>
  writeText(path, withChecksum(`${JSON.stringify(record, undefined, 2).slice('{\n'.length)}\n`), disk);

/** Returns the record in a file, or undefined if it is missing. Errors: UsageError; ExitError if it is damaged. */
export function readChecked<T extends object>(path: string, remedy: Advice, files: FileReader): T | undefined {
  const text = readTextIfAny(path, files);
  const record = parseChecked<T>(text);
  if (text !== undefined && record === undefined) throw createDamageError(`${path} is damaged`, remedy);
  return record;
}

/** Returns the record in a text, or undefined if it is damaged. It accepts the plain JSON of releases up to 0.3.0. */
export function parseChecked<T extends object>(text: string | undefined): T | undefined {
  // Those releases keep unknown fields when they rewrite a record, but move the outdated checksum to the second line.
  if (text?.startsWith('{ ') && text !== withChecksum(text.slice(text.indexOf('\n') + 1))) return undefined;
  try {
    const parsed: unknown = JSON.parse(text ?? '');
    if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) return undefined;
    const { checksum: _, ...record } = parsed as { readonly checksum?: string };
    return record as T;
  } catch {
    return undefined;
  }
}

const withChecksum = (rest: string): string => `{ "checksum": "${hash('sha256', rest)}",\n${rest}`;
