import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import type { Assignment, ServerReport } from '../../master/run/runtime.ts';
import { causeOf } from '../../process/ending.ts';
import { PROCESS_LIMITS } from '../../process/limits.ts';
import { FIRST_PIPE, HEARTBEAT, killIfHung, spawnPart } from '../../process/part-process.ts';
import { waitForExit } from '../../process/supervisor.ts';
import type { MemberState } from '../assigned.ts';
import type { WorkerLoad } from './balance.ts';
import { type Caller, type Handlers, isCallMessage, openChannel } from './channel.ts';
import type { ProcessEvent, Signal } from './lifecycle-types.ts';
import { WORKER_LIMITS } from './limits.ts';
import type { PooledProcess } from './pool.ts';
import type { DispatcherCalls, WorkerCalls, WorkerState } from './protocol.ts';
import { UNREPORTED } from './shared-state.ts';

const SCRIPT = new URL('../apiserver-main.js', import.meta.url);

interface ProcessOptions {
  emit(event: ProcessEvent): void;
  serve(worker: WorkerProcess): Handlers<DispatcherCalls>;
  /** Passes the process's link to the member, and sends it its assignment. */
  assign(worker: WorkerProcess, link: Socket): Promise<void>;
}

/** One API-server process, and its load as the dispatcher knows it. */
export class WorkerProcess implements PooledProcess, WorkerLoad {
  readonly index: number;
  readonly call: Caller<WorkerCalls>;
  state = UNREPORTED;
  connections = 0;
  busyShare = 0;
  readonly #child: ChildProcess = spawnPart(SCRIPT, { pipes: 1, serialization: 'advanced' });
  readonly #emit: ProcessOptions['emit'];
  /** Loading the code blocks the event loop, for long on a starved machine. */
  #isLoading = true;
  #reportedMs = performance.now();

  /** Starts the process. Errors: those that spawn() throws, such as ENOMEM. */
  constructor(index: number, { emit, serve, assign }: ProcessOptions) {
    const child = this.#child;
    this.index = index;
    this.#emit = emit;
    this.call = openChannel<DispatcherCalls, WorkerCalls>(child, serve(this));
    void waitForExit(child).then(({ how }) => emit({ type: 'exited', how }));
    if (child.pid === undefined) return;
    const heartbeats = (): number => (this.#isLoading ? PROCESS_LIMITS : WORKER_LIMITS).silentHeartbeats;
    killIfHung(child, () => emit({ type: 'hangs' }), heartbeats);
    child.on('message', (report: ServerReport | typeof HEARTBEAT) => {
      if (report === HEARTBEAT || isCallMessage(report)) return;
      if (report.type === 'health') this.#isLoading = false;
      emit({ type: 'reports', report });
    });
    assign(this, child.stdio[FIRST_PIPE] as Socket).catch((error: unknown) =>
      emit({ type: 'reports', report: { type: 'failed', ...causeOf(error) } }),
    );
  }

  get isSilent(): boolean {
    return performance.now() - this.#reportedMs > WORKER_LIMITS.silentMs;
  }

  send(message: Assignment | MemberState): void {
    if (this.#child.connected) this.#child.send(message, () => undefined);
  }

  retire(): void {
    this.call('retire', null).then(
      () => this.#emit({ type: 'retired' }),
      () => undefined,
    );
  }

  signal(signal: Signal): void {
    if (this.#child.pid !== undefined) this.#child.kill(signal);
  }

  /** Passes a connection, which is lost if the process exits meanwhile. */
  async accept(socket: Socket): Promise<void> {
    await this.call('accept', null, { socket }).catch(() => undefined);
    this.connections++;
  }

  update(state: WorkerState): void {
    const elapsedMs = Math.max(1, performance.now() - this.#reportedMs);
    const share = Math.min(1, (state.busyMs - this.state.busyMs) / elapsedMs);
    const weight = 1 - 2 ** (-elapsedMs / WORKER_LIMITS.halfLifeMs);
    // The start says nothing about the later load.
    if (!this.#isLoading) this.busyShare += weight * (share - this.busyShare);
    this.state = state;
    this.connections = state.connections;
    this.#reportedMs = performance.now();
  }
}
