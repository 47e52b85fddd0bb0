import assert from 'node:assert/strict';
import { builtInResources } from '../../../apiserver/api/built-ins.ts';
import type { Controller, ControllerServices } from '../../../apiserver/controller-runner/controller.ts';
import { crdStrategy } from '../../../apiserver/crd/strategy.ts';
import { CachePool } from '../../../apiserver/registry/cache-pool.ts';
import { Catalog } from '../../../apiserver/registry/catalog.ts';
import type { ResourceDefinition } from '../../../apiserver/registry/definition.ts';
import { StoreRegistry } from '../../../apiserver/registry/store-registry.ts';
import { BASELINE_FEATURES } from '../../../apiserver/scheme/features.ts';
import { ObjectStore } from '../../../apiserver/store/object-store.ts';
import { nodeRandom as random } from '../../../io/node/random.ts';
import { machineClock as clock } from '../../../server/process/machine.ts';
import { echoServices } from '../services.ts';
import { noAdmission, widgets } from './api.ts';
import { MemoryKv } from './memory-kv.ts';

/** The built-in kinds and widgets over a real registry, for controllers. */
export interface TestCluster extends ControllerServices {
  readonly registry: StoreRegistry;
  readonly kv: MemoryKv;
  readonly errors: string[];
  /** `configmaps`, `widgets.test.io`. */
  definition(resource: string): ResourceDefinition;
  run(...controllers: readonly Controller[]): Promise<void>;
  close(): Promise<void>;
}

/** `wallMs` gives the times that the registry stores. */
export function testCluster(kv: MemoryKv = new MemoryKv(), wallMs = () => clock.wallMs()): TestCluster {
  const catalog = new Catalog();
  catalog.replace([], [...builtInResources({ ...echoServices, customResourceDefinitions: crdStrategy }), ...widgets]);
  const errors: string[] = [];
  const onError = (what: string, error: unknown): void => void errors.push(`${what}: ${String(error)}`);
  const store = new ObjectStore(kv, { clock });
  const caches = new CachePool({ store, catalog, clock, random, onError });
  const registry = new StoreRegistry({ store, caches, admission: noAdmission, clock: { ...clock, wallMs }, random });
  const stops: (() => Promise<void>)[] = [];
  return {
    kv,
    catalog,
    registry,
    clock,
    random,
    errors,
    onError,
    features: BASELINE_FEATURES,
    definition(resource) {
      const [plural = '', ...group] = resource.split('.');
      const found = catalog.lookup(group.join('.'), 'v1', plural);
      assert.ok(found, resource);
      return found;
    },
    async run(...controllers) {
      for (const controller of controllers) stops.push(await controller.start());
    },
    async close() {
      await Promise.all(stops.map((stop) => stop()));
      caches.close();
    },
  };
}
