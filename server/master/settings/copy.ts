import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readText } from '../../../config/files.ts';
import { UsageError } from '../../../config/usage-error.ts';
import type { MasterPaths, MasterRecord } from '../directory.ts';
import type { ClusterSettings } from './values.ts';

/** A master's copy of the cluster's settings. It is stored with the keys, so that an encrypted archive has it. */
export interface SettingsCopy {
  /** These two are all that version 0.2.0 reads and writes. */
  readonly shared: MasterRecord['shared'];
  readonly encrypts: boolean;
  readonly settings?: ClusterSettings | undefined;
}

export const COPY_FILE = 'cluster.json';

/** Returns the copy, or undefined if there is none. Errors: UsageError. */
export const readCopy = ({ pki }: MasterPaths): SettingsCopy | undefined => readJson(join(pki, COPY_FILE));

/** Reads a file that a master has written, if it exists. Errors: UsageError. */
export function readJson<T>(path: string): T | undefined {
  if (!existsSync(path)) return undefined;
  const text = readText(path, '--data-dir');
  try {
    return (JSON.parse(text) as T | null) ?? undefined;
  } catch {
    throw new UsageError(`--data-dir: ${path} is damaged; copy it from another master`);
  }
}
