import { messageOf } from '../../base/error-message.ts';
import type { NamespaceCondition } from '../api/core/namespace.ts';
import { timestamp } from '../registry/object-meta.ts';

/** The objects of a resource that remain in a namespace after they were deleted. */
export interface Remains {
  /** `plural.group` */
  readonly resource: string;
  /** The finalizers of each object that is still there. */
  readonly objects: readonly (readonly string[])[];
  readonly error: unknown;
}

/** The obstacles to removing a namespace. */
export interface Obstacles {
  readonly left: readonly Remains[];
  /** Each `group/version` whose aggregated server is unreachable, and may have objects in the namespace. */
  readonly stale: readonly string[];
}

/** Returns the five conditions of a namespace on its way out, in kube-controller-manager's words. */
export function conditionsOf(
  { left, stale }: Obstacles,
  old: readonly NamespaceCondition[],
  nowMs: number,
): NamespaceCondition[] {
  const failed = left.filter(({ error }) => error !== undefined);
  const held = left.filter(({ objects }) => objects.length > 0);
  const waiting = new Map<string, number>();
  for (const name of held.flatMap(({ objects }) => objects.flat())) waiting.set(name, (waiting.get(name) ?? 0) + 1);
  const wanted = [
    discoveryCondition(stale),
    {
      type: 'NamespaceDeletionGroupVersionParsingFailure',
      status: 'False',
      reason: 'ParsedGroupVersions',
      message: 'All legacy kube types successfully parsed',
    },
    failed.length === 0
      ? {
          type: 'NamespaceDeletionContentFailure',
          status: 'False',
          reason: 'ContentDeleted',
          message: 'All content successfully deleted, may be waiting on finalization',
        }
      : {
          type: 'NamespaceDeletionContentFailure',
          status: 'True',
          reason: 'ContentDeletionFailed',
          message: `Failed to delete all resource types, ${failed.length} remaining: ${failed.map(({ error }) => messageOf(error)).join(', ')}`,
        },
    held.length === 0
      ? {
          type: 'NamespaceContentRemaining',
          status: 'False',
          reason: 'ContentRemoved',
          message: 'All content successfully removed',
        }
      : {
          type: 'NamespaceContentRemaining',
          status: 'True',
          reason: 'SomeResourcesRemain',
          message: `Some resources are remaining: ${held
            .map((one) => `${one.resource} has ${one.objects.length} resource instances`)
            .sort()
            .join(', ')}`,
        },
    waiting.size === 0
      ? {
          type: 'NamespaceFinalizersRemaining',
          status: 'False',
          reason: 'ContentHasNoFinalizers',
          message: 'All content-preserving finalizers finished',
        }
      : {
          type: 'NamespaceFinalizersRemaining',
          status: 'True',
          reason: 'SomeFinalizersRemain',
          message: `Some content in the namespace has finalizers remaining: ${[...waiting]
            .map(([name, count]) => `${name} in ${count} resource instances`)
            .sort()
            .join(', ')}`,
        },
  ];
  const others = old.filter((condition) => !wanted.some(({ type }) => type === condition.type));
  return [...others, ...wanted.map((condition) => withTransition(condition, old, nowMs))];
}

function discoveryCondition(stale: readonly string[]): Omit<NamespaceCondition, 'lastTransitionTime'> {
  const type = 'NamespaceDeletionDiscoveryFailure';
  if (stale.length === 0)
    return { type, status: 'False', reason: 'ResourcesDiscovered', message: 'All resources successfully discovered' };
  const causes = stale.map((version) => `${version}: stale GroupVersion discovery: ${version}`).join(', ');
  const message = `Discovery failed for some groups, ${stale.length} failing: unable to retrieve the complete list of server APIs: ${causes}`;
  return { type, status: 'True', reason: 'DiscoveryFailed', message };
}

function withTransition(
  condition: Omit<NamespaceCondition, 'lastTransitionTime'>,
  old: readonly NamespaceCondition[],
  nowMs: number,
): NamespaceCondition {
  const before = old.find(({ type }) => type === condition.type);
  const isSame = before?.status === condition.status;
  return { ...condition, lastTransitionTime: isSame ? before.lastTransitionTime : timestamp(nowMs) };
}
