import { SYSTEM_PRIORITY_CLASSES } from '../api/scheduling/priority-class.ts';
import { forEachBounded, isAlreadyThere, unless } from '../controller-api/calls.ts';
import { builtIn, type ControllerServices } from '../controller-runner/controller.ts';

/** Makes the classes of Pods that a cluster cannot do without, where they are missing. */
export async function ensureSystemPriorityClasses({ catalog, registry }: ControllerServices): Promise<void> {
  const priorityClasses = builtIn(catalog, 'scheduling.k8s.io', 'v1', 'priorityclasses');
  if (priorityClasses === undefined) return;
  const cache = registry.cache(priorityClasses);
  await cache.ready();
  const missing = SYSTEM_PRIORITY_CLASSES.filter(({ name }) => cache.get('', name) === undefined);
  await forEachBounded(missing, SYSTEM_PRIORITY_CLASSES.length, ({ name, value, description }) => {
    const object = {
      kind: 'PriorityClass',
      apiVersion: 'scheduling.k8s.io/v1',
      metadata: { name },
      value,
      description,
    };
    return unless(registry.create(priorityClasses, '', object), isAlreadyThere);
  });
}
