import { persistentVolume } from '../../../apiserver/api/core/persistent-volume.ts';
import {
  type PersistentVolumeClaim,
  persistentVolumeClaim,
} from '../../../apiserver/api/core/persistent-volume-claim.ts';
import { type Pod, pod } from '../../../apiserver/api/core/pod.ts';
import { volumeAttributesClass } from '../../../apiserver/api/storage/volume-attributes-class.ts';
import { timestamp } from '../../../apiserver/controller-api/calls.ts';
import type { Stored } from '../../../apiserver/controller-api/informer.ts';
import { defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { changesOf, each, type Key, keyOf, keyText, related } from '../../../apiserver/controller-api/watches.ts';
import { isAvailable } from '../../../apiserver/scheme/features.ts';
import type { Shape } from '../../../apiserver/scheme/shapes.ts';
import { memoize } from '../../lookups.ts';
import { mayRun } from './disks.ts';
import { byUsedClaim, claimsOf, isCreatedFor } from './pod-claims.ts';

/** The names of a Pod's claims, and whether each is ephemeral. */
const claimNamesOf = memoize(
  (one: Pod): ReadonlyMap<string, boolean> =>
    new Map(claimsOf(one).map(({ name, isEphemeral }) => [name, isEphemeral])),
);

const isEphemeralIn = (one: Pod, { metadata }: PersistentVolumeClaim): boolean =>
  claimNamesOf(one).get(metadata.name ?? '') === true;

/** Returns the Pods that refer to a claim. An ephemeral volume never uses a claim that merely has its name. */
const usersOf = (tools: Tools, claim: PersistentVolumeClaim): readonly Pod[] =>
  tools
    .indexed(pod, byUsedClaim, keyText(keyOf(claim)))
    .filter((one) => !isEphemeralIn(one, claim) || isCreatedFor(claim, one));

/** A Pod holds its claims until it is deleted, even when it has ended. An ephemeral one is free once the Pod is stopped. */
const holds = (one: Pod, claim: PersistentVolumeClaim): boolean =>
  Boolean(one.spec.nodeName) && !(isEphemeralIn(one, claim) && one.metadata.deletionGracePeriodSeconds === 0);

/**
 * Removes a deleted claim's finalizer once no scheduled Pod uses it, and maintains the condition `Unused`. Source:
 * pkg/controller/volume/pvcprotection.
 */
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
    const claim = tools.get(persistentVolumeClaim, namespace, name);
    if (claim === undefined) return;
    // A Pod may have been scheduled just before the deletion.
    if (claim.metadata.deletionTimestamp) await tools.fresh(pod);
    await protect(tools, persistentVolumeClaim, { namespace, name }, 'kubernetes.io/pvc-protection', (current) =>
      usersOf(tools, current).some((one) => holds(one, current)),
    );
    if (!claim.metadata.deletionTimestamp) await reportUse(tools, claim);
  },
});

const UNUSED = { status: 'True', reason: 'NoPodsUsingPVC', message: 'No pods are currently referencing this PVC' };
const USED = { status: 'False', reason: 'PodUsingPVC', message: 'A pod is currently referencing this PVC' };

/** Sets the condition `Unused` of a bound claim. */
async function reportUse(tools: Tools, claim: PersistentVolumeClaim): Promise<void> {
  const { phase, conditions = [] } = claim.status;
  const reported = conditions.find(({ type }) => type === 'Unused')?.status;
  const replace = async (added: typeof conditions): Promise<void> => {
    const change = ({ status }: PersistentVolumeClaim): void => {
      const all = [...(status.conditions ?? []).filter(({ type }) => type !== 'Unused'), ...added];
      status.conditions = all.length === 0 ? undefined : all;
    };
    await tools.update(persistentVolumeClaim, claim, change, { subresource: 'status' });
  };
  // A condition from a newer release would no longer be true.
  if (!isAvailable(tools.features, { gate: 'PersistentVolumeClaimUnusedSinceTime' }))
    return reported === undefined ? undefined : replace([]);
  if (phase !== 'Bound') return;
  const observe = () => (usersOf(tools, claim).some(mayRun) ? USED : UNUSED);
  if (observe().status === reported) return;
  // Users delete claims on the strength of this condition, so it does not rest on a stale cache.
  await tools.fresh(pod);
  const observed = observe();
  if (observed.status === reported) return;
  const condition = {
    type: 'Unused',
    ...observed,
    lastProbeTime: null,
    lastTransitionTime: timestamp(tools.clock.wallMs()),
  };
  await replace([condition]);
}

/** Removes a deleted volume's finalizer once no claim is bound to it. Source: pkg/controller/volume/pvprotection. */
export const volumeProtectionController = defineController({
  name: 'pv-protection',
  component: 'pv-protection-controller',
  watches: [each(persistentVolume)],
  async reconcile(key, tools) {
    await protect(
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
    await protect(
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

/** Keeps the finalizer on an object until it is deleted and unused. Admission adds it, but an update can drop it. */
async function protect<T extends Stored>(
  tools: Tools,
  shape: Shape<T>,
  { namespace, name }: Key,
  finalizer: string,
  isUsed: (object: T) => boolean,
): Promise<void> {
  const object = tools.get(shape, namespace, name);
  if (object === undefined) return;
  const { deletionTimestamp, finalizers = [] } = object.metadata;
  const isSet = finalizers.includes(finalizer);
  if (!deletionTimestamp && !isSet)
    await tools.update<T>(shape, object, ({ metadata }) => {
      if (!metadata.deletionTimestamp) metadata.finalizers = [...new Set(metadata.finalizers).add(finalizer)];
    });
  if (deletionTimestamp && isSet && !isUsed(object))
    await tools.update<T>(shape, object, ({ metadata }) => {
      metadata.finalizers = (metadata.finalizers ?? []).filter((one) => one !== finalizer);
    });
}
