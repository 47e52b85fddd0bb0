import { fchmodSync, fstatSync } from 'node:fs';
import type { Command } from 'commander';
import type { CommandName } from '../config/command-names.ts';
import { UsageError } from '../config/usage-error.ts';
import { pathOf } from './commands/leaf.ts';

const PRINT_CREDENTIALS: readonly string[] = [
  'kubeconfig',
  'setup join-commands',
  'test-cluster',
  'token create',
  'token generate',
] satisfies readonly CommandName[];

/**
 * If a command prints a secret and its output is a file, takes other users' permissions from that file. A shell creates
 * it readable by all. Call it before the process changes its user. Errors: UsageError.
 */
export function protectOutput(command: Command): void {
  if (!PRINT_CREDENTIALS.includes(pathOf(command)) && command.opts()['showSecrets'] !== true) return;
  const output = fstatSync(process.stdout.fd);
  if (!output.isFile() || (output.mode & 0o077) === 0) return;
  try {
    fchmodSync(process.stdout.fd, output.mode & 0o700);
  } catch (cause) {
    throw new UsageError(
      'other users can read the output file, which would get a secret: run umask 077, and create a new one',
      { cause },
    );
  }
}
