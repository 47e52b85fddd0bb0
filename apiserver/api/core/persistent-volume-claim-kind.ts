import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { copyJson } from '../../scheme/defaults.ts';
import type { Json } from '../../scheme/json.ts';
import { qualifiedName } from '../../scheme/names.ts';
import { compareQuantities } from '../../scheme/quantity.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, statusOf } from '../define-kind.ts';
import { goForm } from '../meta/go-form.ts';
import { immutable, same } from '../meta/rules.ts';
import { unifiedDiff } from '../meta/unified-diff.ts';
import { accessModesText } from './access-modes.ts';
import { type PersistentVolumeClaim, persistentVolumeClaim } from './persistent-volume-claim.ts';
import { isNativeResource, quantityOf, validateCapacity, validateResourceAmount } from './resource-names.ts';
import {
  alignDataSources,
  claimWarnings,
  leniencyOf,
  prepareDataSources,
  setClaimDefaults,
  validateClaimSpec,
} from './volume-claim-rules.ts';
import { type PersistentVolumeClaimSpec, persistentVolumeClaimSpec } from './volume-claims.ts';

const CLASS_ANNOTATION = 'volume.beta.kubernetes.io/storage-class';

/** PersistentVolumeClaim. Source: Kubernetes core/v1, registry/core/persistentvolumeclaim. */
export const persistentVolumeClaims = defineKind(persistentVolumeClaim, {
  plural: 'persistentvolumeclaims',
  shortNames: ['pvc'],
  scope: 'Namespaced',
  variants: [[{ until: '1.34' }, { validatesTwice: true }]],
  metadataChecks: { onUpdate: ['create', 'update'] },
  undelete: { wave: 'data' },
  strategy: { returnsDeleted: true },
  subresources: [statusOf(persistentVolumeClaim, { validate: ({ status, spec }) => validateStatus(status, spec) })],
  defaults: ({ spec, status }) => {
    setClaimDefaults(spec);
    status.phase ??= 'Pending';
  },
  completeStored: ({ spec }) => alignDataSources(spec),
  prepareForCreate: ({ spec, status }) => {
    prepareDataSources(spec);
    status.phase = 'Pending';
  },
  prepareForUpdate: ({ spec }, old) => prepareDataSources(spec, old.spec),
  validate: ({ spec }) => validateClaimSpec(spec, 'spec'),
  validateUpdate: validateChangedClaim,
  warnings: ({ metadata, spec }) => [
    ...(metadata.annotations?.[CLASS_ANNOTATION] === undefined
      ? []
      : [`metadata.annotations[${CLASS_ANNOTATION}]: deprecated since v1.8; use "storageClassName" attribute instead`]),
    ...claimWarnings(spec, 'spec'),
  ],
  columns: [
    nameColumn,
    column(
      'Status',
      'Phase of the claim: Pending, Bound, or Lost if its volume no longer exists.',
      ({ metadata, status }) => (metadata.deletionTimestamp ? 'Terminating' : (status.phase ?? '')),
    ),
    column('Volume', 'Name of the bound PersistentVolume.', ({ spec }) => spec.volumeName ?? ''),
    column('Capacity', 'Actual capacity of the bound volume.', ({ spec, status }) =>
      spec.volumeName ? (status.capacity?.['storage'] ?? '0') : '',
    ),
    column('Access Modes', 'Access modes of the bound volume.', ({ spec, status }) =>
      spec.volumeName ? accessModesText(status.accessModes) : '',
    ),
    column(
      'StorageClass',
      'Name of the requested StorageClass.',
      ({ metadata, spec }) => metadata.annotations?.[CLASS_ANNOTATION] ?? spec.storageClassName ?? '',
    ),
    column(
      'VolumeAttributesClass',
      'Name of the requested VolumeAttributesClass.',
      ({ spec }) => spec.volumeAttributesClassName ?? '<unset>',
    ),
    ageColumn,
    column('VolumeMode', 'Volume mode: Filesystem or Block.', ({ spec }) => spec.volumeMode ?? '<unset>', {
      priority: 1,
    }),
  ],
});

/** A bound claim may request more storage and another VolumeAttributesClass; the rest of its spec is immutable. */
function validateChangedClaim(next: PersistentVolumeClaim, old: PersistentVolumeClaim): readonly FieldError[] {
  const errors = [...validateClaimSpec(next.spec, 'spec', leniencyOf(old.spec))];
  const [now, before] = [next.spec, old.spec].map((spec) => copyJson(spec as Json)) as [
    PersistentVolumeClaimSpec,
    PersistentVolumeClaimSpec,
  ];
  if (!old.spec.volumeName && now.volumeName !== undefined) before.volumeName = now.volumeName;
  errors.push(...validateChangedClass(next, old));
  if (mayNameClass(next, old)) assign(now, 'storageClassName', before.storageClassName);
  if (next.status.phase === 'Bound') {
    const { storage, ...others } = now.resources.requests ?? {};
    const size = before.resources.requests?.['storage'];
    if (storage !== undefined) now.resources.requests = { ...others, ...(size === undefined ? {} : { storage: size }) };
    assign(now, 'volumeAttributesClassName', before.volumeAttributesClassName);
  }
  if (!same(now, before)) {
    const difference = unifiedDiff(goForm(before, persistentVolumeClaimSpec), goForm(now, persistentVolumeClaimSpec));
    const why =
      'spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims';
    errors.push(fieldForbidden('spec', `${why}\n${difference}`));
  }
  return [
    ...errors,
    ...validateSmallerSize(next, old),
    ...immutable(next.spec.volumeMode, old.spec.volumeMode, 'volumeMode'),
    ...validateChangedAttributes(next, old),
  ];
}

function assign<K extends keyof PersistentVolumeClaimSpec>(
  spec: PersistentVolumeClaimSpec,
  name: K,
  value: PersistentVolumeClaimSpec[K] | undefined,
): void {
  if (value === undefined) delete spec[name];
  else spec[name] = value;
}

const annotationOf = ({ metadata }: PersistentVolumeClaim): string | undefined =>
  metadata.annotations?.[CLASS_ANNOTATION];

/** A claim without a class may be given one, if it matches the class in its annotation. */
function mayNameClass(next: PersistentVolumeClaim, old: PersistentVolumeClaim): boolean {
  const name = next.spec.storageClassName;
  const annotation = annotationOf(old);
  return name !== undefined && old.spec.storageClassName === undefined && (annotation ?? name) === name;
}

/** The annotation is immutable, unless the field replaces it. */
function validateChangedClass(next: PersistentVolumeClaim, old: PersistentVolumeClaim): readonly FieldError[] {
  const now = annotationOf(next);
  const before = annotationOf(old);
  const isMoved = before !== undefined && mayNameClass(next, old) && (now ?? before) === before;
  return isMoved || now === before
    ? []
    : [fieldInvalid(`metadata.annotations.${CLASS_ANNOTATION}`, now ?? '', 'field is immutable')];
}

function validateSmallerSize(next: PersistentVolumeClaim, old: PersistentVolumeClaim): readonly FieldError[] {
  const size = quantityOf(next.spec.resources.requests?.['storage']);
  const isSmaller = compareQuantities(size, quantityOf(old.spec.resources.requests?.['storage'])) < 0;
  if (!isSmaller || compareQuantities(size, quantityOf(old.status.capacity?.['storage'])) > 0) return [];
  return [fieldForbidden('spec.resources.requests.storage', 'field can not be less than status.capacity')];
}

function validateChangedAttributes(next: PersistentVolumeClaim, old: PersistentVolumeClaim): readonly FieldError[] {
  const name = next.spec.volumeAttributesClassName;
  const hasClass = old.status.currentVolumeAttributesClassName !== undefined;
  if (!hasClass || name === old.spec.volumeAttributesClassName || name) return [];
  const why = `update to ${name === undefined ? 'nil' : 'empty string'} is forbidden when status.currentVolumeAttributesClassName is not nil`;
  return [fieldForbidden('spec.volumeAttributesClassName', why)];
}

const RESIZE_STATES = [
  'ControllerResizeInProgress',
  'ControllerResizeInfeasible',
  'NodeResizeInProgress',
  'NodeResizeInfeasible',
  'NodeResizePending',
];

function validateStatus(
  { capacity, allocatedResources, allocatedResourceStatuses }: PersistentVolumeClaim['status'],
  { accessModes = [] }: PersistentVolumeClaimSpec,
): readonly FieldError[] {
  const errors = accessModes.length === 0 ? [fieldRequired('Spec.accessModes', '')] : [];
  for (const [name, amount] of Object.entries(capacity ?? {}))
    errors.push(...validateCapacity(amount, `status.capacity[${name}]`));
  const states = 'status.allocatedResourceStatuses';
  for (const [name, state] of Object.entries(allocatedResourceStatuses ?? {})) {
    errors.push(...validateSized(name, states));
    if (!RESIZE_STATES.includes(state)) errors.push(fieldNotSupported(states, name, RESIZE_STATES));
  }
  for (const [name, amount] of Object.entries(allocatedResources ?? {})) {
    const wrong = validateSized(name, 'status.allocatedResources');
    const place = `status.allocatedResources[${name}]`;
    const negative = validateCapacity(amount, place);
    if (wrong.length > 0) errors.push(...wrong);
    else errors.push(...(negative.length > 0 ? negative : validateResourceAmount('storage', amount, place)));
  }
  return errors;
}

/** Only storage and third-party resources have a size. */
function validateSized(name: string, field: string): readonly FieldError[] {
  const errors = qualifiedName(name).map((why) => fieldInvalid(field, name, why));
  if (errors.length > 0 || name === 'storage' || !isNativeResource(name)) return errors;
  return [fieldNotSupported(field, name, ['storage'])];
}
