import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { EXIT } from '../../config/usage-error.ts';
import { leaveBlockedCalls } from './blocked-calls.ts';
import { endingOf, reportError } from './ending.ts';
import { SUPERVISED } from './shutdown.ts';

/**
 * The refusals to start that depend on the state of the machine, and so may pass. They are recognized by their text,
 * because they reach the exit through parsers that add a file and line, and from the API server's process.
 *
 * Not listed: a restore or a copy of a master whose source still runs. It must not start when the source goes down.
 */
const PASSING: Readonly<Record<string, RegExp>> = {
  address: /: cannot listen on /,
  port: /: port \d+ is in use: /,
  file: /\bcannot (?:read|write) (?!.*\bEISDIR\b)\S|\bcannot be read: |\bE(?:ACCES|PERM|NOENT): /,
  directory: /: cannot use .+ as a directory: |the data of this master, .+, is missing/,
  lock: / uses this directory|processes compete for this directory|another process has just /,
  archive: /there is no archive at this URL/,
  kms: /A KMS plugin must be running| lacks the key of /,
  clock: /^--\S+ has expired/,
};

/** Reports whether the message of a usage error describes a condition that may pass. */
export const mayPass = (message: string): boolean => Object.values(PASSING).some((text) => text.test(message));

/**
 * Runs a server command, and returns its exit code once the process can exit. Service managers give up after a usage
 * error, so one that may pass becomes a plain failure unless a person is starting the server for the first time. `run`
 * names its data directory as soon as it knows it.
 */
export async function runRetriable(run: (useDirectory: (path: string) => void) => Promise<number>): Promise<number> {
  const { NOTIFY_SOCKET, SYSTEMD_EXEC_PID, [SUPERVISED]: supervisor } = process.env;
  let isUnattended = Boolean(NOTIFY_SOCKET) || SYSTEMD_EXEC_PID === String(process.pid);
  try {
    return await run((path) => {
      isUnattended ||= ['FORMAT', 'master.json'].some((name) => existsSync(join(path, name)));
    });
  } catch (error) {
    const { message, code } = endingOf(error);
    // `keelson up` shows a refusal to its user.
    const isRetried = code === EXIT.usage && isUnattended && supervisor === undefined && mayPass(message);
    return reportError(message, isRetried ? EXIT.failure : code);
  } finally {
    await leaveBlockedCalls();
  }
}
