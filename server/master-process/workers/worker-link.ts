import type { Socket } from 'node:net';
import type { Accounts } from '../../../apiserver/accounts/accounts.ts';
import type { LogFileSettings } from '../../../apiserver/audit/log-file.ts';
import type { Lines } from '../../../apiserver/audit/log-sink.ts';
import {
  isPrimary,
  type ServerReports,
  type WorkerRole,
  type WorkerSlot,
} from '../../../apiserver/composition/worker.ts';
import type { SeatClaim, SeatGrant } from '../../../apiserver/filters/fairness/seat-claims.ts';
import type { OpenPort } from '../../../apiserver/http/port.ts';
import type { SharedPort } from '../../../apiserver/http/serve.ts';
import { sleep } from '../../../io/timers.ts';
import type { SeedSharing } from '../../apiserver/encryption.ts';
import type { SharedEnforcement } from '../../master/revocation/guard.ts';
import { machineClock } from '../../process/machine.ts';
import type { MemoryMonitor } from '../../process/memory-monitor.ts';
import { remoteLines } from './audit-files.ts';
import { type Caller, openChannel } from './channel.ts';
import { WORKER_LIMITS } from './limits.ts';
import type { DispatcherCalls, OthersState, WorkerCalls } from './protocol.ts';
import { UNREPORTED } from './shared-state.ts';
import { WorkerClients } from './worker-clients.ts';

/** A worker's link to the dispatcher, through which it gets its connections and shares its state. */
export class WorkerLink implements WorkerRole, SharedPort, SharedEnforcement, SeedSharing {
  readonly index: number;
  readonly count: number;
  isReplaced = false;
  enforcedRevision = UNREPORTED.enforcedRevision;
  readonly #call: Caller<DispatcherCalls>;
  readonly #memory: MemoryMonitor;
  readonly #clients = new WorkerClients();
  #others: OthersState = { ...UNREPORTED, isStarting: true };
  /** The latest exchange, which may be in progress. */
  #exchanged: Promise<void> | undefined;
  #own: (ServerReports & { readonly accounts: Accounts }) | undefined;
  #knownSeed: ((id: string) => Buffer | undefined) | undefined;

  constructor({ index, count }: WorkerSlot, memory: MemoryMonitor) {
    this.index = index;
    this.count = count;
    this.#memory = memory;
    this.#call = openChannel<WorkerCalls, DispatcherCalls>(process, {
      accept: (_, socket) => socket && this.#clients.accept(socket),
      shed: (connections) => this.#clients.shed(connections),
      retire: () => {
        this.isReplaced = true;
        this.#clients.dismissAll();
        // The watches end only now, so that clients open the next ones on their new connections.
        return sleep(machineClock, WORKER_LIMITS.lingerMs);
      },
      knownSeed: (id) => this.#knownSeed?.(id),
      metrics: () => this.#own?.metrics(),
      indicators: () => this.#own?.indicators(),
      usage: () => this.#own?.usage(),
    });
    void this.#keepExchanging();
  }

  get enforcedByOthers(): number {
    return this.#others.enforcedRevision;
  }

  async checkOthers(): Promise<string | undefined> {
    await (this.#others.isStarting ? this.#exchange() : this.#exchanged);
    return this.#others.isStarting ? 'still starting' : undefined;
  }

  claimSeats(claim: SeatClaim): Promise<SeatGrant> {
    return this.#call('claimSeats', claim);
  }

  findSeed(id: string): Promise<Buffer | undefined> {
    return this.#call('findSeed', id, { timeoutMs: 2 * WORKER_LIMITS.seedMs }).catch(() => undefined);
  }

  offerSeeds(knownSeed: (id: string) => Buffer | undefined): void {
    this.#knownSeed = knownSeed;
  }

  share(own: ServerReports, accounts: Accounts): ServerReports {
    this.#own = { ...own, accounts };
    return {
      metrics: () => this.#call('metrics', null),
      indicators: () => this.#call('indicators', null),
      usage: () => this.#call('usage', null),
    };
  }

  readonly openPort: OpenPort = async (server, { host, port }) => {
    this.#clients.server = server;
    return {
      port: await this.#call('listen', { host, port }),
      connections: async () => this.#clients.size,
      close: () => this.#call('stopListening', null).then(() => this.#clients.close()),
    };
  };

  addClient(socket: Socket, dismiss: () => void): void {
    this.#clients.allowMoving(socket, dismiss);
  }

  /** Opens the audit log in the dispatcher. Errors: ExitError. */
  async openLines(file: LogFileSettings): Promise<Lines> {
    await this.#call('openAudit', file);
    // As with a file of its own, requests wait for a slow disk. Their number bounds the dispatcher's queue.
    return remoteLines((lines) => this.#call('appendAudit', lines, { timeoutMs: Number.POSITIVE_INFINITY }));
  }

  async #keepExchanging(): Promise<never> {
    const { exchangeMs, idleShare } = WORKER_LIMITS;
    for (;;) {
      this.#exchanged = this.#exchange();
      await this.#exchanged.catch(() => undefined);
      const before = performance.eventLoopUtilization();
      await sleep(machineClock, exchangeMs);
      const isIdle = performance.eventLoopUtilization(before).utilization < idleShare;
      if (isIdle && this.#others.accounts.size === 0) await sleep(machineClock, exchangeMs);
    }
  }

  async #exchange(): Promise<void> {
    const memory = this.#memory;
    const accounts = this.#own?.accounts;
    this.#others = await this.#call('exchange', {
      connections: this.#clients.size,
      busyMs: performance.eventLoopUtilization().active,
      memory: memory.measure(),
      controllers: isPrimary(this) ? memory.other : undefined,
      accounts: accounts?.heaviest() ?? new Map(),
      enforcedRevision: this.enforcedRevision,
    });
    memory.workers = this.#others.memory;
    if (!isPrimary(this)) memory.other = this.#others.controllers;
    accounts?.useElsewhere(this.#others.accounts);
  }
}
