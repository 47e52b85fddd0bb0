import {
  type PersistentVolume,
  persistentVolume as volumeShape,
} from '../../../apiserver/api/core/persistent-volume.ts';
import {
  persistentVolumeClaim as claimShape,
  type PersistentVolumeClaim,
} from '../../../apiserver/api/core/persistent-volume-claim.ts';
import { newestOf } from '../../../apiserver/api/meta/default-class.ts';
import { selects } from '../../../apiserver/api/meta/label-selector.ts';
import { storageClass as classShape, isDefaultClass } from '../../../apiserver/api/storage/storage-class.ts';
import { timestamp } from '../../../apiserver/client/calls.ts';
import { defineController, type Tools } from '../../../apiserver/client/record.ts';
import { each, keyOf, related } from '../../../apiserver/client/watches.ts';
import { conflict } from '../../../apiserver/errors.ts';
import { isAmong } from '../../../apiserver/scheme/lists.ts';
import { amountOf } from '../../scheduler/requests.ts';

const COMPLETED = 'pv.kubernetes.io/bind-completed';
const BY_CONTROLLER = 'pv.kubernetes.io/bound-by-controller';
/** Assigns a claim to a provisioner. */
export const PROVISIONER = 'volume.kubernetes.io/storage-provisioner';
const OLD_PROVISIONER = 'volume.beta.kubernetes.io/storage-provisioner';
/** The annotation that held a claim's class before the field existed. */
const OLD_CLASS = 'volume.beta.kubernetes.io/storage-class';
/** The node that the scheduler chose, for which the volume is provisioned. */
export const SELECTED_NODE = 'volume.kubernetes.io/selected-node';

const isMeantFor = ({ spec }: PersistentVolume, { metadata }: PersistentVolumeClaim): boolean => {
  const { claimRef } = spec;
  const isNamed = claimRef?.name === metadata.name && claimRef?.namespace === metadata.namespace;
  return isNamed && (!claimRef?.uid || claimRef.uid === metadata.uid);
};

/** Finds a volume for each claim, or asks the provisioner of its class for one. Source: pkg/controller/volume/persistentvolume. */
export const claimBindingController = defineController({
  name: 'persistentvolume-binder',
  component: 'persistentvolume-controller',
  watches: [
    each(claimShape),
    related(volumeShape, ({ spec, status }, caches) =>
      spec.claimRef?.name !== undefined
        ? [{ namespace: spec.claimRef.namespace ?? '', name: spec.claimRef.name }]
        : status.phase === 'Available'
          ? (caches.of(claimShape)?.list() ?? []).filter((claim) => claim.status.phase === 'Pending').map(keyOf)
          : [],
    ),
    // A claim may be older than its class, or than the default one.
    related(classShape, ({ metadata }, caches) =>
      (caches.of(claimShape)?.list() ?? [])
        .filter(
          ({ spec, status }) =>
            status.phase === 'Pending' && (spec.storageClassName ?? metadata.name) === metadata.name,
        )
        .map(keyOf),
    ),
  ],
  // Two claims must not get the same volume.
  concurrency: 1,
  async reconcile({ namespace, name }, tools) {
    const claim = tools.get(claimShape, namespace, name);
    if (claim === undefined || claim.metadata.deletionTimestamp) return;
    if (claim.metadata.annotations?.[COMPLETED] !== undefined) return keep(tools, claim);
    const volume = volumeFor(tools, claim);
    if (volume !== undefined) return bind(tools, claim, volume);
    if (claim.status.phase !== 'Pending') await setPhase(tools, claim, 'Pending');
    const className = defaultClassFor(tools, claim);
    if (className === undefined) return ask(tools, claim);
    // This change wakes the controller again.
    await tools.update<PersistentVolumeClaim>(
      claimShape,
      claim,
      ({ spec }) => void (spec.storageClassName = className),
    );
  },
});

/** Maintains a bound claim. If its volume is gone, the claim has lost its data. */
async function keep(tools: Tools, claim: PersistentVolumeClaim): Promise<void> {
  const name = claim.spec.volumeName ?? '';
  // An undelete writes both at once, and the cache of volumes may be behind.
  const volume =
    tools.get(volumeShape, '', name) ?? (name === '' ? undefined : await tools.live(volumeShape, '', name));
  if (volume !== undefined && isMeantFor(volume, claim)) {
    if (claim.status.phase !== 'Bound') await bind(tools, claim, volume);
    else if (volume.status.phase === 'Released') await rebind(tools, claim, volume);
    return;
  }
  if (claim.status.phase === 'Lost') return;
  await setPhase(tools, claim, 'Lost');
  const message = 'Bound claim has lost its PersistentVolume. Data on the volume is lost!';
  tools.event(claim, { type: 'Warning', reason: 'ClaimLost', message });
}

/** Binds a retained volume whose claim was undeleted. The cached claim may also be one that was just deleted. */
async function rebind(tools: Tools, { metadata }: PersistentVolumeClaim, volume: PersistentVolume): Promise<void> {
  const live = await tools.live(claimShape, metadata.namespace ?? '', metadata.name ?? '');
  if (live?.metadata.uid === metadata.uid) await setVolumePhase(tools, volume, 'Bound');
}

const setPhase = (tools: Tools, claim: PersistentVolumeClaim, phase: string): Promise<PersistentVolumeClaim> =>
  tools.update<PersistentVolumeClaim>(claimShape, claim, ({ status }) => void (status.phase = phase), {
    subresource: 'status',
  });

/**
 * Returns the default class for a claim that was created before one existed. Source: pv_controller.go
 * assignDefaultStorageClass.
 */
function defaultClassFor(tools: Tools, { metadata, spec }: PersistentVolumeClaim): string | undefined {
  const hasClass = spec.storageClassName !== undefined || metadata.annotations?.[OLD_CLASS] !== undefined;
  return hasClass ? undefined : newestOf(tools.list(classShape).filter(isDefaultClass));
}

/** Reports whether the claim is bound only when a Pod that uses it has a node. */
export const isDelayed = (tools: Tools, { spec }: PersistentVolumeClaim): boolean =>
  !spec.volumeName &&
  tools.get(classShape, '', spec.storageClassName ?? '')?.volumeBindingMode === 'WaitForFirstConsumer';

/** Returns the volume that was reserved for the claim, the one that it names, or the smallest that fits. */
function volumeFor(tools: Tools, claim: PersistentVolumeClaim): PersistentVolume | undefined {
  return reservedFor(tools, claim) ?? (isDelayed(tools, claim) ? undefined : volumesFor(tools, claim)[0]);
}

/** Returns the volume that is kept for the claim. */
export const reservedFor = (tools: Tools, claim: PersistentVolumeClaim): PersistentVolume | undefined =>
  tools.list(volumeShape).find((volume) => isUsable(volume) && isMeantFor(volume, claim));

const isUsable = ({ metadata }: PersistentVolume): boolean => !metadata.deletionTimestamp;

/** Returns the free volumes that fit, the smallest first. */
export function volumesFor(tools: Tools, claim: PersistentVolumeClaim): readonly PersistentVolume[] {
  const { volumeName, selector } = claim.spec;
  const fitting = tools
    .list(volumeShape)
    .filter(
      (volume) =>
        volume.spec.claimRef === undefined &&
        (volume.status.phase ?? 'Available') === 'Available' &&
        (volumeName ? volumeName === volume.metadata.name : selects(selector ?? {}, volume.metadata.labels)) &&
        mismatchOf(volume, claim) === undefined,
    );
  // Volumes with more access modes than needed are kept for claims that need them.
  const modes = ({ spec }: PersistentVolume): number => spec.accessModes?.length ?? 0;
  return fitting.sort((a, b) => modes(a) - modes(b) || sizeOf(a) - sizeOf(b));
}

/** Returns why a volume cannot serve a claim. Source: pv_controller.go checkVolumeSatisfyClaim. */
function mismatchOf(volume: PersistentVolume, claim: PersistentVolumeClaim): string | undefined {
  const [own, wanted] = [volume.spec, claim.spec];
  const classOf = ({ metadata, spec }: PersistentVolume | PersistentVolumeClaim): string =>
    metadata.annotations?.[OLD_CLASS] ?? spec.storageClassName ?? '';
  if (!isUsable(volume)) return `the volume is marked for deletion "${volume.metadata.name}"`;
  if (sizeOf(volume) < amountOf(wanted.resources.requests?.['storage'] ?? '0')) return 'requested PV is too small';
  if (classOf(volume) !== classOf(claim)) return 'storageClassName does not match';
  if ((own.volumeAttributesClassName ?? '') !== (wanted.volumeAttributesClassName ?? ''))
    return 'volumeAttributesClassName does not match';
  if ((own.volumeMode ?? 'Filesystem') !== (wanted.volumeMode ?? 'Filesystem')) return 'incompatible volumeMode';
  return (wanted.accessModes ?? []).every((mode) => isAmong(own.accessModes ?? [], mode))
    ? undefined
    : 'incompatible accessMode';
}

const sizeOf = ({ spec }: Pick<PersistentVolume, 'spec'>): number => amountOf(spec.capacity?.['storage'] ?? '0');

/** Binds the volume first, then the claim. Each step is idempotent. */
async function bind(tools: Tools, claim: PersistentVolumeClaim, volume: PersistentVolume): Promise<void> {
  if (volume.spec.claimRef?.uid !== claim.metadata.uid) await reserve(tools, volume, claim);
  await setVolumePhase(tools, volume, 'Bound');
  const bound = await tools.update<PersistentVolumeClaim>(claimShape, claim, ({ metadata, spec }) => {
    metadata.annotations = {
      ...metadata.annotations,
      [COMPLETED]: 'yes',
      ...(spec.volumeName ? {} : { [BY_CONTROLLER]: 'yes' }),
    };
    spec.volumeName = volume.metadata.name ?? '';
  });
  await tools.update<PersistentVolumeClaim>(
    claimShape,
    bound,
    ({ status }) => {
      status.phase = 'Bound';
      const { volumeAttributesClassName: attributes } = volume.spec;
      if (attributes !== undefined) status.currentVolumeAttributesClassName ??= attributes;
      if (volume.spec.accessModes !== undefined) status.accessModes = [...volume.spec.accessModes];
      if (volume.spec.capacity !== undefined) status.capacity = { ...volume.spec.capacity };
    },
    { subresource: 'status' },
  );
}

/** Keeps the volume for this claim. Errors: ApiError 409 when another claim was faster. */
export async function reserve(tools: Tools, volume: PersistentVolume, claim: PersistentVolumeClaim): Promise<void> {
  const { name = '', namespace = '', uid = '', resourceVersion = '' } = claim.metadata;
  await tools.update<PersistentVolume>(volumeShape, volume, (draft) => {
    const { metadata, spec } = draft;
    if (spec.claimRef !== undefined && !isMeantFor(draft, claim))
      throw conflict({ group: '', resource: 'persistentvolumes' }, metadata.name ?? '', 'another claim has it');
    if (spec.claimRef === undefined) metadata.annotations = { ...metadata.annotations, [BY_CONTROLLER]: 'yes' };
    spec.claimRef = { kind: 'PersistentVolumeClaim', apiVersion: 'v1', namespace, name, uid, resourceVersion };
  });
}

async function setVolumePhase(tools: Tools, volume: PersistentVolume, phase: string): Promise<void> {
  if (volume.status.phase === phase) return;
  await tools.update<PersistentVolume>(
    volumeShape,
    volume,
    ({ status }) => {
      status.phase = phase;
      status.lastPhaseTransitionTime = timestamp(tools.clock.wallMs());
    },
    { subresource: 'status' },
  );
}

/** Hands the claim to its class's provisioner, or reports to the user what is missing. */
async function ask(tools: Tools, claim: PersistentVolumeClaim): Promise<void> {
  const kind = tools.get(classShape, '', claim.spec.storageClassName ?? '');
  const say = (reason: string, message: string): void => tools.event(claim, { type: 'Normal', reason, message });
  const { storageClassName, volumeName } = claim.spec;
  if (volumeName) {
    const volume = tools.get(volumeShape, '', volumeName);
    const why = volume && mismatchOf(volume, claim);
    const [reason, message] =
      volume?.spec.claimRef === undefined
        ? ['VolumeMismatch', why && `Cannot bind to requested volume "${volumeName}": ${why}`]
        : ['FailedBinding', `volume "${volumeName}" already bound to a different claim.`];
    if (message !== undefined) tools.event(claim, { type: 'Warning', reason, message });
    return;
  }
  if (!storageClassName) {
    say('FailedBinding', 'no persistent volumes available for this claim and no storage class is set');
    return;
  }
  if (kind === undefined) {
    const message = `storageclass.storage.k8s.io "${storageClassName}" not found`;
    tools.event(claim, { type: 'Warning', reason: 'ProvisioningFailed', message });
    return;
  }
  const { provisioner, volumeBindingMode } = kind;
  if (volumeBindingMode === 'WaitForFirstConsumer' && claim.metadata.annotations?.[SELECTED_NODE] === undefined) {
    say('WaitForFirstConsumer', 'waiting for first consumer to be created before binding');
    return;
  }
  if (provisioner === 'kubernetes.io/no-provisioner' || claim.metadata.annotations?.[PROVISIONER] === provisioner)
    return;
  await tools.update<PersistentVolumeClaim>(claimShape, claim, ({ metadata }) => {
    metadata.annotations = { ...metadata.annotations, [PROVISIONER]: provisioner, [OLD_PROVISIONER]: provisioner };
  });
  say(
    'ExternalProvisioning',
    `Waiting for a volume to be created either by the external provisioner '${provisioner}' or manually by the system administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered.`,
  );
}

/** Updates the phase of volumes, and reclaims them when their claims are gone. */
export const volumeStateController = defineController({
  name: 'persistentvolume-state',
  component: 'persistentvolume-controller',
  watches: [
    each(volumeShape),
    related(claimShape, ({ spec }, _, { now }) =>
      now === undefined && spec.volumeName ? [{ namespace: '', name: spec.volumeName }] : [],
    ),
  ],
  async reconcile({ name }, tools) {
    const volume = tools.get(volumeShape, '', name);
    if (volume === undefined) return;
    const { claimRef, persistentVolumeReclaimPolicy: policy } = volume.spec;
    if (!claimRef?.uid) return setVolumePhase(tools, volume, 'Available');
    const claim = await tools.live(claimShape, claimRef.namespace ?? '', claimRef.name ?? '');
    if (claim?.metadata.uid === claimRef.uid) return;
    await setVolumePhase(tools, volume, 'Released');
    // A provisioner deletes its own volumes, because it knows where the data is.
    const isProvisioned = volume.metadata.annotations?.['pv.kubernetes.io/provisioned-by'] !== undefined;
    if (policy === 'Delete' && !isProvisioned) {
      const message = 'error getting deleter volume plugin for volume: no volume plugin matched';
      tools.event(volume, { type: 'Warning', reason: 'VolumeFailedDelete', message });
    }
  },
});
