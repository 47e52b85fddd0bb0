import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, statusOf } from '../define-kind.ts';
import { accessModesText } from './access-modes.ts';
import { deprecatedNodeLabel } from './node-labels.ts';
import { type PersistentVolume, persistentVolume } from './persistent-volume.ts';
import { validateChangedVolume, validateVolume } from './persistent-volume-rules.ts';

/** PersistentVolume. Source: Kubernetes core/v1, registry/core/persistentvolume. */
export const persistentVolumes = defineKind(persistentVolume, {
  plural: 'persistentvolumes',
  shortNames: ['pv'],
  scope: 'Cluster',
  metadataChecks: { onUpdate: ['create', 'create'] },
  undelete: {
    wave: 'data',
    isRoutine: ({ spec, status }) => spec.persistentVolumeReclaimPolicy === 'Delete' && status.phase === 'Released',
  },
  strategy: { returnsDeleted: true },
  subresources: [statusOf(persistentVolume, { prepare: noteTransition })],
  defaults: ({ spec, status }) => {
    status.phase ??= 'Pending';
    spec.persistentVolumeReclaimPolicy ??= 'Retain';
    spec.volumeMode ??= 'Filesystem';
    if (spec.hostPath !== undefined) spec.hostPath.type ??= '';
  },
  prepareForCreate: ({ metadata, status }) => {
    status.phase = 'Pending';
    if (metadata.creationTimestamp) status.lastPhaseTransitionTime = metadata.creationTimestamp;
  },
  validate: (object) => validateVolume(object),
  validateUpdate: validateChangedVolume,
  warnings: volumeWarnings,
  columns: [
    nameColumn,
    column('Capacity', 'Storage capacity of the volume.', ({ spec }) => spec.capacity?.['storage'] ?? '0'),
    column('Access Modes', 'Access modes that the volume supports.', ({ spec }) => accessModesText(spec.accessModes)),
    column(
      'Reclaim Policy',
      'Action on the volume after its claim is deleted.',
      ({ spec }) => spec.persistentVolumeReclaimPolicy ?? '',
    ),
    column('Status', 'Phase of the volume: Pending, Available, Bound, Released or Failed.', ({ metadata, status }) =>
      metadata.deletionTimestamp ? 'Terminating' : (status.phase ?? ''),
    ),
    column('Claim', 'Namespace and name of the bound claim.', ({ spec: { claimRef } }) =>
      claimRef === undefined ? '' : `${claimRef.namespace ?? ''}/${claimRef.name ?? ''}`,
    ),
    column('StorageClass', "Name of the volume's StorageClass.", classOf),
    column(
      'VolumeAttributesClass',
      'Name of the VolumeAttributesClass that applies to the volume.',
      ({ spec }) => spec.volumeAttributesClassName ?? '<unset>',
    ),
    column('Reason', 'Machine-readable reason for a failure, in CamelCase.', ({ status }) => status.reason ?? ''),
    ageColumn,
    column('VolumeMode', 'Volume mode: Filesystem or Block.', ({ spec }) => spec.volumeMode ?? '<unset>', {
      priority: 1,
    }),
  ],
});

export const CLASS_ANNOTATION = 'volume.beta.kubernetes.io/storage-class';

/** The legacy annotation takes precedence over the field. */
function classOf({ metadata, spec }: PersistentVolume): string {
  return metadata.annotations?.[CLASS_ANNOTATION] ?? spec.storageClassName ?? '';
}

/** Records the time of a phase change, unless the client set it. */
function noteTransition({ status }: PersistentVolume, { status: old }: PersistentVolume, nowMs: number): void {
  const { lastPhaseTransitionTime: since } = status;
  if (status.phase === old.phase) {
    if (since === undefined && old.lastPhaseTransitionTime !== undefined)
      status.lastPhaseTransitionTime = old.lastPhaseTransitionTime;
  } else if (since === undefined || since === old.lastPhaseTransitionTime)
    status.lastPhaseTransitionTime = `${new Date(nowMs).toISOString().slice(0, 19)}Z`;
}

const GONE: readonly (readonly [keyof PersistentVolume['spec'], string])[] = [
  ['cephfs', 'spec.cephfs: deprecated in v1.28, non-functional in v1.31+'],
  ['photonPersistentDisk', 'spec.photonPersistentDisk: deprecated in v1.11, non-functional in v1.16+'],
  ['scaleIO', 'spec.scaleIO: deprecated in v1.16, non-functional in v1.22+'],
  ['storageos', 'spec.storageOS: deprecated in v1.22, non-functional in v1.25+'],
  ['glusterfs', 'spec.glusterfs: deprecated in v1.25, non-functional in v1.26+'],
  ['rbd', 'spec.rbd: deprecated in v1.28, non-functional in v1.31+'],
];

/** Source: Kubernetes api/persistentvolume/util.go. */
function volumeWarnings({ metadata: { annotations = {} }, spec }: PersistentVolume): readonly string[] {
  const terms = spec.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  return [
    ...(annotations[CLASS_ANNOTATION] === undefined
      ? []
      : [`metadata.annotations[${CLASS_ANNOTATION}]: deprecated since v1.8; use "storageClassName" attribute instead`]),
    ...(annotations['volume.beta.kubernetes.io/mount-options'] === undefined
      ? []
      : [
          'metadata.annotations[volume.beta.kubernetes.io/mount-options]: deprecated since v1.31; use "mountOptions" attribute instead',
        ]),
    ...(spec.persistentVolumeReclaimPolicy === 'Recycle'
      ? [
          'spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.',
        ]
      : []),
    ...terms.flatMap(({ matchExpressions = [] }, i) =>
      matchExpressions.flatMap(({ key }, j) => {
        const why = deprecatedNodeLabel(key);
        const place = `spec.nodeAffinity.required.nodeSelectorTerms[${i}].matchExpressions[${j}].key`;
        return why === undefined ? [] : [`${place}: ${key} is ${why}`];
      }),
    ),
    ...GONE.flatMap(([name, text]) => (spec[name] === undefined ? [] : [text])),
  ];
}
