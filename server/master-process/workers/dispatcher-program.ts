import type { ListenAddress } from '../../../apiserver/http/port.ts';
import { openLines } from '../../apiserver/audit-lines.ts';
import type { Components } from '../../components.ts';
import type { Assignment } from '../../master/run/runtime.ts';
import { createLogger } from '../../process/log.ts';
import { followMember, report, runAssigned } from '../assigned.ts';
import { Acceptor } from './acceptor.ts';
import { AuditFiles } from './audit-files.ts';
import { type Handlers, openChannel } from './channel.ts';
import { WorkerPool } from './pool.ts';
import type { DispatcherCalls, MasterCalls, PoolCalls } from './protocol.ts';
import { poolReports } from './reports.ts';
import { combineStates } from './shared-state.ts';
import type { WorkerProcess } from './worker-process.ts';

/** The longest delay of a timer. The master limits the time of a stop. */
const UNLIMITED_MS = 2 ** 31 - 1;

/** Runs a master's API server as several workers, and resolves when they have drained after SIGTERM. */
export const main = (): Promise<void> => runAssigned('dispatcher', dispatch);

async function dispatch({ log, record, workers: count = 1 }: Assignment, components: Components): Promise<void> {
  const logger = createLogger(log, { server: record.address });
  const master = openChannel<PoolCalls, MasterCalls>(process, { replace: (options) => pool.replace(options) });
  const pool = new WorkerPool({ count, report, serve, assign: (socket) => master('assign', null, { socket }) });
  const acceptor = new Acceptor(() => pool.serving);
  const audit = new AuditFiles((file) => openLines(file, logger));
  const reports = poolReports(() => pool.running);
  let onAllListening: (address: ListenAddress) => void;
  const port = new Promise<ListenAddress>((resolve) => {
    onAllListening = resolve;
  }).then((address) => acceptor.listen(address));

  function serve(worker: WorkerProcess): Handlers<DispatcherCalls> {
    return {
      ...reports,
      listen: (address) => {
        worker.isListening = true;
        if (pool.serving.length === count) onAllListening(address);
        return port;
      },
      stopListening: () => {
        worker.isListening = false;
        if (pool.isStopping && pool.serving.length === 0) acceptor.close();
      },
      exchange: (state) => {
        worker.update(state);
        const others = pool.running.filter((other) => other !== worker).map((other) => other.state);
        return { ...combineStates(others), isStarting: pool.isStarting };
      },
      openAudit: (file) => audit.open(worker.index, file),
      appendAudit: (lines) => audit.append(worker.index, lines),
    };
  }

  logger.info({ workers: count }, "starting the API server's workers");
  followMember((state) => pool.follow(state));
  components.defer(() => audit.close());
  components.defer(() => pool.stop(UNLIMITED_MS));
  pool.start();
}
