import { type FieldError, fieldForbidden, fieldInvalid, fieldRequired, fieldTooLong } from '../../errors.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { dns1123Subdomain } from '../../scheme/names.ts';
import { bool, type Infer, int32, kind, map, message, shape, text, time } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { persistentVolumeSpec } from '../core/persistent-volume.ts';
import { validateInlineVolume } from '../core/persistent-volume-rules.ts';
import { validateDriverName } from '../core/volume-source-rules.ts';
import { defineKind, ONLY_STATUS, statusOf } from '../define-kind.ts';
import { goForm } from '../meta/go-form.ts';
import { same } from '../meta/rules.ts';

export const volumeAttachmentSource = shape(
  'io.k8s.api.storage.v1.VolumeAttachmentSource',
  'The volume that is attached: one of the two fields.',
  {
    persistentVolumeName: text(1, 'Name of a PersistentVolume.', { optional: true }),
    inlineVolumeSpec: message(
      2,
      persistentVolumeSpec,
      'A volume that is described in a Pod, as a PersistentVolume would describe it.',
      { optional: true },
    ),
  },
);
export type VolumeAttachmentSource = Infer<typeof volumeAttachmentSource>;

export const volumeAttachmentSpec = shape(
  'io.k8s.api.storage.v1.VolumeAttachmentSpec',
  'Which volume is wanted on which node.',
  {
    attacher: text(1, 'The driver that does it.', { required: true }),
    source: message(2, volumeAttachmentSource, 'The volume.', { required: true }),
    nodeName: text(3, 'The node.', { required: true }),
  },
);
export type VolumeAttachmentSpec = Infer<typeof volumeAttachmentSpec>;

export const volumeError = shape('io.k8s.api.storage.v1.VolumeError', 'What went wrong with a volume.', {
  time: time(1, 'When it happened.'),
  message: text(2, 'What happened. It must not hold secrets.'),
  errorCode: int32(3, 'The gRPC status of the driver.', { optional: true }),
});
export type VolumeError = Infer<typeof volumeError>;

export const volumeAttachmentStatus = shape('io.k8s.api.storage.v1.VolumeAttachmentStatus', 'How far the driver is.', {
  attached: bool(1, 'The volume is attached.', { required: true }),
  attachmentMetadata: map(2, 'string', 'What the driver says about the attached volume; the mount gets it.'),
  attachError: message(3, volumeError, 'Why attaching failed the last time.', { optional: true }),
  detachError: message(4, volumeError, 'Why detaching failed the last time.', { optional: true }),
});
export type VolumeAttachmentStatus = Infer<typeof volumeAttachmentStatus>;

export const volumeAttachment = kind(
  'io.k8s.api.storage.v1.VolumeAttachment',
  { group: 'storage.k8s.io', version: 'v1', kind: 'VolumeAttachment' },
  'The wish to have a volume attached to a node. When it is deleted, the volume is detached.',
  {
    metadata: message(1, objectMeta, 'Name, labels, annotations.'),
    spec: message(2, volumeAttachmentSpec, 'What is wanted. It cannot be changed.', { required: true }),
    status: message(3, volumeAttachmentStatus, 'What the driver has done.'),
  },
);
export type VolumeAttachment = Infer<typeof volumeAttachment>;

/** VolumeAttachment. Source: Kubernetes storage/v1, registry/storage/volumeattachment. */
export const volumeAttachments = defineKind(volumeAttachment, {
  plural: 'volumeattachments',
  scope: 'Cluster',
  strategy: { returnsDeleted: true, allowUnconditionalUpdate: false },
  subresources: [
    statusOf(volumeAttachment, {
      ...ONLY_STATUS,
      validate: validateChangedAttachment,
    }),
  ],
  validate: validateAttachment,
  validateUpdate: validateChangedAttachment,
  columns: [
    nameColumn,
    column('Attacher', 'The driver that does it.', ({ spec }) => spec.attacher, { format: 'name' }),
    column('PV', 'The PersistentVolume.', ({ spec }) => spec.source.persistentVolumeName ?? ''),
    column('Node', 'The node.', ({ spec }) => spec.nodeName),
    column('Attached', 'Whether the volume is attached.', ({ status }) => status.attached, { type: 'boolean' }),
    ageColumn,
  ],
});

function validateChangedAttachment(next: VolumeAttachment, old: VolumeAttachment): readonly FieldError[] {
  const errors = validateAttachment(next);
  if (same(next.spec, old.spec)) return errors;
  return [...errors, fieldInvalid('spec', goForm(next.spec, volumeAttachmentSpec), 'field is immutable')];
}

function validateAttachment({ spec, status }: VolumeAttachment): readonly FieldError[] {
  const { attacher, source, nodeName } = spec;
  const name = source.persistentVolumeName;
  return [
    ...validateDriverName(attacher, 'spec.attacher'),
    ...validateSource(source),
    ...dns1123Subdomain(nodeName).map((why) => fieldInvalid('spec.nodeName', nodeName, why)),
    ...validateMetadata(status.attachmentMetadata ?? {}),
    ...validateError(status.attachError, 'status.attachError'),
    ...validateError(status.detachError, 'status.detachError'),
    ...(name === undefined
      ? []
      : dns1123Subdomain(name).map((why) => fieldInvalid('spec.source.persistentVolumeName', name, why))),
  ];
}

function validateSource({ persistentVolumeName, inlineVolumeSpec }: VolumeAttachmentSource): readonly FieldError[] {
  const one = 'must specify exactly one of inlineVolumeSpec and persistentVolumeName';
  if (inlineVolumeSpec === undefined && persistentVolumeName === undefined) return [fieldRequired('spec.source', one)];
  if (inlineVolumeSpec !== undefined && persistentVolumeName !== undefined) return [fieldForbidden('spec.source', one)];
  if (inlineVolumeSpec !== undefined) return validateInlineVolume(inlineVolumeSpec, 'spec.source.inlineVolumeSpec');
  return persistentVolumeName === ''
    ? [fieldRequired('spec.source.persistentVolumeName', 'must specify non empty persistentVolumeName')]
    : [];
}

const MOST_METADATA_BYTES = 256 * 1024;
const MOST_MESSAGE_BYTES = 1024;

function validateMetadata(metadata: Readonly<Record<string, string>>): readonly FieldError[] {
  const bytes = Object.entries(metadata).reduce((sum, entry) => sum + Buffer.byteLength(entry.join('')), 0);
  return bytes > MOST_METADATA_BYTES ? [fieldTooLong('status.attachmentMetadata', MOST_METADATA_BYTES)] : [];
}

function validateError(error: VolumeError | undefined, field: string): readonly FieldError[] {
  if (error === undefined) return [];
  const { message = '', errorCode = 0 } = error;
  return [
    // The real server names the bound of the metadata here.
    ...(Buffer.byteLength(message) > MOST_MESSAGE_BYTES ? [fieldTooLong(`${field}.message`, MOST_METADATA_BYTES)] : []),
    ...(errorCode < 0
      ? [fieldInvalid(`${field}.errorCode`, errorCode, 'must be between 0 and 2147483647, inclusive')]
      : []),
  ];
}
