import type { Socket } from 'node:net';
import { Cancellation } from '../../../base/cancel.ts';
import { nodeClock } from '../../../io/node/clock.ts';
import { untilAborted } from '../../../io/timers.ts';
import { openLines } from '../../apiserver/audit-lines.ts';
import type { Components } from '../../components.ts';
import type { Assignment } from '../../master/run/runtime.ts';
import { createLogger } from '../../process/log.ts';
import { followMember, type MemberState, report, runAssigned } from '../assigned.ts';
import { Acceptor } from './acceptor.ts';
import { AuditFiles } from './audit-files.ts';
import { type Handlers, openChannel } from './channel.ts';
import type { ProcessEvent } from './lifecycle-types.ts';
import { WORKER_LIMITS } from './limits.ts';
import { WorkerPool } from './pool.ts';
import type { DispatcherCalls, MasterCalls, PoolCalls } from './protocol.ts';
import { poolReports } from './reports.ts';
import { SeatLedger } from './seat-ledger.ts';
import { combineStates } from './shared-state.ts';
import { WorkerProcess } from './worker-process.ts';

/** Runs a master's API server as several workers, and resolves when they have drained after SIGTERM. */
export const main = (): Promise<void> => runAssigned('dispatcher', dispatch);

async function dispatch({ log, record, workers: count = 1 }: Assignment, components: Components): Promise<void> {
  const logger = createLogger(log, { server: record.address });
  const master = openChannel<PoolCalls, MasterCalls>(process, { replace: (options) => pool.replace(options) });
  const allListening = new Cancellation();
  const pool: WorkerPool<WorkerProcess> = new WorkerPool({
    count,
    clock: nodeClock,
    report,
    spawn: (index, emit) => new WorkerProcess(index, { emit, assign, serve: (worker) => serve(worker, emit) }),
    openPort: () => allListening.abort(),
    closePort: () => acceptor.close(),
  });
  const acceptor = new Acceptor(() => pool.serving);
  const audit = new AuditFiles((file) => openLines(file, logger));
  const reports = poolReports(pool);
  const seats = new SeatLedger();
  let port: Promise<number> | undefined;
  let memberState: MemberState | undefined;

  async function assign(worker: WorkerProcess, socket: Socket): Promise<void> {
    worker.send({ ...(await master('assign', null, { socket })), worker: { index: worker.index, count } });
    if (memberState !== undefined) worker.send(memberState);
  }

  function serve(worker: WorkerProcess, emit: (event: ProcessEvent) => void): Handlers<DispatcherCalls> {
    return {
      ...reports,
      listen: (address) => {
        emit({ type: 'listens' });
        return (port ??= untilAborted(allListening).then(() => acceptor.listen(address)));
      },
      stopListening: () => emit({ type: 'stopsListening' }),
      exchange: (state) => {
        worker.update(state);
        const others = pool.running.filter((other) => other !== worker).map((other) => other.state);
        return { ...combineStates(others), isStarting: pool.isStarting };
      },
      claimSeats: (claim) => {
        seats.keepOnly(pool.running);
        return seats.grant(worker, claim);
      },
      findSeed: (id) =>
        findSeed(
          id,
          pool.running.filter((other) => other !== worker),
        ),
      openAudit: (file) => audit.open(worker.index, file),
      appendAudit: (lines) => audit.append(worker.index, lines),
    };
  }

  logger.info({ workers: count }, "starting the API server's workers");
  followMember((state) => {
    memberState = state;
    for (const worker of pool.running) worker.send(state);
  });
  components.defer(() => audit.close());
  components.defer(() => pool.stop());
  pool.start();
}

/** Returns the first seed that one of the workers has. */
function findSeed(id: string, workers: readonly WorkerProcess[]): Promise<Buffer | undefined> {
  const ask = async (worker: WorkerProcess): Promise<Buffer> =>
    (await worker.call('knownSeed', id, { timeoutMs: WORKER_LIMITS.seedMs })) ?? Promise.reject(new RangeError(id));
  return Promise.any(workers.map(ask)).catch(() => undefined);
}
