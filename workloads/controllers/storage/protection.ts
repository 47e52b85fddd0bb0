import { persistentVolume } from '../../../apiserver/api/core/persistent-volume.ts';
import {
  type PersistentVolumeClaim,
  persistentVolumeClaim,
} from '../../../apiserver/api/core/persistent-volume-claim.ts';
import { type Pod, pod } from '../../../apiserver/api/core/pod.ts';
import { volumeAttributesClass } from '../../../apiserver/api/storage/volume-attributes-class.ts';
import type { Stored } from '../../../apiserver/controller-api/informer.ts';
import { defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { changesOf, each, type Key, related } from '../../../apiserver/controller-api/watches.ts';
import type { Shape } from '../../../apiserver/scheme/shapes.ts';
import { memoize } from '../../lookups.ts';
import { claimsOf } from './pod-claims.ts';

/** A Pod uses its claims until it is deleted, even when it has ended. An ephemeral one is free once the Pod is stopped. */
const uses = (one: Pod, name: string): boolean => Boolean(one.spec.nodeName) && heldClaimsOf(one).has(name);

const heldClaimsOf = memoize((one: Pod): ReadonlySet<string> => {
  const isStopped = one.metadata.deletionGracePeriodSeconds === 0;
  return new Set(claimsOf(one).flatMap(({ name, isEphemeral }) => (isEphemeral && isStopped ? [] : name)));
});

/** Removes a deleted claim's finalizer once no scheduled Pod uses it. Source: pkg/controller/volume/pvcprotection. */
export const claimProtectionController = defineController({
  name: 'pvc-protection',
  component: 'pvc-protection-controller',
  watches: [
    each(persistentVolumeClaim),
    changesOf(pod, (object) =>
      claimsOf(object).map(({ name }): Key => ({ namespace: object.metadata.namespace ?? '', name })),
    ),
  ],
  async reconcile({ namespace, name }, tools) {
    // A Pod may have been scheduled just before the deletion.
    if (tools.get(persistentVolumeClaim, namespace, name)?.metadata.deletionTimestamp) await tools.fresh(pod);
    await release(tools, persistentVolumeClaim, { namespace, name }, 'kubernetes.io/pvc-protection', () =>
      tools.list(pod, namespace).some((one) => uses(one, name)),
    );
  },
});

/** Removes a deleted volume's finalizer once no claim is bound to it. Source: pkg/controller/volume/pvprotection. */
export const volumeProtectionController = defineController({
  name: 'pv-protection',
  component: 'pv-protection-controller',
  watches: [each(persistentVolume)],
  async reconcile(key, tools) {
    await release(
      tools,
      persistentVolume,
      key,
      'kubernetes.io/pv-protection',
      ({ status }) => status.phase === 'Bound',
    );
  },
});

/**
 * Removes a deleted VolumeAttributesClass's finalizer once no volume or claim uses it. Source:
 * pkg/controller/volume/vacprotection.
 */
export const attributesClassProtectionController = defineController({
  name: 'vac-protection',
  component: 'volumeattributesclass-protection-controller',
  watches: [
    each(volumeAttributesClass),
    related(persistentVolumeClaim, (claim) => classesOf(claim).map(clusterKey)),
    related(persistentVolume, ({ spec }) => [spec.volumeAttributesClassName ?? ''].filter(Boolean).map(clusterKey)),
  ],
  async reconcile(key, tools) {
    await release(
      tools,
      volumeAttributesClass,
      key,
      'kubernetes.io/vac-protection',
      () =>
        tools.list(persistentVolumeClaim).some((claim) => classesOf(claim).includes(key.name)) ||
        tools.list(persistentVolume).some(({ spec }) => spec.volumeAttributesClassName === key.name),
    );
  },
});

const clusterKey = (name: string): Key => ({ namespace: '', name });

/** Returns a claim's desired, current and target classes. */
const classesOf = ({ spec, status }: PersistentVolumeClaim): readonly string[] =>
  [
    spec.volumeAttributesClassName,
    status.currentVolumeAttributesClassName,
    status.modifyVolumeStatus?.targetVolumeAttributesClassName,
  ].flatMap((name) => name || []);

/** Takes the finalizer from a deleted object that nothing uses. */
async function release<T extends Stored>(
  tools: Tools,
  shape: Shape<T>,
  { namespace, name }: Key,
  finalizer: string,
  isUsed: (object: T) => boolean,
): Promise<void> {
  const object = tools.get(shape, namespace, name);
  const isHeld = Boolean(object?.metadata.deletionTimestamp) && object?.metadata.finalizers?.includes(finalizer);
  if (object === undefined || !isHeld || isUsed(object)) return;
  await tools.update<T>(shape, object, ({ metadata }) => {
    metadata.finalizers = (metadata.finalizers ?? []).filter((one) => one !== finalizer);
  });
}
