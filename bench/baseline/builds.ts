import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { UsageError } from '../flags.ts';

/** Returns the command line of the build in a checkout. Errors: UsageError. */
export function programIn(checkout: string): string {
  const program = resolve(checkout, 'dist', 'cli', 'main.js');
  if (!existsSync(program)) throw new UsageError(`${checkout} has no build: run "npm run build" there`);
  return program;
}

/** A code cache has the functions that its first processes ran, so those of earlier runs could favor one build. */
export const removeCodeCaches = (program: string): Promise<void> =>
  rm(join(dirname(program), '..', 'bundle', 'caches'), { recursive: true, force: true });
