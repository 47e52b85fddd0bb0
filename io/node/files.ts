import { existsSync, readFileSync } from 'node:fs';
import type { FileReader } from '../interfaces.ts';

/** The machine's files. */
export const nodeFiles: FileReader = { read: (path) => readFileSync(path), exists: (path) => existsSync(path) };
