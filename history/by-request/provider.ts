/** Recognizes the objects that belong to a cluster itself or to its provider, which another cluster must not get. */

import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { isKind, type Located } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import type { Point } from '../span.ts';
import { hasController, isTerminating } from '../undelete/item.ts';
import { isRoutine } from '../undelete/routine.ts';

const NAMESPACES = /^(?:kube-(?:system|public|node-lease)$|gke-|gmp-|aks-)/;
const NAMES = /^(?:system|eks|kubeadm|gke|gce|aks):/;
const LABELS =
  /^(?:addonmanager\.kubernetes\.io\/mode|kubernetes\.io\/bootstrapping|eks\.amazonaws\.com\/component|kubernetes\.azure\.com\/managedby|components\.gke\.io\/.*)$/;
const MANAGERS = /^(?:kube-apiserver|api-priority-and-fairness-config-.*|kube-addon-manager|kubeadm|eks|aksService)$/;

/** The API server also writes to users' objects, such as the status of a CRD, so all other writers must be its own. */
export function isOfProvider(place: Located, { metadata }: KubeObject): boolean {
  if (isKind(place, 'Namespace')) return NAMESPACES.test(place.name);
  const writers = (metadata?.managedFields ?? []).filter(({ subresource }) => !subresource);
  return (
    isKind(place, 'ServiceCIDR') ||
    NAMES.test(place.name) ||
    Object.keys(metadata?.labels ?? {}).some((name) => LABELS.test(name)) ||
    (writers.length > 0 && writers.every(({ manager = '' }) => MANAGERS.test(manager)))
  );
}

/**
 * Returns the objects from which all others of a point can be reached: the namespaces, and then the cluster-scoped
 * objects that users have created. Errors: ApiError.
 */
export async function rootsOfCluster(
  { objects }: PastQuery,
  point: Point,
): Promise<{ readonly places: readonly Located[]; readonly notes: readonly string[] }> {
  const places: Located[] = [];
  const namespaces: string[] = [];
  for (const definition of new Set([objects.namespaces, ...(await objects.resources(point))])) {
    if (definition.scope !== 'Cluster') continue;
    for await (const [place, value] of objects.list(definition, '', point)) {
      const object = await objects.shown(definition, value);
      if (typeof object === 'string' || isWanted(place, object)) places.push(place);
      else if (isKind(place, 'Namespace') && !isTerminating(object)) namespaces.push(place.name);
    }
  }
  const others = namespaces.length === 0 ? '' : `, and so are the namespaces ${namespaces.join(', ')}`;
  return { places, notes: [`Nodes and the provider's own objects are left out${others}`] };
}

/** A bound volume comes back with its claim. */
const isWanted = (place: Located, object: KubeObject): boolean =>
  !(isTerminating(object) || hasController(object) || isRoutine(place, object) || isOfProvider(place, object)) &&
  !(isKind(place, 'PersistentVolume') && (object as PersistentVolume).status.phase === 'Bound');
