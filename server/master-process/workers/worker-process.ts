import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import type { Assignment, ServerReport } from '../../master/run/runtime.ts';
import { PROCESS_LIMITS } from '../../process/limits.ts';
import { killIfHung } from '../../process/part-process.ts';
import type { MemberState } from '../assigned.ts';
import type { WorkerLoad } from './balance.ts';
import { type Caller, type Handlers, openChannel } from './channel.ts';
import { WORKER_LIMITS } from './limits.ts';
import type { DispatcherCalls, WorkerCalls, WorkerState } from './protocol.ts';
import { UNREPORTED } from './shared-state.ts';

type Report<Type> = Extract<ServerReport, { readonly type: Type }>;

/** What the dispatcher knows about one process of a worker. */
export class WorkerProcess implements WorkerLoad {
  readonly index: number;
  readonly call: Caller<WorkerCalls>;
  state = UNREPORTED;
  connections = 0;
  busyShare = 0;
  /** Whether it may get connections. */
  isListening = false;
  /** Whether it has ever passed its readiness checks. */
  isProven = false;
  /** Whether it has completed its start. */
  hasStarted = false;
  /** Its latest reports. It reports its health once it has completed its start. */
  listening: Report<'listening'> | undefined;
  health: Report<'health'> | undefined;
  /** Why the dispatcher has killed it, or how it has exited. */
  endReason: string | undefined;
  readonly #child: ChildProcess;
  #reportedMs = performance.now();

  constructor(index: number, child: ChildProcess, serve: (worker: WorkerProcess) => Handlers<DispatcherCalls>) {
    [this.index, this.#child] = [index, child];
    this.call = openChannel<DispatcherCalls, WorkerCalls>(child, serve(this));
    // Loading the code blocks the event loop, for long on a starved machine.
    const heartbeats = (): number => (this.health === undefined ? PROCESS_LIMITS : WORKER_LIMITS).silentHeartbeats;
    killIfHung(child, () => this.kill('it stopped responding'), heartbeats);
  }

  get isSilent(): boolean {
    return performance.now() - this.#reportedMs > WORKER_LIMITS.silentMs;
  }

  get isHealthy(): boolean {
    return this.health !== undefined && this.health.problem === undefined;
  }

  send(message: Assignment | MemberState): void {
    this.#child.send(message, () => undefined);
  }

  kill(reason: string): void {
    this.endReason ??= reason;
    this.#child.kill('SIGKILL');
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
    if (this.health !== undefined) this.busyShare += weight * (share - this.busyShare);
    [this.state, this.connections, this.#reportedMs] = [state, state.connections, performance.now()];
  }
}
