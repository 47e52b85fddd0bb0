import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { emptyAt } from '../../scheme/empty-lists.ts';
import type { Json } from '../../scheme/json.ts';
import { dns1123Subdomain } from '../../scheme/names.ts';
import { type Infer, shape } from '../../scheme/shapes.ts';
import { goForm, inKeyOrder } from '../meta/go-form.ts';
import { immutable, same } from '../meta/rules.ts';
import { unifiedDiff } from '../meta/unified-diff.ts';
import { validateAccessModes } from './access-modes.ts';
import {
  type PersistentVolume,
  type PersistentVolumeSpec,
  persistentVolumeSourceFields,
  volumeNodeAffinity,
} from './persistent-volume.ts';
import { validateSources } from './persistent-volume-source-rules.ts';
import { positiveAmount, validateCapacity } from './resource-names.ts';
import { validateNodeSelector } from './selector-rules.ts';

/** Validation of PersistentVolumes. Source: Kubernetes apis/core/validation. */

type Errors = readonly FieldError[];

const POLICIES = ['Delete', 'Recycle', 'Retain'];
const MODES = ['Block', 'Filesystem'];

export function validateVolume({ metadata, spec }: PersistentVolume, old?: PersistentVolume): Errors {
  const lenient = old !== undefined && hasOddLabelValues(old.spec);
  return [...validateSpec(spec, 'spec', metadata.name ?? '', lenient), ...validateMountOptions(metadata, spec)];
}

function validateSpec(spec: PersistentVolumeSpec, field: string, name: string, lenient: boolean): Errors {
  const { accessModes = [], persistentVolumeReclaimPolicy: policy, nodeAffinity, volumeMode } = spec;
  return [
    ...(accessModes.length === 0 ? [fieldRequired(`${field}.accessModes`, '')] : []),
    ...validateAccessModes(accessModes, `${field}.accessModes`),
    ...validateSize(spec, `${field}.capacity`),
    ...(policy && !POLICIES.includes(policy)
      ? [fieldNotSupported(`${field}.persistentVolumeReclaimPolicy`, policy, POLICIES)]
      : []),
    ...validateAffinity(nodeAffinity, `${field}.nodeAffinity`, lenient),
    ...validateSources(spec, field, name),
    ...validateRecycling(spec, field),
    ...(spec.storageClassName ? className(spec.storageClassName, `${field}.storageClassName`) : []),
    ...(volumeMode !== undefined && !MODES.includes(volumeMode)
      ? [fieldNotSupported(`${field}.volumeMode`, volumeMode, MODES)]
      : []),
    ...validateAttributesClass(spec, field),
  ];
}

/**
 * Validates the inline volume of a VolumeAttachment: a CSI volume without the fields that only a PersistentVolume has.
 */
export function validateInlineVolume(spec: PersistentVolumeSpec, field: string): Errors {
  const { accessModes = [], persistentVolumeReclaimPolicy: policy, volumeMode } = spec;
  const why = 'may not be specified in the context of inline volumes';
  const forbidden = (name: string, isThere: boolean, text = why): Errors =>
    isThere ? [fieldForbidden(`${field}.${name}`, text)] : [];
  return [
    ...forbidden('claimRef', spec.claimRef !== undefined),
    ...forbidden('capacity', Object.keys(spec.capacity ?? {}).length > 0),
    ...(spec.csi === undefined
      ? [fieldRequired(`${field}.csi`, 'has to be specified in the context of inline volumes')]
      : []),
    ...(accessModes.length === 0 ? [fieldRequired(`${field}.accessModes`, '')] : []),
    ...validateAccessModes(accessModes, `${field}.accessModes`),
    ...forbidden(
      'persistentVolumeReclaimPolicy',
      Boolean(policy) && policy !== 'Retain',
      'may only be Retain in the context of inline volumes',
    ),
    ...forbidden('nodeAffinity', spec.nodeAffinity !== undefined),
    ...validateSources(spec, field, ''),
    ...validateRecycling(spec, field),
    ...forbidden('storageClassName', Boolean(spec.storageClassName)),
    ...forbidden(
      'volumeMode',
      volumeMode !== undefined && volumeMode !== 'Filesystem',
      'may not specify volumeMode other than Filesystem in the context of inline volumes',
    ),
  ];
}

function validateSize(spec: PersistentVolumeSpec, field: string): Errors {
  const { capacity } = spec;
  const amounts = Object.entries(capacity ?? {});
  const errors = amounts.length === 0 ? [fieldRequired(field, '')] : [];
  if (capacity?.['storage'] === undefined || amounts.length > 1)
    errors.push(fieldNotSupported(field, emptyAt(spec, 'capacity') ?? inKeyOrder(capacity), ['storage']));
  for (const [name, amount] of amounts) {
    const place = `${field}[${name}]`;
    errors.push(...validateCapacity(amount, place), ...positiveAmount(amount, place));
  }
  return errors;
}

function validateAffinity(affinity: PersistentVolumeSpec['nodeAffinity'], field: string, lenient: boolean): Errors {
  if (affinity === undefined) return [];
  if (affinity.required === undefined)
    return [fieldRequired(`${field}.required`, 'must specify required node constraints')];
  return validateNodeSelector(affinity.required, `${field}.required`, { lenient });
}

/** Values that were not validated when the volume was created are not validated on update. */
const hasOddLabelValues = ({ nodeAffinity }: PersistentVolumeSpec): boolean =>
  nodeAffinity?.required !== undefined &&
  validateNodeSelector(nodeAffinity.required, '').length >
    validateNodeSelector(nodeAffinity.required, '', { lenient: true }).length;

function validateRecycling(
  { hostPath, persistentVolumeReclaimPolicy: policy }: PersistentVolumeSpec,
  field: string,
): Errors {
  const isRoot = hostPath !== undefined && /^(?=\.?\/)(?:\/|\.(?=\/|$))*$/.test(hostPath.path);
  const why = "may not be 'recycle' for a hostPath mount of '/'";
  return isRoot && policy === 'Recycle' ? [fieldForbidden(`${field}.persistentVolumeReclaimPolicy`, why)] : [];
}

const className = (name: string, field: string): Errors =>
  dns1123Subdomain(name).map((why) => fieldInvalid(field, name, why));

function validateAttributesClass(
  { volumeAttributesClassName: name, csi }: PersistentVolumeSpec,
  field: string,
): Errors {
  if (name === undefined) return [];
  const place = `${field}.volumeAttributesClassName`;
  return [
    ...(name === '' ? [fieldRequired(place, 'an empty string is disallowed')] : className(name, place)),
    ...(csi === undefined
      ? [fieldRequired(`${field}.csi`, 'has to be specified when using volumeAttributesClassName')]
      : []),
  ];
}

const WITH_MOUNT_OPTIONS = [
  'gcePersistentDisk',
  'awsElasticBlockStore',
  'glusterfs',
  'nfs',
  'rbd',
  'quobyte',
  'iscsi',
  'cinder',
  'cephfs',
  'azureFile',
  'vsphereVolume',
  'azureDisk',
  'photonPersistentDisk',
] as const;
const MOUNT_OPTIONS = 'volume.beta.kubernetes.io/mount-options';

function validateMountOptions({ annotations }: PersistentVolume['metadata'], spec: PersistentVolumeSpec): Errors {
  const isAsked = annotations !== undefined && annotations[MOUNT_OPTIONS] !== undefined;
  if (!isAsked || WITH_MOUNT_OPTIONS.some((name) => spec[name] !== undefined)) return [];
  const why = 'may not specify mount options for this volume type';
  return [fieldForbidden(`metadata.annotations.${MOUNT_OPTIONS}`, why)];
}

/** The source of a volume is immutable, except that a CSI volume may be given its first expansion secret. */
export function validateChangedVolume(next: PersistentVolume, old: PersistentVolume): Errors {
  const errors = validateVolume(next, old);
  const mount = validateMountOptions(next.metadata, next.spec).length;
  const now = sourcesOf(next.spec);
  const before = sourcesOf(old.spec);
  if (before.csi !== undefined && now.csi !== undefined && before.csi.controllerExpandSecretRef === undefined) {
    const { controllerExpandSecretRef: _, ...csi } = now.csi;
    now.csi = csi;
  }
  const changes: FieldError[] = [];
  if (!same(now, before)) {
    const difference = unifiedDiff(goForm(before, SOURCES), goForm(now, SOURCES));
    changes.push(
      fieldForbidden(
        'spec.persistentvolumesource',
        `spec.persistentvolumesource is immutable after creation\n${difference}`,
      ),
    );
  }
  changes.push(...immutable(next.spec.volumeMode, old.spec.volumeMode, 'volumeMode'));
  changes.push(...validateChangedAffinity(next.spec.nodeAffinity, old.spec.nodeAffinity));
  if (old.spec.volumeAttributesClassName !== undefined && next.spec.volumeAttributesClassName === undefined)
    changes.push(fieldForbidden('spec.volumeAttributesClassName', 'update from non-nil value to nil is forbidden'));
  // kube-apiserver validates the changed volume twice, the second time without its mount options.
  return [...errors, ...errors.slice(0, errors.length - mount), ...changes];
}

const SOURCES = shape('PersistentVolumeSource', '', persistentVolumeSourceFields);

const sourcesOf = (spec: PersistentVolumeSpec): Infer<typeof SOURCES> =>
  Object.fromEntries(Object.entries(spec).filter(([name]) => name in persistentVolumeSourceFields));

const GA_LABELS: Readonly<Record<string, string>> = {
  'failure-domain.beta.kubernetes.io/zone': 'topology.kubernetes.io/zone',
  'failure-domain.beta.kubernetes.io/region': 'topology.kubernetes.io/region',
  'beta.kubernetes.io/instance-type': 'node.kubernetes.io/instance-type',
  'beta.kubernetes.io/os': 'kubernetes.io/os',
  'beta.kubernetes.io/arch': 'kubernetes.io/arch',
};

/** Node affinity is immutable, except that deprecated labels may be replaced by their new names. */
function validateChangedAffinity(
  next: PersistentVolumeSpec['nodeAffinity'],
  old: PersistentVolumeSpec['nodeAffinity'],
): Errors {
  if (old === undefined || same(next, old) || same(next, renamed(old as Json, next as Json))) return [];
  const found = next === undefined ? null : goForm(next, volumeNodeAffinity);
  return [fieldInvalid('nodeAffinity', found, 'field is immutable, except for updating from beta label to GA')];
}

/** `old` with the new names of labels where `next` has them. */
function renamed(old: Json | undefined, next: Json | undefined): Json {
  if (Array.isArray(old)) return old.map((one, i) => renamed(one, Array.isArray(next) ? next[i] : undefined));
  if (typeof old !== 'object' || old === null) return old ?? null;
  const other = typeof next === 'object' && next !== null && !Array.isArray(next) ? next : {};
  return Object.fromEntries(
    Object.entries(old).map(([name, value]) => {
      const isRenamed = name === 'key' && typeof value === 'string' && GA_LABELS[value] === other[name];
      return [name, isRenamed ? (other[name] ?? null) : renamed(value, other[name])];
    }),
  );
}
