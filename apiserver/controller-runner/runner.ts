import { Pacer } from '../../io/pacer.ts';
import { every } from '../../io/timers.ts';
import { isConflict, isLeavingNamespace } from '../controller-api/calls.ts';
import type { Informers, Stored } from '../controller-api/informer.ts';
import type { ControllerRecord } from '../controller-api/record.ts';
import { type Key, keyText, type Source, textKey } from '../controller-api/watches.ts';
import { Ages } from './ages.ts';
import type { Controller, ControllerServices } from './controller.ts';
import type { RegistryOf } from './controller-registry.ts';
import { CONTROLLER_LIMITS } from './limits.ts';
import type { LocalCalls } from './object-calls.ts';
import type { SharedCache } from './shared-cache.ts';
import { WorkQueue } from './work-queue.ts';
import { type RunnerServices, Workbench } from './workbench.ts';

/** The services of controllers in the API server's process. */
export interface RecordServices extends ControllerServices, RunnerServices {
  readonly calls: LocalCalls;
  readonly registryOf: RegistryOf;
}

/** Returns the services for a controller that uses the registry directly, which then writes as `component`. */
export const servicesOf = (component: string, services: RecordServices): RecordServices => ({
  ...services,
  registry: services.registryOf(component),
});

/**
 * Turns a record into a runnable controller. It stays idle if a kind that it watches is not served. With `startsFresh`,
 * it starts only when it sees all writes of its predecessor, as one that creates objects with generated names must.
 */
export function controllerOf(
  record: ControllerRecord,
  services: RunnerServices,
  { startsFresh = false } = {},
): Controller {
  const ages = new Ages(services.clock);
  let standby: Promise<Prepared | undefined> | undefined;
  const takeStandby = (): typeof standby => {
    const taken = standby;
    standby = undefined;
    return taken;
  };
  return {
    name: record.name,
    standBy() {
      // `start` repeats a preparation that has failed.
      standby ??= prepare(record, services).catch(() => undefined);
      return () => void takeStandby()?.then((prepared) => prepared?.end());
    },
    async start() {
      const prepared = (await takeStandby()) ?? (await prepare(record, services));
      if (prepared === undefined) return async () => {};
      try {
        if (startsFresh) await Promise.all(prepared.watched.map(({ cache }) => cache.waitFresh()));
      } finally {
        prepared.end();
      }
      return run(record, prepared, { services, ages });
    },
  };
}

/** Sources whose state follows the caches until `end` is called. */
interface Prepared {
  readonly sources: readonly Source[];
  /** The kinds that the sources watch, in their order. */
  readonly watched: readonly SharedCache<Stored>[];
  end(): void;
}

/** Returns undefined if a watched kind is not served. */
async function prepare(record: ControllerRecord, { caches }: RunnerServices): Promise<Prepared | undefined> {
  const opened = new Set<SharedCache<Stored> | undefined>();
  const informers: Informers = {
    of(shape) {
      opened.add(caches.of<Stored>(shape));
      return caches.of(shape);
    },
  };
  const sources = record.watches.map((watch) => watch(informers)).filter((source) => source !== undefined);
  if (sources.length < record.watches.length) return undefined;
  await Promise.all(sources.map((source) => source.ready()));
  const stops = sources.map((source) => source.prepare?.());
  const end = (): void => {
    for (const stop of stops) stop?.();
  };
  return { sources, watched: [...opened].filter((cache) => cache !== undefined), end };
}

interface Means {
  readonly services: RunnerServices;
  readonly ages: Ages;
}

/** Starts the sources and their queue. Returns a function that stops them. */
function run(record: ControllerRecord, { sources, watched }: Prepared, { services, ages }: Means): () => Promise<void> {
  const { name, gatherMs, concurrency } = record;
  const work = (key: string): Promise<void> => {
    const reconcile = (): Promise<void> => reconcileOnce(record, key, { services, ages, queue, watched });
    return (
      services.guard?.({ controller: name, key, watched, run: reconcile, requeue: () => queue.add(key) }) ?? reconcile()
    );
  };
  const queue: WorkQueue = new WorkQueue(work, {
    counts: services.queues?.of(name),
    clock: services.clock,
    namespaceOf: (text) => textKey(text).namespace,
    ...(concurrency === undefined ? {} : { concurrency }),
    onFailure: (key, error) => {
      // These are normal results of concurrent writers, and of deleting a namespace.
      if (!isConflict(error) && !isLeavingNamespace(error)) services.onError(`the controller ${name}, ${key}`, error);
    },
  });
  record.begin?.();
  const stopFollowing = record.followsDate ? followDate(queue, { services, ages }) : undefined;
  let initial: Key[] | undefined = [];
  const add = (key: Key): void => {
    if (gatherMs !== undefined) queue.addAfter(keyText(key), gatherMs);
    else if (initial !== undefined) initial.push(key);
    else queue.add(keyText(key));
  };
  const addExisting = (keys: readonly Key[]): void => {
    if (gatherMs === undefined) queue.addExisting(keys.map(keyText));
    else for (const key of keys) add(key);
  };
  const stops = sources.map((source) => source.start(add));
  const keys = initial;
  initial = undefined;
  addExisting(keys);
  let isStopped = false;
  const onError = (error: unknown): void => services.onError(`the controller ${name}`, error);
  const sweep = async (): Promise<void> => {
    const pacer = new Pacer(services.clock);
    for (const source of sources)
      for (const found of source.sweep?.(onError) ?? []) {
        addExisting(found);
        if (pacer.isDue()) await pacer.pause();
        if (isStopped) return;
      }
  };
  sweep().catch(onError);
  return async () => {
    isStopped = true;
    stopFollowing?.();
    for (const stop of stops) stop();
    await queue.close();
  };
}

/** Ends the delays of a queue whenever the wall clock is set, until the returned function is called. */
function followDate(queue: WorkQueue, { services, ages }: Means): () => void {
  let known = ages.countSteps();
  return every(services.clock, CONTROLLER_LIMITS.clockCheckMs, () => {
    const steps = ages.countSteps();
    if (steps > known) queue.addDelayed();
    known = steps;
  });
}

async function reconcileOnce(
  record: ControllerRecord,
  text: string,
  { services, ages, queue, watched }: Means & Pick<Prepared, 'watched'> & { readonly queue: WorkQueue },
): Promise<void> {
  let isRepeated = false;
  const again = (delayMs: number): void => {
    isRepeated = true;
    queue.addAfter(text, delayMs);
  };
  const bench = new Workbench(record, services, { ages, again });
  const key = textKey(text);
  try {
    await record.reconcile(key, bench);
    // The deadline of a deleted object may be years away.
    if (!isRepeated) queue.dropDelay(text, () => watched[0]?.get(key.namespace, key.name) === undefined);
  } finally {
    await bench.settle();
  }
}
