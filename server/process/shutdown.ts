import { setTimeout as pause } from 'node:timers/promises';
import { describeEndedNode } from '../../base/node-life.ts';
import type { OperatorAction } from '../../config/error-class.ts';
import { ExitError } from '../../config/usage-error.ts';
import { leaveBlockedCalls } from './blocked-calls.ts';
import type { Logger } from './log.ts';
import { noteStarted } from './started.ts';
import { serviceManager } from './systemd.ts';

/** How long a process may take to stop before it exits anyway. */
const STOP_MS = 20_000;

/** Why a process exits, and its exit code. */
export interface Ending {
  readonly code: number;
  readonly reason: string;
  /** What the reason advises. */
  readonly action?: OperatorAction | undefined;
}

/** The work of a process. */
export interface Service {
  readonly logger: Logger;
  readonly ended?: Promise<Ending>;
  readonly ready?: Promise<void>;
  /** The part of stopping that is a deliberate wait. */
  readonly delayMs?: number | undefined;
  /** The result of a request to stop, for work that is complete only when it ends by itself. */
  readonly interrupted?: Ending | undefined;
}

/**
 * Starts a service, which a request to stop interrupts, and then calls `runUntilStopped`.
 * Errors: those of `start`; ExitError for `interrupted`.
 */
export async function startAndRun(
  start: (signal: AbortSignal) => Promise<Service & { readonly stop: () => Promise<void> }>,
  { interrupted }: Pick<Service, 'interrupted'> = {},
): Promise<number> {
  const interruption = new AbortController();
  const starting = start(interruption.signal);
  const first = await Promise.race([starting, asked()]);
  if ('stop' in first) return runUntilStopped(first.stop, { ...first, interrupted });
  interruption.abort();
  const stopped = starting.then(
    (service) => service.stop(),
    () => undefined,
  );
  const code = await Promise.race([stopped.then(() => 0), pause(STOP_MS, 1)]);
  if (interrupted !== undefined) throw new ExitError(interrupted.code, interrupted.reason);
  return code;
}

/**
 * Runs until SIGTERM, SIGINT or `ended` reports that the work cannot continue, then stops. Returns the exit code, which
 * is 0 for a requested stop. A process supervised by `keelson up` also stops when its standard input closes, which
 * means that the supervisor is gone. Under systemd, the process reports when it is `ready` (immediately by default) and
 * when it stops, and SIGHUP does not terminate it.
 */
export async function runUntilStopped(stop: () => Promise<void>, options: Service): Promise<number> {
  const { logger } = options;
  const endedNode = describeEndedNode(process.version, Date.now());
  if (endedNode !== undefined) logger.warn({}, endedNode);
  const systemd = serviceManager(process.env[SUPERVISED] === undefined ? process.env : {}, logger);
  void (options.ready ?? Promise.resolve()).then(() => {
    systemd.ready();
    noteStarted();
  });
  if (process.env['NOTIFY_SOCKET'] !== undefined) process.on('SIGHUP', () => systemd.reloaded());
  const why = await Promise.race([asked(options.interrupted), options.ended ?? new Promise<never>(() => {})]);
  const log = why.code === 0 ? logger.info.bind(logger) : logger.error.bind(logger);
  log({ reason: why.reason }, 'stopping');
  systemd.stopping();
  const afterMs = STOP_MS + (options.delayMs ?? 0);
  const timer = setTimeout(() => {
    logger.error({ afterMs }, 'could not stop in time');
    void leaveBlockedCalls().then(() => process.exit(1));
  }, afterMs);
  await stop();
  clearTimeout(timer);
  log(why.code === 0 ? {} : { reason: why.reason }, 'stopped'); // the last line is what an operator sees first
  return why.code;
}

export const SUPERVISED = 'KEELSON_SUPERVISED';
/** The variable's value on the first start of a member of a newly planned cluster. */
export const IN_NEW_CLUSTER = 'in-new-cluster';
/** Set for the processes of `keelson up --allow-faults`. It has no effect without their IPC channel. */
export const TAKES_FAULTS = 'KEELSON_TAKES_FAULTS';

/** Reports whether this process has a supervisor that may inject faults. */
export const takesFaults = (): boolean => process.env[TAKES_FAULTS] === '1' && process.send !== undefined;

function asked(interrupted?: Ending): Promise<Ending> {
  return new Promise((resolve) => {
    for (const signal of ['SIGTERM', 'SIGINT'] as const)
      process.once(signal, () => resolve(interrupted ?? { code: 0, reason: signal }));
    if (process.env[SUPERVISED] === undefined) return;
    process.stdin.on('end', () => resolve({ code: 0, reason: 'the supervisor is gone' }));
    process.stdin.on('error', () => resolve({ code: 0, reason: 'the supervisor is gone' }));
    process.stdin.resume();
  });
}
