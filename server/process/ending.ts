import { TimeError } from '../../backup/time-error.ts';
import { messageOf } from '../../base/error-message.ts';
import { DEFAULT_CONFIG_FILE, isDefaultFileHidden } from '../../config/default-file.ts';
import { classOf, type ErrorClass, type ErrorReason } from '../../config/error-class.ts';
import { EXIT, ExitError, UsageError } from '../../config/usage-error.ts';
import { diskFull } from '../../member/failure.ts';
import { problemIn } from './connection-problem.ts';

/** A fatal error as plain data. `new ExitError(code, message, failure)` restores it in another process. */
export interface Failure extends ErrorClass {
  readonly message: string;
  readonly code: number;
}

/** Prints the error as one line on standard error and returns the exit code. */
export function failed(error: unknown): number {
  const { message, code } = endingOf(error);
  return reportError(message, code);
}

/** Returns the cause with a remedy, and the exit code: 2 for a usage error, 4 for a full disk, 1 for other failures. */
export function endingOf(error: unknown): Failure {
  const failure = causeOf(error);
  const remedy = [failure, classOf((error as Error | undefined)?.cause)]
    .flatMap(({ reason }) => (reason === undefined ? [] : [REMEDIES[reason]]))
    .find(({ applies }) => applies?.() !== false);
  if (remedy === undefined) return failure;
  return { ...failure, message: `${failure.message}: ${remedy.text}`, code: remedy.code ?? failure.code };
}

/** Returns the cause and the exit code, without a remedy. */
export const causeOf = (error: unknown): Failure => ({ ...describe(error), ...classOf(error) });

function describe(error: unknown): Pick<Failure, 'message' | 'code'> {
  if (error instanceof UsageError || error instanceof TimeError) return { message: error.message, code: EXIT.usage };
  if (error instanceof ExitError) return { message: error.message, code: error.code };
  const message = messageOf(error);
  if (isDiskFull(error)) return { message: `the disk is full: ${message}`, code: EXIT.diskFull };
  const problem = problemIn(message);
  if (problem === undefined) return { message, code: EXIT.failure };
  return { message: ['no connection', problem.cause, problem.advice ?? []].flat().join(': '), code: EXIT.failure };
}

interface Remedy {
  readonly applies?: () => boolean;
  readonly text: string;
  readonly code?: number;
}

/** Remedies for system and store errors whose messages offer none. */
const REMEDIES: Readonly<Record<ErrorReason, Remedy>> = {
  'no-master': {
    applies: isDefaultFileHidden,
    text: `this user may not read ${DEFAULT_CONFIG_FILE}; for this machine's master, use sudo`,
  },
  'config-permission': {
    text: "give that file the service's group and the mode 640, and run commands with sudo",
    code: EXIT.usage,
  },
  // The files often belong to root after an earlier start as root.
  permission: {
    text: 'run this as the user that owns it, or change its owner (chown -R); on a master, sudo keelson status repairs the owners in the data directory',
    code: EXIT.usage,
  },
  'no-user': { text: 'authentication is enabled: set --user NAME:PASSWORD' },
};

/** Reports whether the disk is full, including for files that are not written through the member's `Disk`. */
function isDiskFull(error: unknown): boolean {
  return diskFull(error) !== undefined || (error as NodeJS.ErrnoException | undefined)?.code === 'ENOSPC';
}

export function reportError(message: string, code: number): number {
  // A message may quote a token that was given in the wrong place.
  const line = message.replaceAll(/\s*\n\s*/g, ' ').replaceAll(/(keelson[12]\.)[\w.+=-]{32,}/g, '$1[redacted]');
  process.stderr.write(`keelson: ${line}\n`);
  return code;
}
