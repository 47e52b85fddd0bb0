import { join } from 'node:path';
import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import { type Disk, DiskError } from '../../io/interfaces.ts';

/** The on-disk forms of a backend, in the order of the directory formats 1 to 5. Only the last is written. */
export const FORMS = ['plain', 'checked', 'ordered', 'packed', 'apart'] as const;
export type BackendForm = (typeof FORMS)[number];

/** The contents of `CURRENT`: the number and form of the current backend. */
export interface Pointer {
  readonly number: number;
  readonly form: BackendForm;
}

const POINTER = /^([1-9]\d{0,14})( checked| ordered| packed| apart)?\n?$/;

/** Reads `CURRENT`, or returns undefined in a new directory. Errors: DiskError CORRUPT. */
export async function readPointer(disk: Disk, dir: string): Promise<Pointer | undefined> {
  const path = pointerPath(dir);
  if (!(await disk.exists(path))) return undefined;
  const match = POINTER.exec(utf8Text(await disk.readFile(path)));
  if (match === null) throw new DiskError('CORRUPT', path, 'this file should hold a number');
  const form = FORMS.find((name) => match[2] === ` ${name}`) ?? 'plain';
  return { number: Number(match[1]), form };
}

/** Atomically and durably makes the backend with this number current. */
export async function writePointer(disk: Disk, dir: string, number: number): Promise<Pointer> {
  await disk.writeFileAtomically(pointerPath(dir), utf8Bytes(`${number} apart\n`));
  return { number, form: 'apart' };
}

/** Returns the path of `CURRENT`. */
export const pointerPath = (dir: string): string => join(dir, 'CURRENT');

/** Returns the path of the backend with this number. */
export const backendPath = (dir: string, number: number): string => join(dir, String(number));
