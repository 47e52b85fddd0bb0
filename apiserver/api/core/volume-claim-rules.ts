import { type FieldError, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { dns1123Label, dns1123Subdomain } from '../../scheme/names.ts';
import { validateLabelSelector } from '../meta/label-selector.ts';
import { same } from '../meta/rules.ts';
import { validateAccessModes } from './access-modes.ts';
import { positiveAmount, quantityOf } from './resource-names.ts';
import type { PersistentVolumeClaimSpec, TypedLocalObjectReference, TypedObjectReference } from './volume-claims.ts';

/**
 * Validation of the spec of a claim, also used for the claim templates of Pods and StatefulSets. Source: Kubernetes
 * apis/core/validation and api/persistentvolumeclaim/util.go.
 */

type Errors = readonly FieldError[];

/** Fields that were stored before a rule existed, and are not checked. */
interface Leniency {
  readonly selector?: boolean;
  readonly apiGroup?: boolean;
}

/** Defaults the volume mode to Filesystem. */
export function setClaimDefaults(spec: PersistentVolumeClaimSpec): void {
  spec.volumeMode ??= 'Filesystem';
}

export function validateClaimSpec(spec: PersistentVolumeClaimSpec, field: string, lenient: Leniency = {}): Errors {
  const { accessModes = [], selector, storageClassName, volumeMode, volumeAttributesClassName } = spec;
  const modes = ['Block', 'Filesystem'];
  const className = (name: string | undefined, place: string): Errors =>
    name ? dns1123Subdomain(name).map((why) => fieldInvalid(`${field}.${place}`, name, why)) : [];
  return [
    ...(accessModes.length === 0 ? [fieldRequired(`${field}.accessModes`, 'at least 1 access mode is required')] : []),
    ...validateLabelSelector(selector, `${field}.selector`, { lenient: lenient.selector ?? false }),
    ...validateAccessModes(accessModes, `${field}.accessModes`),
    ...validateSize(spec.resources.requests?.['storage'], `${field}.resources[storage]`),
    ...className(storageClassName, 'storageClassName'),
    ...(volumeMode !== undefined && !modes.includes(volumeMode)
      ? [fieldNotSupported(`${field}.volumeMode`, volumeMode, modes)]
      : []),
    ...validateSources(spec, field, lenient.apiGroup ?? false),
    ...className(volumeAttributesClassName, 'volumeAttributesClassName'),
  ];
}

const validateSize = (size: string | undefined, field: string): Errors =>
  size === undefined ? [fieldRequired(field, '')] : positiveAmount(size, field);

function validateSources(
  { dataSource, dataSourceRef }: PersistentVolumeClaimSpec,
  field: string,
  lenient: boolean,
): Errors {
  const errors: FieldError[] = [];
  if (dataSource !== undefined) errors.push(...validateSource(dataSource, `${field}.dataSource`, lenient));
  if (dataSourceRef !== undefined) errors.push(...validateSource(dataSourceRef, `${field}.dataSourceRef`, lenient));
  if (dataSource === undefined || dataSourceRef === undefined) return errors;
  // kube-apiserver shows a path as the value, which is a struct without exported fields.
  if (dataSourceRef.namespace)
    errors.push(fieldInvalid(field, {}, 'may not be specified when dataSourceRef.namespace is specified'));
  else if (!same(dataSource, sourceOf(dataSourceRef))) errors.push(fieldInvalid(field, {}, 'must match dataSourceRef'));
  return errors;
}

function validateSource(
  source: TypedLocalObjectReference & Partial<Pick<TypedObjectReference, 'namespace'>>,
  field: string,
  lenient: boolean,
): Errors {
  const { name, kind, namespace } = source;
  const apiGroup = source.apiGroup ?? '';
  const errors: FieldError[] = [];
  if (name === '') errors.push(fieldRequired(`${field}.name`, ''));
  if (kind === '') errors.push(fieldRequired(`${field}.kind`, ''));
  if (apiGroup === '' && kind !== 'PersistentVolumeClaim')
    errors.push(fieldInvalid(field, kind, "must be 'PersistentVolumeClaim' when referencing the default apiGroup"));
  if (apiGroup !== '' && !lenient)
    errors.push(...dns1123Subdomain(apiGroup).map((why) => fieldInvalid(`${field}.apiGroup`, apiGroup, why)));
  if (namespace)
    errors.push(...dns1123Label(namespace).map((why) => fieldInvalid(`${field}.namespace`, namespace, why)));
  return errors;
}

/** The fields of an old claim that were stored before their rules existed. */
export const leniencyOf = ({ selector, dataSource, dataSourceRef }: PersistentVolumeClaimSpec): Leniency => ({
  selector: validateLabelSelector(selector, '').length > 0,
  apiGroup: (dataSource?.apiGroup ?? dataSourceRef?.apiGroup) !== undefined,
});

/**
 * Keeps `dataSource` and `dataSourceRef` in sync: setting one sets the other. Drops a lone `dataSource` of a kind that
 * it never supported.
 */
export function prepareDataSources(spec: PersistentVolumeClaimSpec, old?: PersistentVolumeClaimSpec): void {
  const had = old?.dataSource !== undefined || old?.dataSourceRef !== undefined;
  // Sources in other namespaces need a feature gate that is off by default.
  if (spec.dataSourceRef?.namespace && old?.dataSourceRef === undefined) delete spec.dataSourceRef;
  if (!had && spec.dataSourceRef === undefined && !isClaimOrSnapshot(spec.dataSource)) delete spec.dataSource;
  alignDataSources(spec);
}

/** Copies whichever of `dataSource` and `dataSourceRef` is set to the other. */
export function alignDataSources(spec: PersistentVolumeClaimSpec): void {
  const { dataSource, dataSourceRef } = spec;
  if (dataSource !== undefined && dataSourceRef === undefined) spec.dataSourceRef = { ...dataSource };
  else if (dataSourceRef !== undefined && dataSource === undefined && !dataSourceRef.namespace) {
    const { namespace: _, ...local } = dataSourceRef;
    spec.dataSource = local;
  }
}

function isClaimOrSnapshot(source: TypedLocalObjectReference | undefined): boolean {
  const group = source?.apiGroup ?? '';
  return (
    (source?.kind === 'PersistentVolumeClaim' && group === '') ||
    (source?.kind === 'VolumeSnapshot' && group === 'snapshot.storage.k8s.io')
  );
}

/** Sizes are whole bytes. */
export const claimWarnings = ({ resources }: PersistentVolumeClaimSpec, field: string): readonly string[] =>
  (['requests', 'limits'] as const).flatMap((part) => {
    const size = resources[part]?.['storage'];
    return quantityOf(size).nanos % 1_000_000_000n === 0n
      ? []
      : [`${field}.resources.${part}[storage]: fractional byte value "${size}" is invalid, must be an integer`];
  });

/** An empty namespace is the same as none. */
const sourceOf = <T extends { namespace?: unknown }>({ namespace: _, ...source }: T): object => source;
