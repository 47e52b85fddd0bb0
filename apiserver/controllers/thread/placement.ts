import { Registry as MetricsRegistry } from 'prom-client';
import type { Logger } from '../../../io/interfaces.ts';
import { every, sleep, untilAborted } from '../../../io/timers.ts';
import type { ApiClient, Extension } from '../../client/api-client.ts';
import type { CachePool } from '../../registry/cache-pool.ts';
import type { Controller } from '../controller.ts';
import { QueueMetrics } from '../queue-metrics.ts';
import { startControllers, untilDone } from '../run.ts';
import type { RecordServices } from '../runner.ts';
import { localCaches } from '../shared-cache.ts';
import { extensionController } from '../stand-in.ts';
import type { ControllerThread } from './host.ts';
import { THREAD_LIMITS } from './limits.ts';
import { isMirrored } from './protocol.ts';

export interface PlacementOptions {
  readonly extension: Pick<Extension, 'controllers'>;
  readonly thread: ControllerThread;
  /** The number of objects from which the thread is used. */
  readonly largeObjects: number;
  readonly caches: Pick<CachePool, 'sizes'>;
  readonly services: RecordServices;
  readonly client: ApiClient;
  readonly logger: Logger;
}

/**
 * Runs an extension's controllers on the serving thread while the cluster is small, and on their own thread from the
 * first time that it is large.
 */
export class Placement implements Controller {
  readonly name = 'placement';
  readonly #options: PlacementOptions;
  /** Separate from the server's, because the thread's queues have the same names. */
  readonly #queues: QueueMetrics;
  /** Aborted when the thread has been started. */
  readonly #large = new AbortController();
  readonly #stopChecks: () => void;
  #isClosed = false;

  constructor(options: PlacementOptions) {
    const { services, thread } = options;
    this.#options = options;
    this.#queues = new QueueMetrics(new MetricsRegistry(), services.clock);
    services.queues?.include(() => (this.#isLarge ? thread : this.#queues).samples());
    this.#stopChecks = every(services.clock, THREAD_LIMITS.sizeCheckMs, () => this.#checkSize());
    this.#checkSize();
    // With these caches a standby notices the size too, and a starting server notices it before they are filled.
    let read = 0;
    for (const plural of ['nodes', 'pods']) {
      const definition = services.catalog.lookup('', 'v1', plural);
      if (definition === undefined) continue;
      services.registry.cache(definition).preview((objects) => {
        read += objects.length;
        if (read >= options.largeObjects) this.#startThread();
      });
    }
  }

  /** Does not wait for the controllers, because the server is ready while they still load a large cluster. */
  async start(): Promise<() => Promise<void>> {
    const resigning = new AbortController();
    const leading = this.#lead(resigning.signal);
    return () => {
      resigning.abort();
      return leading;
    };
  }

  close(): Promise<void> {
    this.#isClosed = true;
    this.#stopChecks();
    return this.#options.thread.close();
  }

  get #isLarge(): boolean {
    return this.#large.signal.aborted;
  }

  async #lead(resigned: AbortSignal): Promise<void> {
    const moved = AbortSignal.any([resigned, this.#large.signal]);
    if (!moved.aborted) await Promise.race([this.#measure(), untilAborted(moved)]);
    if (!moved.aborted) await this.#runHere(moved);
    if (resigned.aborted) return;
    const stop = await this.#options.thread.start();
    await untilAborted(resigned);
    await stop();
  }

  /** A cache that cannot be loaded may be large. */
  async #measure(): Promise<void> {
    const { catalog, registry } = this.#options.services;
    const caches = catalog.all().flatMap((definition) => (isMirrored(definition) ? [registry.cache(definition)] : []));
    await Promise.all(caches.map((cache) => cache.ready())).then(
      () => this.#checkSize(),
      () => this.#startThread(),
    );
  }

  /** The controllers get their own view of the caches. Closing it drops its indexes, and fails work that is late. */
  async #runHere(signal: AbortSignal): Promise<void> {
    const { extension, client, services: shared } = this.#options;
    const caches = localCaches(shared.registry, shared.catalog);
    const services = { ...shared, caches, queues: this.#queues };
    let stop = async (): Promise<void> => undefined;
    const start = async (): Promise<void> => {
      const controllers = extension.controllers({ ...client, informers: caches });
      stop = await startControllers(controllers.map((one) => extensionController(one, services)));
    };
    const onFailure = (error: unknown): void => services.onError('starting or stopping the controllers', error);
    await untilDone(start, { clock: services.clock, signal, onFailure });
    await untilAborted(signal);
    const stopped = new AbortController();
    void stop()
      .catch(onFailure)
      .finally(() => stopped.abort());
    await sleep(services.clock, THREAD_LIMITS.resignMs, stopped.signal);
    caches.close();
  }

  #checkSize(): void {
    const { caches, largeObjects } = this.#options;
    const sizes = caches.sizes().filter(({ definition }) => isMirrored(definition));
    if (sizes.reduce((sum, { objects }) => sum + objects, 0) >= largeObjects) this.#startThread();
  }

  #startThread(): void {
    if (this.#isLarge || this.#isClosed) return;
    this.#stopChecks();
    this.#options.logger.info({}, 'starting a thread for the workload controllers');
    this.#options.thread.open();
    this.#large.abort();
  }
}
