import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { createFailure } from '../config/usage-error.ts';
import type { Step } from './model.ts';
import { hashOf } from './steps.ts';

/** Returns a file's entry in the output of sha256sum, which may be signed. */
export const checksumIn = (list: string, file: string): string | undefined =>
  [...list.matchAll(/^([0-9a-f]{64}) [ *](\S+)/gm)].find(([, , name]) => name === file)?.[1];

/** Compares a download with its checksum. Errors: ExitError. */
export function verify({ path, expected }: Extract<Step, { type: 'verify' }>): void {
  const sha256 = 'list' in expected ? checksumIn(readFileSync(expected.list, 'utf8'), basename(path)) : expected.sha256;
  if (sha256 === undefined) throw createFailure(`the release has no checksum of ${basename(path)}`);
  const found = hashOf(readFileSync(path));
  if (found !== sha256) throw createFailure(`${path} has the checksum ${found} instead of ${sha256}`);
}
