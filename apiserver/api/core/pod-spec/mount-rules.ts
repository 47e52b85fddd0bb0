import {
  type FieldError,
  fieldForbidden,
  fieldInvalid,
  fieldNotFound,
  fieldNotSupported,
  fieldRequired,
} from '../../../errors.ts';
import { noBacksteps, requiredText } from '../volume-source-rules.ts';
import type { Container, VolumeMount } from './containers.ts';
import { descendingPath, type Errors } from './text-rules.ts';
import type { Volume } from './volumes.ts';

/** The valid volumes of a Pod by their names: others cannot be mounted. */
export type Volumes = ReadonlyMap<string, Volume>;

/**
 * Validates a container's volume mounts and raw block devices. Source: Kubernetes apis/core/validation
 * ValidateVolumeMounts.
 */
export function validateMounts(container: Container, volumes: Volumes, field: string): Errors {
  const { volumeMounts = [], volumeDevices = [] } = container;
  const place = `${field}.volumeMounts`;
  const devices = new Map(volumeDevices.map(({ name, devicePath }) => [name, devicePath]));
  const devicePaths = new Set(devices.values());
  const paths = new Set<string>();
  return volumeMounts.flatMap((mount, i) => {
    const { name, mountPath, subPath = '', subPathExpr = '' } = mount;
    const errors: FieldError[] = [...requiredText(name, `${place}[${i}].name`)];
    const invalid = (part: string, value: string, why: string): void => {
      errors.push(fieldInvalid(`${place}[${i}].${part}`, value, why));
    };
    if (!volumes.has(name)) errors.push(fieldNotFound(`${place}[${i}].name`, name));
    errors.push(...requiredText(mountPath, `${place}[${i}].mountPath`));
    if (paths.has(mountPath)) invalid('mountPath', mountPath, 'must be unique');
    paths.add(mountPath);
    if (devices.has(name)) invalid('name', name, 'must not already exist in volumeDevices');
    if (devicePaths.has(mountPath))
      invalid('mountPath', mountPath, 'must not already exist as a path in volumeDevices');
    // kube-apiserver omits the index from the remaining field paths.
    if (subPath !== '') errors.push(...descendingPath(subPath, `${place}.subPath`));
    if (subPathExpr !== '') {
      if (subPath !== '') invalid('subPathExpr', subPathExpr, 'subPathExpr and subPath are mutually exclusive');
      errors.push(...descendingPath(subPathExpr, `${place}.subPathExpr`));
    }
    return [
      ...errors,
      ...validatePropagation(mount, container, `${place}.mountPropagation`),
      ...validateRecursiveReadOnly(mount, `${place}.recursiveReadOnly`),
    ];
  });
}

const PROPAGATIONS = ['Bidirectional', 'HostToContainer', 'None'];

function validatePropagation({ mountPropagation }: VolumeMount, { securityContext }: Container, field: string): Errors {
  if (mountPropagation === undefined) return [];
  if (!PROPAGATIONS.includes(mountPropagation)) return [fieldNotSupported(field, mountPropagation, PROPAGATIONS)];
  const why = 'Bidirectional mount propagation is available only to privileged containers';
  return mountPropagation === 'Bidirectional' && securityContext?.privileged !== true
    ? [fieldForbidden(field, why)]
    : [];
}

const RECURSIVE = ['Disabled', 'Enabled', 'IfPossible'];

function validateRecursiveReadOnly(
  { recursiveReadOnly, readOnly, mountPropagation }: VolumeMount,
  field: string,
): Errors {
  if (recursiveReadOnly === undefined || recursiveReadOnly === 'Disabled') return [];
  if (!RECURSIVE.includes(recursiveReadOnly)) return [fieldNotSupported(field, recursiveReadOnly, RECURSIVE)];
  const errors: FieldError[] = [];
  if (!readOnly) errors.push(fieldForbidden(field, 'may only be specified when readOnly is true'));
  if (mountPropagation !== undefined && mountPropagation !== 'None')
    errors.push(fieldForbidden(field, 'may only be specified when mountPropagation is None or not specified'));
  return errors;
}

export function validateDevices(
  { volumeDevices = [], volumeMounts = [] }: Container,
  volumes: Volumes,
  field: string,
): Errors {
  const mounts = new Map(volumeMounts.map(({ name, mountPath }) => [name, mountPath]));
  const mountPaths = new Set(mounts.values());
  const names = new Set<string>();
  const paths = new Set<string>();
  return volumeDevices.flatMap(({ name, devicePath }, i) => {
    const place = `${field}.volumeDevices[${i}]`;
    const errors: FieldError[] = [...requiredText(name, `${place}.name`)];
    const invalid = (part: string, value: string, why: string): void => {
      errors.push(fieldInvalid(`${place}.${part}`, value, why));
    };
    if (names.has(name)) invalid('name', name, 'must be unique');
    const volume = volumes.get(name);
    const why = 'can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode';
    if (volume === undefined) errors.push(fieldNotFound(`${place}.name`, name));
    else if (volume.persistentVolumeClaim === undefined && volume.ephemeral === undefined) invalid('name', name, why);
    if (devicePath === '') errors.push(fieldRequired(`${place}.devicePath`, ''));
    if (paths.has(devicePath)) invalid('devicePath', devicePath, 'must be unique');
    if (noBacksteps(devicePath, '').length > 0) invalid('devicePath', devicePath, "can not contain backsteps ('..')");
    else paths.add(devicePath);
    if (mounts.has(name)) invalid('name', name, 'must not already exist in volumeMounts');
    if (mountPaths.has(devicePath))
      invalid('devicePath', devicePath, 'must not already exist as a path in volumeMounts');
    if (name !== '') names.add(name);
    return errors;
  });
}
