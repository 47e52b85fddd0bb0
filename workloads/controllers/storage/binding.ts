import {
  type PersistentVolume,
  persistentVolume as volumeShape,
} from '../../../apiserver/api/core/persistent-volume.ts';
import {
  persistentVolumeClaim as claimShape,
  type PersistentVolumeClaim,
} from '../../../apiserver/api/core/persistent-volume-claim.ts';
import { CLASS_ANNOTATION } from '../../../apiserver/api/core/persistent-volume-kind.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { newestOf } from '../../../apiserver/api/meta/default-class.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { storageClass as classShape, isDefaultClass } from '../../../apiserver/api/storage/storage-class.ts';
import type { Informers } from '../../../apiserver/controller-api/informer.ts';
import { defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { changesOf, each, type Key, keyOf, keyText } from '../../../apiserver/controller-api/watches.ts';
import { conflict } from '../../../apiserver/errors.ts';
import { parseQuantity } from '../../../apiserver/scheme/quantity.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { hasEnded } from '../core/pod-state.ts';
import {
  BETA_PROVISIONER,
  BY_CONTROLLER,
  COMPLETED,
  MIGRATED_TO,
  PRE_RESIZE_CAPACITY,
  PROVISIONER,
  SELECTED_NODE,
} from './annotations.ts';
import { byVolume, classOf, isDelayed, isMeantFor, mismatchOf, reservedFor, volumesFor, wasBound } from './matching.ts';
import { isInTree, successorOf } from './migration.ts';
import { byUsedClaim, claimsOf } from './pod-claims.ts';
import { setVolumePhase } from './volume-state.ts';

/**
 * Finds a volume for each claim, or asks the provisioner of its class for one. Source:
 * pkg/controller/volume/persistentvolume syncClaim.
 */
export const claimBindingController = defineController({
  name: 'persistentvolume-binder',
  component: 'persistentvolume-controller',
  watches: [
    each(claimShape),
    changesOf(volumeShape, (volume, caches, { now }) => candidatesFor(now ?? volume, caches)),
    // A free volume is withheld from others while a claim names it.
    changesOf(claimShape, ({ spec }, caches, { now }) => {
      const volume = caches.of(volumeShape)?.get('', spec.volumeName ?? '');
      return volume !== undefined && (now === undefined || now.metadata.deletionTimestamp)
        ? candidatesFor(volume, caches)
        : [];
    }),
    // A claim names the Pods that it waits for, once the scheduler has reported on them.
    changesOf(podShape, (pod) =>
      isUnscheduled(pod) && pod.status.conditions ? claimsOf(pod).map(({ name }) => ({ ...keyOf(pod), name })) : [],
    ),
    // A claim may be older than its class, or than the default one.
    changesOf(classShape, ({ metadata: { name = '' } }, caches) => [
      ...waitingIn(caches, name),
      ...waitingIn(caches, ''),
    ]),
  ],
  // Two claims must not get the same volume.
  concurrency: 1,
  async reconcile({ namespace, name }, tools) {
    const claim = tools.get(claimShape, namespace, name);
    if (claim === undefined) return;
    const { annotations = {}, deletionTimestamp } = claim.metadata;
    const driver = successorOf(annotations[PROVISIONER] ?? annotations[BETA_PROVISIONER]);
    if (driver !== undefined && annotations[MIGRATED_TO] !== driver)
      await annotate(tools, claim, { [MIGRATED_TO]: driver });
    if (wasBound(claim)) return keepBound(tools, claim);
    if (deletionTimestamp) return;
    return claim.spec.volumeName ? bindToNamed(tools, claim) : bindToAny(tools, claim);
  },
});

/** Returns the claims that have the volume or may get it. */
function candidatesFor(volume: PersistentVolume, caches: Informers): readonly Key[] {
  const { claimRef } = volume.spec;
  const naming = caches.of(claimShape)?.indexed(byVolume, keyOf(volume).name).map(keyOf) ?? [];
  if (claimRef !== undefined) return [...naming, { namespace: claimRef.namespace ?? '', name: claimRef.name ?? '' }];
  return volume.status.phase === 'Available' ? [...naming, ...waitingIn(caches, classOf(volume))] : naming;
}

const waitingIn = (caches: Informers, className: string): readonly Key[] =>
  (caches.of(claimShape)?.indexed(byVolume, '') ?? []).filter((claim) => classOf(claim) === className).map(keyOf);

/** Maintains a claim that has had a volume: it gets that volume back, or is lost. */
async function keepBound(tools: Tools, claim: PersistentVolumeClaim): Promise<void> {
  const { metadata, spec, status } = claim;
  const lose = async (reason: string, message: string): Promise<void> => {
    if (status.phase === 'Lost') return;
    await setUnbound(tools, claim, 'Lost');
    tools.event(claim, { type: 'Warning', reason, message });
  };
  if (!spec.volumeName)
    return lose('ClaimLost', 'Bound claim has lost reference to PersistentVolume. Data on the volume is lost!');
  const cached = tools.get(volumeShape, '', spec.volumeName);
  if (cached !== undefined && cached.spec.claimRef?.uid === metadata.uid) return setBound(tools, claim, cached);
  // Either cache may be behind. Binding a volume to a deleted claim would release it, and possibly delete its data.
  await tools.fresh(volumeShape, claimShape);
  if (tools.get(claimShape, metadata.namespace ?? '', metadata.name ?? '')?.metadata.uid !== metadata.uid) return;
  const volume = tools.get(volumeShape, '', spec.volumeName);
  if (volume === undefined)
    return lose('ClaimLost', 'Bound claim has lost its PersistentVolume. Data on the volume is lost!');
  if (volume.spec.claimRef === undefined || isMeantFor(volume, claim)) return bind(tools, claim, volume);
  return lose('ClaimMisbound', 'Two claims are bound to the same volume, this one is bound incorrectly');
}

async function bindToNamed(tools: Tools, claim: PersistentVolumeClaim): Promise<void> {
  const { volumeName = '' } = claim.spec;
  const warn = (reason: string, message: string): void => tools.event(claim, { type: 'Warning', reason, message });
  const volume = tools.get(volumeShape, '', volumeName);
  if (volume?.spec.claimRef !== undefined) {
    if (isMeantFor(volume, claim)) return bind(tools, claim, volume);
    warn('FailedBinding', `volume "${volumeName}" already bound to a different claim.`);
  } else if (volume !== undefined) {
    const mismatch = mismatchOf(volume, claim);
    if (mismatch === undefined) return bind(tools, claim, volume);
    warn('VolumeMismatch', `Cannot bind to requested volume "${volumeName}": ${mismatch}`);
  }
  await setUnbound(tools, claim, 'Pending');
}

async function bindToAny(tools: Tools, claim: PersistentVolumeClaim): Promise<void> {
  const volume = reservedFor(tools, claim) ?? (isDelayed(tools, claim) ? undefined : volumesFor(tools, claim)[0]);
  if (volume !== undefined) return bind(tools, claim, volume);
  await setUnbound(tools, claim, 'Pending');
  const hasClass = (claim.spec.storageClassName ?? claim.metadata.annotations?.[CLASS_ANNOTATION]) !== undefined;
  const defaultClass = hasClass ? undefined : newestOf(tools.list(classShape).filter(isDefaultClass));
  if (defaultClass === undefined) return requestVolume(tools, claim);
  // This change wakes the controller again.
  await tools.update(claimShape, claim, ({ spec }) => void (spec.storageClassName ??= defaultClass));
}

/** Binds the volume first, then the claim. Each step is idempotent. */
async function bind(tools: Tools, claim: PersistentVolumeClaim, seen: PersistentVolume): Promise<void> {
  const volume = await reserve(tools, seen, claim);
  await setVolumePhase(tools, volume, { phase: 'Bound' });
  const bound = await tools.update(claimShape, claim, ({ metadata, spec }) => {
    metadata.annotations = {
      [COMPLETED]: 'yes',
      ...metadata.annotations,
      ...(spec.volumeName ? {} : { [BY_CONTROLLER]: 'yes' }),
    };
    spec.volumeName = keyOf(volume).name;
  });
  await setBound(tools, bound, volume);
}

/** Keeps the volume for this claim. Errors: ApiError 409 when another claim was faster. */
export async function reserve(
  tools: Tools,
  volume: PersistentVolume,
  claim: PersistentVolumeClaim,
): Promise<PersistentVolume> {
  const { name = '', namespace = '', uid = '', resourceVersion = '' } = claim.metadata;
  if (volume.spec.claimRef?.uid === uid) return volume;
  return tools.update(volumeShape, volume, (draft) => {
    const { metadata, spec } = draft;
    if (spec.claimRef !== undefined && !isMeantFor(draft, claim))
      throw conflict({ group: '', resource: 'persistentvolumes' }, metadata.name ?? '', 'another claim has it');
    if (spec.claimRef === undefined) metadata.annotations = { ...metadata.annotations, [BY_CONTROLLER]: 'yes' };
    spec.claimRef = { kind: 'PersistentVolumeClaim', apiVersion: 'v1', namespace, name, uid, resourceVersion };
  });
}

async function setBound(
  tools: Tools,
  claim: PersistentVolumeClaim,
  { metadata, spec }: PersistentVolume,
): Promise<void> {
  if (claim.status.phase === 'Bound' && same(claim.status.accessModes, spec.accessModes)) return;
  const report = ({ status }: PersistentVolumeClaim): void => {
    status.accessModes = [...(spec.accessModes ?? [])];
    // The size and attributes of a bound claim belong to the resizer and the kubelet.
    if (status.phase === 'Bound') return;
    const storage = metadata.annotations?.[PRE_RESIZE_CAPACITY];
    status.capacity = storage && parseQuantity(storage) ? { storage } : { ...spec.capacity };
    if (status.phase === 'Pending') status.currentVolumeAttributesClassName = spec.volumeAttributesClassName;
    status.phase = 'Bound';
  };
  await tools.update(claimShape, claim, report, { subresource: 'status' });
}

async function setUnbound(tools: Tools, claim: PersistentVolumeClaim, phase: 'Pending' | 'Lost'): Promise<void> {
  if (phase === 'Pending') tools.again(WORKLOAD_LIMITS.pendingClaimMs);
  if (claim.status.phase === phase) return;
  const report = ({ status }: PersistentVolumeClaim): void => {
    status.phase = phase;
    delete status.accessModes;
    delete status.capacity;
    delete status.currentVolumeAttributesClassName;
  };
  await tools.update(claimShape, claim, report, { subresource: 'status' });
}

/** Hands the claim to its class's provisioner, or reports to the user what is missing. */
async function requestVolume(tools: Tools, claim: PersistentVolumeClaim): Promise<void> {
  const note = (reason: string, message: string): void => tools.event(claim, { type: 'Normal', reason, message });
  const fail = (message: string): void =>
    tools.event(claim, { type: 'Warning', reason: 'ProvisioningFailed', message });
  const { annotations = {} } = claim.metadata;
  const className = classOf(claim);
  if (className === '')
    return note('FailedBinding', 'no persistent volumes available for this claim and no storage class is set');
  const named = tools.get(classShape, '', className)?.provisioner;
  if (named === undefined) return fail(`storageclass.storage.k8s.io "${className}" not found`);
  if (isDelayed(tools, claim) && annotations[SELECTED_NODE] === undefined) return note(...delayOf(tools, claim));
  const provisioner = successorOf(named) ?? named;
  if (isInTree(provisioner)) return fail(`no volume plugin matched name: ${provisioner}`);
  if (annotations[PROVISIONER] !== provisioner)
    await annotate(tools, claim, { [PROVISIONER]: provisioner, [BETA_PROVISIONER]: provisioner });
  note(
    'ExternalProvisioning',
    `Waiting for a volume to be created either by the external provisioner '${provisioner}' or manually by the system administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered.`,
  );
}

const isUnscheduled = (pod: Pod): boolean => !pod.spec.nodeName && !hasEnded(pod);

/** Returns why no node has been selected for a claim. */
function delayOf(tools: Tools, claim: PersistentVolumeClaim): readonly [reason: string, message: string] {
  const pods = tools.indexed(podShape, byUsedClaim, keyText(keyOf(claim))).filter(isUnscheduled);
  if (pods.length === 0) return ['WaitForFirstConsumer', 'waiting for first consumer to be created before binding'];
  const names = pods.slice(0, WORKLOAD_LIMITS.reportedPods).map(({ metadata }) => metadata.name);
  return ['WaitForPodScheduled', `waiting for ${pods.length > 1 ? 'pods' : 'pod'} ${names.join()} to be scheduled`];
}

async function annotate(tools: Tools, claim: PersistentVolumeClaim, added: Record<string, string>): Promise<void> {
  await tools.update(claimShape, claim, ({ metadata }) => {
    metadata.annotations = { ...metadata.annotations, ...added };
  });
}
