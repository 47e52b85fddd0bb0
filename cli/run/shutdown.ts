import type { Logger } from '../log.ts';
import { serviceManager } from './systemd.ts';

/** How long a process may take to stop before it ends anyway. */
const STOP_MS = 20_000;

/** Why a process ends, and its exit code. */
export interface Ending {
  readonly code: number;
  readonly reason: string;
}

/**
 * Runs until SIGTERM or SIGINT, or until `ended` says that the work cannot go on; then stops. Answers the exit code: 0
 * when it was asked to stop. A supervised process (`keelson up` starts those) also stops when its supervisor is gone:
 * its standard input ends. Under systemd the process says when it is `ready` (at once unless given) and that it stops,
 * and SIGHUP does not end it.
 */
export async function runUntilStopped(
  stop: () => Promise<void>,
  options: {
    readonly logger: Logger;
    readonly ended?: Promise<Ending>;
    readonly ready?: Promise<void>;
    /** The part of `stop` that is a deliberate wait. */
    readonly delayMs?: number | undefined;
  },
): Promise<number> {
  const { logger } = options;
  const systemd = serviceManager(process.env[SUPERVISED] === undefined ? process.env : {}, logger);
  void (options.ready ?? Promise.resolve()).then(() => systemd.ready());
  if (process.env['NOTIFY_SOCKET'] !== undefined) process.on('SIGHUP', () => systemd.reloaded());
  const why = await Promise.race([asked(), options.ended ?? new Promise<never>(() => {})]);
  const log = why.code === 0 ? logger.info.bind(logger) : logger.error.bind(logger);
  log({ reason: why.reason }, 'stopping');
  systemd.stopping();
  const afterMs = STOP_MS + (options.delayMs ?? 0);
  const timer = setTimeout(() => {
    logger.error({ afterMs }, 'could not stop in time');
    process.exit(1);
  }, afterMs);
  await stop();
  clearTimeout(timer);
  log(why.code === 0 ? {} : { reason: why.reason }, 'stopped'); // the last line is what an operator sees first
  return why.code;
}

export const SUPERVISED = 'KEELSON_SUPERVISED';
/** Its value at the first start of a member whose cluster was planned a moment ago. */
export const IN_NEW_CLUSTER = 'in-new-cluster';

function asked(): Promise<Ending> {
  return new Promise((resolve) => {
    for (const signal of ['SIGTERM', 'SIGINT'] as const)
      process.once(signal, () => resolve({ code: 0, reason: signal }));
    if (process.env[SUPERVISED] === undefined) return;
    process.stdin.on('end', () => resolve({ code: 0, reason: 'the supervisor is gone' }));
    process.stdin.on('error', () => resolve({ code: 0, reason: 'the supervisor is gone' }));
    process.stdin.resume();
  });
}
