/** A simulated master with several real API servers, under the real pool. */

import type { SeatClaim, SeatGrant } from '../../../apiserver/filters/fairness/seat-claims.ts';
import { Components } from '../../../server/components.ts';
import type { ApiServerChild } from '../../../server/master/run/runtime.ts';
import type { ProcessEvent, Signal } from '../../../server/master-process/workers/lifecycle-types.ts';
import { WORKER_LIMITS } from '../../../server/master-process/workers/limits.ts';
import { type PooledProcess, WorkerPool } from '../../../server/master-process/workers/pool.ts';
import { SeatLedger } from '../../../server/master-process/workers/seat-ledger.ts';
import { UNREPORTED } from '../../../server/master-process/workers/shared-state.ts';
import {
  type ChildProgram,
  runChild,
  type Serving,
  type SimLink,
  type Supervised,
  superviseApiServer,
} from './api-server.ts';
import type { Placed } from './host.ts';
import { Process } from './process.ts';
import type { Listener } from './site.ts';

/** Implements `PreloadedApiServer.supervise` for `count` processes. */
export function superviseDispatcher(master: Placed, supervised: Supervised, count: number): ApiServerChild {
  let current: Dispatcher | undefined;
  const program: ChildProgram = (placed, { components }) => {
    current = new Dispatcher(placed, supervised, count);
    const { pool } = current;
    components.defer(() => pool.stop());
    pool.start();
  };
  return { ...superviseApiServer(master, supervised, program), replace: async (options) => current?.replace(options) };
}

class Dispatcher {
  readonly pool: WorkerPool<SimProcess>;
  readonly seats = new SeatLedger();
  readonly placed: Placed;
  readonly supervised: Supervised;
  readonly count: number;
  #handled: Promise<unknown> = Promise.resolve();
  #isOpen = false;
  #route: { readonly to: SimProcess; readonly close: () => void } | undefined;

  constructor(placed: Placed, supervised: Supervised, count: number) {
    const { clock } = placed.process;
    this.placed = placed;
    this.supervised = supervised;
    this.count = count;
    this.pool = new WorkerPool({
      count,
      clock,
      spawn: (index, emit) =>
        new SimProcess(this, index, (event) =>
          clock.after(0, () => {
            emit(event);
            this.#reroute();
          }),
        ),
      report: (report) => {
        this.#handled = this.#handled.then(clock.turn).then(() => supervised.parent.onReport(report));
      },
      openPort: () => {
        this.#isOpen = true;
      },
      closePort: () => {
        this.#isOpen = false;
      },
    });
  }

  replace(options: { readonly mustBeReady: boolean }): Promise<void> {
    const died = this.placed.process.died.then(() => Promise.reject(new Error('the process has exited')));
    return Promise.race([this.pool.replace(options).finally(() => this.#handled), died]);
  }

  /** All clients use one process until it stops serving. */
  #reroute(): void {
    const { site } = this.placed;
    const serving = this.#isOpen ? this.pool.serving.filter(({ process }) => !process.isOver) : [];
    if (this.#route !== undefined && serving.includes(this.#route.to)) return;
    this.#route?.close();
    this.#route = undefined;
    const to = serving.length > 0 ? site.prng.pick(serving) : undefined;
    if (to?.port === undefined || to.serving === undefined) return;
    this.#route = { to, close: site.listen(to.port.address, to.port.listener) };
    this.supervised.observer.onListening(to.serving);
  }
}

class SimProcess implements PooledProcess, SimLink {
  readonly index: number;
  readonly count: number;
  readonly process: Process;
  readonly isSilent = false;
  readonly share: SimLink['share'] = (own) => own;
  isReplaced = false;
  enforcedRevision = UNREPORTED.enforcedRevision;
  port: { readonly address: string; readonly listener: Listener } | undefined;
  serving: Serving | undefined;
  readonly #dispatcher: Dispatcher;
  readonly #emit: (event: ProcessEvent) => void;
  readonly #components = new Components();

  constructor(dispatcher: Dispatcher, index: number, emit: (event: ProcessEvent) => void) {
    const { placed, supervised, count } = dispatcher;
    const process = new Process(placed.process.clock);
    this.index = index;
    this.count = count;
    this.process = process;
    this.#dispatcher = dispatcher;
    this.#emit = emit;
    process.onExit(placed.process.onExit(() => process.kill()));
    process.onExit(() => emit({ type: 'exited', how: 'SIGKILL' }));
    const parent: Supervised['parent'] = {
      ...supervised.parent,
      assign: async () => ({ ...(await supervised.parent.assign()), worker: { index, count } }),
      onReport: (report) => emit({ type: 'reports', report }),
    };
    const onListening = (serving: Serving): void => {
      this.serving = serving;
    };
    const observer = { ...supervised.observer, onListening };
    void runChild(
      { ...placed, process },
      { ...supervised, parent, observer, components: this.#components, link: this },
    );
  }

  get enforcedByOthers(): number {
    const others = this.#dispatcher.pool.running.filter((other) => other !== this);
    return Math.min(...others.map(({ enforcedRevision }) => enforcedRevision));
  }

  async checkOthers(): Promise<string | undefined> {
    return this.#dispatcher.pool.isStarting ? 'still starting' : undefined;
  }

  async claimSeats(claim: SeatClaim): Promise<SeatGrant> {
    const { seats, pool } = this.#dispatcher;
    await this.process.clock.turn();
    seats.keepOnly(pool.running);
    return seats.grant(this, claim);
  }

  listen(address: string, listener: Listener): () => void {
    this.port = { address, listener };
    this.#emit({ type: 'listens' });
    return () => this.#emit({ type: 'stopsListening' });
  }

  retire(): void {
    this.isReplaced = true;
    this.process.clock.after(WORKER_LIMITS.lingerMs, () => this.#emit({ type: 'retired' }));
  }

  signal(signal: Signal): void {
    if (signal === 'SIGKILL') this.process.kill();
    else void this.#components.stop().finally(() => this.process.kill());
  }
}
