import { spawn } from 'node:child_process';
import type { Logger } from './log.ts';

/** The notifications of this process to the service manager. */
export interface ServiceManager {
  ready(): void;
  /** Called on SIGHUP. Certificates reload automatically, so there is nothing to wait for. */
  reloaded(): void;
  stopping(): void;
}

const READY = ['READY=1', 'STATUS=serving'];
const NONE: ServiceManager = { ready: () => undefined, reloaded: () => undefined, stopping: () => undefined };

/**
 * Returns the service manager at NOTIFY_SOCKET, for units with `Type=notify`; without one, notifications are no-ops.
 * Node has no Unix datagram sockets, so `systemd-notify` sends them: with this process's PID if it runs as root, and
 * otherwise with its own, which the unit must allow with `NotifyAccess=all`. Source: sd_notify(3), systemd-notify(1).
 */
export function serviceManager(environment: NodeJS.ProcessEnv, logger: Logger): ServiceManager {
  if ((environment['NOTIFY_SOCKET'] ?? '') === '') return NONE;
  const notifySystemd = (assignments: readonly string[], next?: readonly string[]): void => {
    const child = spawn('systemd-notify', [`--pid=${process.pid}`, ...assignments], { stdio: 'ignore' });
    const failed = (why: unknown): void =>
      logger.warn({ why, message: assignments[0] }, 'cannot notify systemd: is systemd-notify installed?');
    child.once('error', (error) => failed(error.message));
    child.once('exit', (code) => {
      if (code !== 0) failed(`exit code ${code}`);
      else if (next !== undefined) notifySystemd(next);
    });
    child.unref();
  };
  return {
    ready: () => notifySystemd(READY),
    reloaded: () => notifySystemd(['RELOADING=1', `MONOTONIC_USEC=${process.hrtime.bigint() / 1000n}`], READY),
    stopping: () => notifySystemd(['STOPPING=1', 'STATUS=stopping']),
  };
}
