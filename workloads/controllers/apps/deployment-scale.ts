import type { Deployment } from '../../../apiserver/api/apps/deployment.ts';
import { type ReplicaSet, replicaSet } from '../../../apiserver/api/apps/replica-set.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { DESIRED_REPLICAS, MAX_REPLICAS } from './deployment-revisions.ts';
import { maxReplicas, replicasOf } from './deployment-sizes.ts';

/**
 * Gives a ReplicaSet another size and notes the Deployment's own in its annotations. `always`: the annotations are written when the size stays, too.
 * True when the size changed.
 */
export async function scale(
  tools: Tools,
  one: Deployment,
  set: ReplicaSet,
  size: number,
  { always = false }: { readonly always?: boolean } = {},
): Promise<boolean> {
  const before = replicasOf(set);
  if (before === size && !always) return false;
  const notes = sizeNotes(one);
  const isNoted = Object.entries(notes).every(([key, value]) => set.metadata.annotations?.[key] === value);
  if (before === size && isNoted) return false;
  await tools.update<ReplicaSet>(replicaSet, set, ({ metadata, spec }) => {
    spec.replicas = size;
    metadata.annotations = { ...metadata.annotations, ...notes };
  });
  if (before === size) return false;
  const direction = before < size ? 'up' : 'down';
  const message = `Scaled ${direction} replica set ${set.metadata.name} from ${before} to ${size}`;
  tools.event(one, { type: 'Normal', reason: 'ScalingReplicaSet', message });
  return true;
}

/** Returns the annotations that record a Deployment's size on a ReplicaSet, so that scaling can be detected. */
export const sizeNotes = (one: Deployment): Record<string, string> => ({
  [DESIRED_REPLICAS]: String(replicasOf(one)),
  [MAX_REPLICAS]: String(maxReplicas(one)),
});
