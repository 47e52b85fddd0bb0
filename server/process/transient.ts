import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { EXIT } from '../../config/usage-error.ts';
import { leaveBlockedCalls } from './blocked-calls.ts';
import { endingOf, reportError } from './ending.ts';
import { SUPERVISED } from './shutdown.ts';

/**
 * Runs a server command, and returns its exit code once the process can exit. Service managers give up after a usage
 * error, so a transient one becomes a plain failure unless a person is starting the server for the first time. `run`
 * names its data directory as soon as it knows it.
 *
 * A restore or a copy of a master whose source still runs is not transient: it must not start when the source goes down.
 */
export async function runRetriable(run: (useDirectory: (path: string) => void) => Promise<number>): Promise<number> {
  const { NOTIFY_SOCKET, SYSTEMD_EXEC_PID, [SUPERVISED]: supervisor } = process.env;
  let isUnattended = Boolean(NOTIFY_SOCKET) || SYSTEMD_EXEC_PID === String(process.pid);
  try {
    return await run((path) => {
      isUnattended ||= ['FORMAT', 'master.json'].some((name) => existsSync(join(path, name)));
    });
  } catch (error) {
    const { message, code, isTransient } = endingOf(error);
    // `keelson up` shows a refusal to its user.
    const isRetried = code === EXIT.usage && isUnattended && supervisor === undefined && isTransient;
    return reportError(message, isRetried ? EXIT.failure : code);
  } finally {
    await leaveBlockedCalls();
  }
}
