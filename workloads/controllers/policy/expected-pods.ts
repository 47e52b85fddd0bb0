import { deployment as deploymentShape } from '../../../apiserver/api/apps/deployment.ts';
import { replicaSet as replicaSetShape } from '../../../apiserver/api/apps/replica-set.ts';
import { statefulSet as statefulSetShape } from '../../../apiserver/api/apps/stateful-set.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { replicationController as replicationControllerShape } from '../../../apiserver/api/core/replication-controller.ts';
import type { ApiClient } from '../../../apiserver/controller-api/api-client.ts';
import { isNotFound, unless } from '../../../apiserver/controller-api/calls.ts';
import type { Stored } from '../../../apiserver/controller-api/informer.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { ApiError } from '../../../apiserver/errors.ts';
import type { OwnerReference } from '../../../apiserver/scheme/meta-v1.ts';
import type { Shape } from '../../../apiserver/scheme/shapes.ts';
import { isControlledBy } from '../claim.ts';
import { clampInt32 } from '../int32.ts';

/** An object's desired number of Pods. */
interface Size {
  readonly uid: string;
  readonly replicas: number;
}

const controllerOf = ({ metadata }: Stored): OwnerReference | undefined =>
  metadata.ownerReferences?.find(({ controller }) => controller === true);

/**
 * Returns the total desired replicas of the workloads that own these Pods. Custom resources are read through `/scale`.
 * Errors: ApiError when one of them cannot be scaled, or is gone. Source: pkg/controller/disruption getExpectedScale.
 */
export async function expectedPods(
  client: Pick<ApiClient, 'discovery' | 'scales'>,
  tools: Tools,
  pods: readonly Pod[],
): Promise<number> {
  const owners = new Map<string, Pod>();
  for (const pod of pods) {
    const uid = controllerOf(pod)?.uid;
    if (uid !== undefined && !owners.has(uid)) owners.set(uid, pod);
  }
  const sizes = new Map<string, number>();
  for (const pod of owners.values()) {
    const { uid, replicas } = knownSize(tools, pod) ?? (await askedSize(client, pod));
    sizes.set(uid, replicas);
  }
  return clampInt32([...sizes.values()].reduce((sum, replicas) => sum + replicas, 0));
}

/** Returns the size of a built-in workload from the caches. A Deployment's size covers its ReplicaSets. */
function knownSize(tools: Tools, pod: Pod): Size | undefined {
  const owner = controllerOf(pod);
  const namespace = pod.metadata.namespace ?? '';
  const shape = KNOWN.get(`${owner?.apiVersion} ${owner?.kind}`);
  const found = shape && tools.get(shape, namespace, owner?.name ?? '');
  if (found === undefined || found.metadata.uid !== owner?.uid) return undefined;
  const parent = controllerOf(found);
  const deployment = parent?.kind === 'Deployment' ? tools.get(deploymentShape, namespace, parent.name) : undefined;
  const { metadata, spec } = deployment !== undefined && isControlledBy(found, deployment) ? deployment : found;
  return { uid: metadata.uid ?? '', replicas: spec.replicas ?? 1 };
}

interface Replicated extends Stored {
  readonly spec: { readonly replicas?: number | undefined };
}
const SHAPES: readonly Shape<Replicated>[] = [replicaSetShape, statefulSetShape, replicationControllerShape];
const KNOWN = new Map(
  SHAPES.map((shape) => {
    const { group = '', version = '', kind = '' } = shape.groupVersionKinds?.[0] ?? {};
    return [`${group === '' ? version : `${group}/${version}`} ${kind}`, shape];
  }),
);

async function askedSize(client: Pick<ApiClient, 'discovery' | 'scales'>, pod: Pod): Promise<Size> {
  const owner = controllerOf(pod) as OwnerReference;
  const [version = '', group = ''] = owner.apiVersion.split('/').reverse();
  const definition = client.discovery.lookupKind(group, version, owner.kind);
  if (definition !== undefined && !definition.subresources.some(({ name }) => name === 'scale')) {
    const resource = group === '' ? definition.plural : `${definition.plural}.${group}`;
    throw new ApiError(404, 'NotFound', `${resource} does not implement the scale subresource`);
  }
  const scale = await unless(client.scales.read(pod.metadata.namespace ?? '', owner), isNotFound);
  if (scale === undefined || scale.metadata.uid !== owner.uid)
    throw new ApiError(404, 'NotFound', `found no controllers for pod "${pod.metadata.name}"`);
  return { uid: owner.uid, replicas: scale.spec.replicas ?? 0 };
}
