import { existsSync, readFileSync } from 'node:fs';
import type { FileReader } from '../interfaces.ts';
import { findLent, readLent } from './lent-files.ts';

/** The machine's files. */
export const nodeFiles: FileReader = {
  read: (path) => readLent(path) ?? readFileSync(path),
  exists: (path) => findLent(path) !== undefined || existsSync(path),
};
