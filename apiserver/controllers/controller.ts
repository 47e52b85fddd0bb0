import type { Random } from '../../base/random.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { Catalog } from '../registry/catalog.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import type { Registry } from '../registry/registry.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { QueueMetrics } from './queue-metrics.ts';

/** Something that keeps the cluster as it should be. `start` resolves when it works; what it returns stops it. */
export interface Controller {
  readonly name: string;
  start(): Promise<() => Promise<void>>;
}

/** What every controller needs. */
export interface ControllerServices {
  readonly registry: Registry;
  readonly catalog: Catalog;
  readonly clock: Clock;
  readonly random: Random;
  /** Told of failures; the work is tried again by itself. */
  readonly onError: (what: string, error: unknown) => void;
  /** Counts what the queues do; absent in tests. */
  readonly queues?: QueueMetrics;
}

/** A built-in resource, undefined when this server does not serve it. */
export const builtIn = (
  catalog: Catalog,
  group: string,
  version: string,
  plural: string,
): ResourceDefinition | undefined => catalog.lookup(group, version, plural);

/** For `registry.update` of a built-in object that exists: `change` gets the copy that is to be written, with the type of its kind. */
export const editing =
  <T>(change: (draft: T) => void) =>
  (current: KubeObject = {}): KubeObject => {
    change(current as unknown as T);
    return current;
  };
