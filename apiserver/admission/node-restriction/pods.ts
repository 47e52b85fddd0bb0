import type { Node } from '../../api/core/node.ts';
import type { Pod } from '../../api/core/pod.ts';
import type { Volume } from '../../api/core/pod-spec/volumes.ts';
import { same } from '../../api/meta/rules.ts';
import { configMapsOfPod, MIRROR_ANNOTATION, secretsOfPod } from '../../authz/node/references.ts';
import { requireObject } from '../services.ts';
import type { NodeWrite } from './node-write.ts';

/** Restricts a kubelet to creating mirror Pods, and to the status and the removal of the Pods on its node. */
export async function restrictPod(write: NodeWrite): Promise<string | undefined> {
  const { node, request, objects } = write;
  const { operation, subresource, namespace, name } = request;
  const who = `node ${JSON.stringify(node)}`;
  if (subresource === 'status') return restrictStatus(write);
  if (subresource === 'eviction') {
    const { spec } = await requireObject<Pod>(objects, 'pods', namespace, name);
    return spec.nodeName === node ? undefined : `node ${node} can only evict pods with spec.nodeName set to itself`;
  }
  if (subresource !== '')
    return `unexpected pod subresource ${JSON.stringify(subresource)}, only 'status' and 'eviction' are allowed`;
  if (operation === 'CREATE') return restrictMirrorPod(write);
  if (operation !== 'DELETE')
    return `unexpected operation ${JSON.stringify(operation)}, ${who} can only create and delete mirror pods`;
  const { spec } = request.oldObject as Pod;
  return spec.nodeName === node ? undefined : `${who} can only delete pods with spec.nodeName set to itself`;
}

function restrictStatus({ node, request }: NodeWrite): string | undefined {
  const who = `node ${JSON.stringify(node)}`;
  const now = request.object as Pod;
  const before = request.oldObject as Pod;
  if (before.spec.nodeName !== node)
    return `${who} can only update pod status for pods with spec.nodeName set to itself`;
  if (!same(now.metadata.labels, before.metadata.labels)) return `${who} cannot update labels through pod status`;
  // The misspelling is kube-apiserver's.
  if (!same(now.status.resourceClaimStatuses, before.status.resourceClaimStatuses))
    return `${who} cannot update resource claim statues`;
  return same(now.status.extendedResourceClaimStatus, before.status.extendedResourceClaimStatus)
    ? undefined
    : `${who} cannot update extended resource claim status`;
}

/** A mirror Pod represents a static Pod of the node. It must not give the node access to other objects. */
async function restrictMirrorPod({ node, request, objects }: NodeWrite): Promise<string | undefined> {
  const pod = request.object as Pod;
  const who = `node ${JSON.stringify(node)}`;
  if (pod.metadata.annotations?.[MIRROR_ANNOTATION] === undefined)
    return `pod does not have ${JSON.stringify(MIRROR_ANNOTATION)} annotation, ${who} can only create mirror pods`;
  if (pod.spec.nodeName !== node) return `${who} can only create pods with spec.nodeName set to itself`;
  const [owner, ...others] = pod.metadata.ownerReferences ?? [];
  if (others.length > 0) return `${who} can only create pods with a single owner reference set to itself`;
  if (owner?.apiVersion !== 'v1' || owner.kind !== 'Node' || owner.name !== node)
    return `${who} can only create pods with an owner reference set to itself`;
  if (!owner.controller) return `${who} can only create pods with a controller owner reference set to itself`;
  if (owner.blockOwnerDeletion) return `${who} must not set blockOwnerDeletion on an owner reference`;
  const { uid } = (await requireObject<Node>(objects, 'nodes', '', node)).metadata;
  if (uid !== owner.uid) return `node ${node} UID mismatch: expected ${owner.uid} got ${uid}`;
  const resource = referencedResource(pod);
  return resource === undefined ? undefined : `${who} can not create pods that reference ${resource}`;
}

/** Returns the first resource that a kubelet must read to run the Pod. Source: pkg/api/pod HasAPIObjectReference. */
function referencedResource(pod: Pod): string | undefined {
  const { serviceAccountName, resourceClaims = [], volumes = [] } = pod.spec;
  if (serviceAccountName) return 'serviceaccounts';
  if (secretsOfPod(pod).length > 0) return 'secrets';
  if (configMapsOfPod(pod).length > 0) return 'configmaps';
  if (resourceClaims.length > 0) return 'resourceclaims';
  return volumes.flatMap(resourcesOfVolume)[0];
}

const BY_VOLUME = [
  ['configMap', 'configmaps (via configmap volumes)'],
  ['secret', 'secrets (via secret volumes)'],
  ['csi', 'csidrivers (via CSI volumes)'],
  ['glusterfs', 'endpoints (via glusterFS volumes)'],
  ['persistentVolumeClaim', 'persistentvolumeclaims'],
  ['ephemeral', 'persistentvolumeclaims (via ephemeral volumes)'],
  ['azureFile', 'secrets (via azureFile volumes)'],
] as const;

const BY_PROJECTION = [
  ['configMap', 'configmaps (via projected volumes)'],
  ['secret', 'secrets (via projected volumes)'],
  ['serviceAccountToken', 'serviceaccounts (via projected volumes)'],
  ['clusterTrustBundle', 'clustertrustbundles'],
  ['podCertificate', 'podcertificates'],
] as const;

const resourcesOfVolume = (volume: Volume): readonly string[] =>
  [
    ...BY_VOLUME.filter(([type]) => volume[type] !== undefined),
    ...(volume.projected?.sources ?? []).flatMap((source) =>
      BY_PROJECTION.filter(([type]) => source[type] !== undefined),
    ),
  ].map(([, resource]) => resource);
