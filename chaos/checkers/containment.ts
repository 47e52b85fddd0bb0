import { applyChange, CRDS, type ObjectChange, pathOf, presentAfter } from './object-log.ts';
import type { Violations } from './operation.ts';

/**
 * The annotation that distinguishes a CRD from earlier ones of its name. Its value is also the default of `spec.origin`,
 * so an object shows which CRD has admitted it.
 */
export const ORIGIN = 'chaos.example.com/origin';

/** Checks that at every revision, each object has its namespace and its CRD, and that these accepted it. */
export function checkContainment(changes: readonly ObjectChange[]): Violations {
  const present = new Map<string, ObjectChange>();
  const violations: string[] = [];
  for (const change of changes) {
    const found = change.object === undefined ? findOrphans(change, present) : findIntrusions(change, present);
    violations.push(...found.map((text) => `revision ${change.revision}: ${text}`));
    applyChange(present, change);
  }
  return violations;
}

/** Checks that every deletion has finished. The cluster must be at rest. */
export const checkDeletionsFinished = (changes: readonly ObjectChange[]): Violations =>
  presentAfter(changes)
    .filter(({ object }) => object?.metadata?.deletionTimestamp !== undefined)
    .map((change) => `the deletion of ${pathOf(change)} does not finish`);

function findOrphans(removal: ObjectChange, present: ReadonlyMap<string, ObjectChange>): Violations {
  return [...present.values()]
    .filter((other) => containersOf(other).includes(pathOf(removal)))
    .map((other) => `${pathOf(other)} outlives ${pathOf(removal)}`);
}

function findIntrusions(change: ObjectChange, present: ReadonlyMap<string, ObjectChange>): Violations {
  if (change.old !== undefined) return [];
  return containersOf(change).flatMap((path) => {
    const container = present.get(path)?.object;
    if (container === undefined) return [`${pathOf(change)} is created without ${path}`];
    if (container.metadata?.deletionTimestamp !== undefined)
      return [`${pathOf(change)} is created during the deletion of ${path}`];
    const origin = container.metadata?.annotations?.[ORIGIN];
    const isStranger = origin !== undefined && change.object?.spec?.['origin'] !== origin;
    return isStranger ? [`${pathOf(change)} is created under ${path}, but a predecessor has admitted it`] : [];
  });
}

function containersOf({ resource, namespace }: ObjectChange): readonly string[] {
  const [group, plural] = resource.split('/');
  return [
    ...(namespace === '' ? [] : [`namespaces/${namespace}`]),
    ...(plural === undefined || resource === CRDS ? [] : [`${CRDS}/${plural}.${group}`]),
  ];
}
