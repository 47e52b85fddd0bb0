import type { ChildProcess } from 'node:child_process';
import type { Duplex } from 'node:stream';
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
import { serveStore } from './store-link/server.ts';

/** The master's answer to each heartbeat. It is also sent when `silent` changes. */
export interface MemberState {
  readonly memberBytes: number;
  /** The members that the master's own reports as silent, in hexadecimal. */
  readonly silent: readonly string[];
  /** The SHA-256 that the file with the keys of the stored objects must have. */
  readonly encryptionDigest: string;
}

const SCRIPT = new URL('./apiserver-main.js', import.meta.url);

/** Creates the API server's process, which loads its code while the member starts. */
export function preloadApiServer(): PreloadedApiServer {
  const processes = new HeadStart(() => spawnPart(SCRIPT, { pipes: 1 }));
  return { discard: () => processes.discard(), supervise: (parent) => supervise(processes, parent) };
}

function supervise(processes: HeadStart, parent: ApiServerParent): ApiServerChild {
  const memory = new MemoryMonitor();
  let isHung = false;
  const supervised = new SupervisedChild({
    spawn: () => processes.take(),
    onExit: (exit) => parent.onExit(isHung ? { ...exit, how: 'it stopped responding' } : exit),
  });
  supervised.onSpawn((child) => {
    isHung = false;
    killIfHung(child, () => {
      isHung = true;
    });
    connect(child, parent, { memory, isCurrent: () => supervised.pid === child.pid });
  });
  return {
    start: () => supervised.start(),
    kill: () => supervised.kill(),
    stop: (graceMs) => supervised.stop('SIGTERM', graceMs),
  };
}

function connect(
  child: ChildProcess,
  parent: ApiServerParent,
  { memory, isCurrent }: { readonly memory: MemoryMonitor; readonly isCurrent: () => boolean },
): void {
  const send = (message: Assignment | MemberState): void => void child.send(message, () => undefined);
  let silent: readonly string[] = [];
  const sendState = (): void =>
    send({ memberBytes: memory.measure().sizeBytes, silent, encryptionDigest: parent.digestEncryption() });
  const assign = (assignment: Assignment): void => {
    if (!isCurrent()) return;
    send(assignment);
    parent.member.followSilence((peers) => {
      silent = peers;
      sendState();
    });
  };
  const handle = (report: ServerReport): unknown => isCurrent() && parent.onReport(report);
  serveStore(parent.member.kv, child.stdio[FIRST_PIPE] as Duplex);
  const assigned = parent.assign().then(assign, (error: unknown) => handle({ type: 'failed', ...causeOf(error) }));
  let handled: Promise<unknown> = assigned;
  child.on('message', (report: ServerReport | typeof HEARTBEAT) => {
    if (report === HEARTBEAT) void assigned.then(sendState);
    else handled = handled.then(() => handle(report));
  });
}
