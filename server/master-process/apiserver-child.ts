import type { ChildProcess } from 'node:child_process';
import { availableParallelism } from 'node:os';
import type { Duplex } from 'node:stream';
import { memoryLimitBytes } from '../../io/node/memory.ts';
import type {
  ApiServerChild,
  ApiServerParent,
  Assignment,
  PreloadedApiServer,
  ServerReport,
} from '../master/run/runtime.ts';
import { causeOf } from '../process/ending.ts';
import { HeadStart } from '../process/head-start.ts';
import { MemoryMonitor } from '../process/memory-monitor.ts';
import { FIRST_PIPE, HEARTBEAT, killIfHung, spawnPart } from '../process/part-process.ts';
import { SupervisedChild } from '../process/supervisor.ts';
import type { MemberState } from './assigned.ts';
import { serveStore } from './store-link/server.ts';
import { countWorkers } from './workers/balance.ts';
import { isCallMessage, openChannel } from './workers/channel.ts';
import type { MasterCalls, PoolCalls } from './workers/protocol.ts';

const SCRIPT = new URL('./apiserver-main.js', import.meta.url);
const DISPATCHER = new URL('./workers/dispatcher-main.js', import.meta.url);

type Replace = NonNullable<ApiServerChild['replace']>;

/** Creates the API server's process, which loads its code while the member starts. */
export function preloadApiServer(setting: string, quotaBytes: number): PreloadedApiServer {
  const workers = countWorkers(setting, { cores: availableParallelism(), memoryBytes: memoryLimitBytes(), quotaBytes });
  const processes = new HeadStart(() => (workers > 1 ? spawnPart(DISPATCHER) : spawnPart(SCRIPT, { pipes: 1 })));
  return { workers, discard: () => processes.discard(), supervise: (parent) => supervise(processes, parent, workers) };
}

function supervise(processes: HeadStart, parent: ApiServerParent, workers: number): ApiServerChild {
  const memory = new MemoryMonitor();
  let isHung = false;
  let replace: Replace | undefined;
  const supervised = new SupervisedChild({
    spawn: () => processes.take(),
    onExit: (exit) => parent.onExit(isHung ? { ...exit, how: 'it stopped responding' } : exit),
  });
  supervised.onSpawn((child) => {
    isHung = false;
    killIfHung(child, () => {
      isHung = true;
    });
    const untilHandled = connect(child, parent, { memory, workers, isCurrent: () => supervised.pid === child.pid });
    if (workers > 1) replace = connectDispatcher(child, parent, untilHandled);
    else serveStore(parent.member.kv, child.stdio[FIRST_PIPE] as Duplex);
  });
  return {
    start: () => supervised.start(),
    get replace() {
      return replace;
    },
    kill: () => supervised.kill(),
    stop: (graceMs) => supervised.stop('SIGTERM', graceMs),
  };
}

function connectDispatcher(
  child: ChildProcess,
  parent: ApiServerParent,
  untilHandled: () => Promise<unknown>,
): Replace {
  // An assignment may repair files, so they are made one at a time.
  let previous: Promise<unknown> = Promise.resolve();
  const call = openChannel<MasterCalls, PoolCalls>(child, {
    assign: (_, link) => {
      if (link !== undefined) serveStore(parent.member.kv, link);
      const assigned = previous.then(parent.assign);
      previous = assigned.catch(() => undefined);
      return assigned;
    },
  });
  // Each step has a deadline in the dispatcher, which is killed if it hangs.
  return (options) => call('replace', options, { timeoutMs: Number.POSITIVE_INFINITY }).finally(untilHandled);
}

/** Exchanges the messages with a process. Returns a function that waits until its reports so far have been handled. */
function connect(
  child: ChildProcess,
  parent: ApiServerParent,
  {
    memory,
    workers,
    isCurrent,
  }: { readonly memory: MemoryMonitor; readonly workers: number; readonly isCurrent: () => boolean },
): () => Promise<unknown> {
  const send = (message: Assignment | MemberState): void => void child.send(message, () => undefined);
  let silent: readonly string[] = [];
  const sendState = (): void =>
    send({
      memberBytes: memory.measure().sizeBytes,
      silent,
      quorum: parent.member.quorum(),
      encryptionDigest: parent.digestEncryption(),
    });
  const assign = (assignment: Assignment): void => {
    if (!isCurrent()) return;
    send({ ...assignment, workers });
    parent.member.followSilence((peers) => {
      silent = peers;
      sendState();
    });
  };
  const handle = (report: ServerReport): unknown => isCurrent() && parent.onReport(report);
  const assigned = parent.assign().then(assign, (error: unknown) => handle({ type: 'failed', ...causeOf(error) }));
  let handled: Promise<unknown> = assigned;
  child.on('message', (report: ServerReport | typeof HEARTBEAT) => {
    if (report === HEARTBEAT) void assigned.then(sendState);
    else if (!isCallMessage(report)) handled = handled.then(() => handle(report));
  });
  return () => handled;
}
