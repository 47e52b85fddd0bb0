import type { FlowSchema } from '../../api/flowcontrol/flow-schema.ts';
import type { PriorityLevelConfiguration } from '../../api/flowcontrol/priority-level-configuration.ts';
import type { Catalog } from '../../registry/catalog.ts';
import type { Registry } from '../../registry/registry.ts';
import type { Fairness } from './fairness.ts';

const GROUP = 'flowcontrol.apiserver.k8s.io';

/**
 * Keeps priority and fairness in sync with the cluster's FlowSchemas and priority levels. Resolves once they are in
 * effect, with a function that stops it.
 */
export async function followFlowControl(
  fairness: Fairness,
  { catalog, registry }: { readonly catalog: Catalog; readonly registry: Registry },
): Promise<() => void> {
  const schemas = catalog.lookup(GROUP, 'v1', 'flowschemas');
  const levels = catalog.lookup(GROUP, 'v1', 'prioritylevelconfigurations');
  if (schemas === undefined || levels === undefined) return () => undefined;
  const caches = [registry.cache(schemas), registry.cache(levels)] as const;
  await Promise.all(caches.map((cache) => cache.ready()));
  const take = (): void =>
    fairness.configure(
      caches[0].listReadable().map((schema) => schema.object() as unknown as FlowSchema),
      caches[1].listReadable().map((level) => level.object() as unknown as PriorityLevelConfiguration),
    );
  const ends = caches.map((cache) => cache.subscribe(take));
  take();
  return () => {
    for (const end of ends) end();
  };
}
