import { nodes as nodeKind } from '../apiserver/api/core/node-kind.ts';
import { resourcePrefix } from '../apiserver/store/keys.ts';
import { rangeOf } from '../apiserver/store/range-request.ts';
import { prefixEnd } from '../base/bytes.ts';
import { apiServerSettings, readInAnyRelease } from '../config/apiserver/options.ts';
import { storePrefix } from '../config/apiserver/store-options.ts';
import type { Settings } from '../config/settings.ts';
import type { KvClient } from '../etcd-client/kv-client.ts';
import type { Network } from '../io/interfaces.ts';
import { nodeClock } from '../io/node/clock.ts';
import type { ClusterKeys } from '../server/apiserver/credentials.ts';
import { runApiServer } from '../server/apiserver/run.ts';
import { type InProcess, startInProcess } from '../server/in-process.ts';
import type { Logger } from '../server/process/log.ts';
import { type Placement, type RunningComponents, startComponents } from '../server/start.ts';
import { withStoreDefaults } from '../server/store-defaults.ts';
import type { ForkSettings } from '../workloads/nodes/fork.ts';
import { EMBED_LIMITS } from './limits.ts';
import { type MemberPlace, startEmbeddedMember } from './member.ts';
import { inTime } from './ready.ts';
import type { World } from './world.ts';

export interface MachineOptions {
  readonly place: MemberPlace;
  /** The names of all members. */
  readonly names: readonly string[];
  readonly network: Network;
  readonly logger: Logger;
  readonly world: World;
  readonly apiServer: {
    readonly port: number;
    readonly certDir: string;
    readonly keys: ClusterKeys;
    readonly nodes: number;
    readonly settings: Settings;
    /** Set in a fork. The server gets the store when `fill` has resolved. */
    readonly fork?: { readonly settings: ForkSettings; readonly fill: (kv: KvClient) => Promise<unknown> } | undefined;
  };
  /** If set, the servers listen on free ports, and the front serves their URLs. */
  readonly front?: {
    readonly open: (running: Running) => Promise<void>;
    readonly close: (how: 'clean' | 'crash') => void;
  };
}

export type Running = RunningComponents<InProcess>;

/** One machine of a control plane: a store member, and an API server on it without a socket between them. */
export class EmbeddedMachine {
  readonly #options: MachineOptions;
  #running: Running | undefined;
  /** Serializes starts and stops. */
  #last: Promise<void> = Promise.resolve();
  /** Ends a start that waits for the other members of a new store. */
  #stopping = new AbortController();

  constructor(options: MachineOptions) {
    this.#options = options;
  }

  get clientUrl(): string {
    return this.#options.place.clientUrl;
  }

  get url(): string {
    return `https://127.0.0.1:${this.#options.apiServer.port}`;
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  /** Returns this member's revision, or undefined while it is stopped. */
  async revision(): Promise<number | undefined> {
    const status = await this.#running?.member.kv.status({ timeoutMs: 5_000 });
    return status?.header?.revision;
  }

  /** Reports whether this member has the first simulated nodes. A large cluster gets the others later. */
  async hasFirstNodes(): Promise<boolean> {
    const settings = this.#settings();
    const wanted = Math.min(settings.get('simulated-nodes'), EMBED_LIMITS.awaitedNodes);
    if (wanted === 0) return true;
    const key = resourcePrefix(storePrefix(settings.get('etcd-prefix')), nodeKind);
    const request = rangeOf({ key, rangeEnd: prefixEnd(key), countOnly: true, serializable: true });
    const found = await this.#running?.member.kv.range(request, { timeoutMs: EMBED_LIMITS.requestMs });
    return (found?.count ?? 0) >= wanted;
  }

  /** Returns the number of connections to the API server. */
  async connections(): Promise<number> {
    return (await this.#running?.server.connections()) ?? 0;
  }

  /**
   * Starts the machine unless it is running, and resolves when its API server is ready. Errors: startup errors and
   * timeouts.
   */
  async start(): Promise<void> {
    await this.launch();
    await this.ready();
  }

  /** Starts the machine unless it is running. */
  launch(): Promise<void> {
    return this.between(() => this.#start());
  }

  /** Waits outside the start/stop queue, so that a machine that is waiting for its peers can still be stopped. */
  async ready(): Promise<void> {
    const server = this.#running?.server;
    if (server !== undefined) await inTime(server.ready, 'set logFile');
  }

  async #start(): Promise<void> {
    if (this.#running !== undefined) return;
    const { place, names, network, logger, world, apiServer, front } = this.#options;
    const isBehindFront = front !== undefined;
    const { keys, fork } = apiServer;
    const options = { ...world.serverIo, keys, isEmbedded: true, fork: fork?.settings };
    const placement: Placement<InProcess> = (settings, components) => {
      const given = isBehindFront ? settings.with({ 'secure-port': 0 }) : settings;
      readInAnyRelease(given);
      return startInProcess(components, {
        member: () => startEmbeddedMember(place, names, { network, logger, io: world.storeIo, isBehindFront }),
        server: async (starting, ended) => {
          const kv = await starting;
          const signal = AbortSignal.any([ended, this.#stopping.signal]);
          const settled = await withStoreDefaults(given, kv, { clock: nodeClock, logger, signal });
          await fork?.fill(kv);
          return runApiServer(apiServerSettings(settled), kv, logger, options);
        },
        wrapKv: (kv) => world.activity.counted(kv),
      });
    };
    this.#running = await startComponents(this.#settings(), { placement });
    await front?.open(this.#running);
  }

  stop(): Promise<void> {
    this.#stopping.abort();
    return this.between(async () => {
      this.#stopping = new AbortController();
      const running = this.#running;
      this.#running = undefined;
      this.#options.front?.close('clean');
      await running?.stop();
    });
  }

  /** Stops the member first, so that the API server can neither finish a request nor release its leases. */
  crash(): Promise<void> {
    return this.between(async () => {
      const running = this.#running;
      this.#running = undefined;
      const abandoned = running?.member.abandon();
      this.#options.front?.close('crash');
      await Promise.all([abandoned, running?.server.close()]);
    });
  }

  /** Runs `work` while the machine is neither starting nor stopping. */
  between(work: () => Promise<void>): Promise<void> {
    const next = this.#last.then(work);
    this.#last = next.catch(() => undefined);
    return next;
  }

  #settings(): Settings {
    const { port, certDir, nodes, settings } = this.#options.apiServer;
    return settings.with({ 'secure-port': port }).withDefaults({ 'cert-dir': certDir, 'simulated-nodes': nodes });
  }
}
