import { type FieldError, fieldForbidden, fieldInvalid, fieldRequired } from '../../errors.ts';
import { dns1123Label, dns1123Subdomain } from '../../scheme/names.ts';
import type {
  CSIPersistentVolumeSource,
  FlexPersistentVolumeSource,
  GlusterfsPersistentVolumeSource,
  ISCSIPersistentVolumeSource,
  PersistentVolumeSpec,
  StorageOSPersistentVolumeSource,
} from './persistent-volume.ts';
import type { SecretReference } from './volume-claims.ts';
import {
  noBacksteps,
  requiredText,
  validateAwsDisk,
  validateAzureDisk,
  validateDriverName,
  validateFibreChannel,
  validateFlocker,
  validateGceDisk,
  validateHostPath,
  validateIscsiName,
  validateLun,
  validateNfs,
  validatePhoton,
  validatePortworx,
  validateQuobyte,
  validateVsphere,
} from './volume-source-rules.ts';

type Errors = readonly FieldError[];

interface SourceRule {
  readonly name: keyof PersistentVolumeSpec;
  readonly validator: (spec: PersistentVolumeSpec, field: string, volume: string) => Errors;
  /** The name of this source in the error about a second source. */
  readonly also: string;
}

function source<K extends keyof PersistentVolumeSpec>(
  name: K,
  validator: (source: NonNullable<PersistentVolumeSpec[K]>, field: string, volume: string) => Errors,
  names: { readonly also?: string; readonly own?: string } = {},
): SourceRule {
  return {
    name,
    also: names.also ?? name,
    validator: (spec, field, volume) => {
      const value = spec[name];
      return value === undefined || value === null ? [] : validator(value, `${field}.${names.own ?? name}`, volume);
    },
  };
}

/** The volume sources, in the order in which kube-apiserver checks them. */
const SOURCES: readonly SourceRule[] = [
  source('hostPath', validateHostPath),
  source('gcePersistentDisk', validateGceDisk, { own: 'persistentDisk' }),
  source('awsElasticBlockStore', validateAwsDisk),
  source('glusterfs', validateGlusterfs),
  source('flocker', validateFlocker),
  source('nfs', validateNfs),
  source('rbd', ({ monitors, image }, field) => [
    ...((monitors ?? []).length === 0 ? [fieldRequired(`${field}.monitors`, '')] : []),
    ...requiredText(image, `${field}.image`),
  ]),
  source('quobyte', validateQuobyte),
  source(
    'cephfs',
    ({ monitors }, field) => ((monitors ?? []).length === 0 ? [fieldRequired(`${field}.monitors`, '')] : []),
    { also: 'cephFS' },
  ),
  source('iscsi', validateIscsi),
  source('cinder', ({ volumeID, secretRef }, field) => [
    ...requiredText(volumeID, `${field}.volumeID`),
    ...(secretRef === undefined ? [] : wholeSecret(secretRef, `${field}.secretRef`)),
  ]),
  source('fc', validateFibreChannel),
  source('flexVolume', validateFlex),
  source('azureFile', ({ secretName, shareName, secretNamespace }, field) => [
    ...requiredText(secretName, `${field}.secretName`),
    ...requiredText(shareName, `${field}.shareName`),
    ...(secretNamespace === '' ? [fieldRequired(`${field}.secretNamespace`, '')] : []),
  ]),
  source('vsphereVolume', validateVsphere),
  source('photonPersistentDisk', validatePhoton),
  source('portworxVolume', validatePortworx),
  source('azureDisk', validateAzureDisk),
  source('scaleIO', ({ gateway, system, volumeName }, field) => [
    ...requiredText(gateway, `${field}.gateway`),
    ...requiredText(system, `${field}.system`),
    ...requiredText(volumeName, `${field}.volumeName`),
  ]),
  source('local', ({ path }, field) => [...requiredText(path, `${field}.path`), ...noBacksteps(path, `${field}.path`)]),
  source('storageos', validateStorageOs),
  source('csi', validateCsi),
];

/** Validates that exactly one source is set and that it is valid. `volume`: the name of the PersistentVolume. */
export function validateSources(spec: PersistentVolumeSpec, field: string, volume: string): Errors {
  const errors: FieldError[] = [];
  let found = 0;
  for (const { name, also, validator } of SOURCES) {
    if (spec[name] === undefined) continue;
    // kube-apiserver does not reject a FlexVolume combined with another source.
    if (found > 0 && name !== 'flexVolume') {
      errors.push(fieldForbidden(`${field}.${also}`, 'may not specify more than 1 volume type'));
      continue;
    }
    found++;
    errors.push(...validator(spec, field, volume));
    if (name === 'local' && spec.nodeAffinity === undefined)
      errors.push(fieldRequired(`${field}.nodeAffinity`, 'Local volume requires node affinity'));
  }
  return found === 0 ? [...errors, fieldRequired(field, 'must specify a volume type')] : errors;
}

function validateGlusterfs(
  { endpoints, path, endpointsNamespace }: GlusterfsPersistentVolumeSource,
  field: string,
): Errors {
  const errors = [...requiredText(endpoints, `${field}.endpoints`), ...requiredText(path, `${field}.path`)];
  if (endpointsNamespace === undefined) return errors;
  const texts =
    endpointsNamespace === ''
      ? ['if the endpointnamespace is set, it must be a valid namespace name']
      : dns1123Label(endpointsNamespace);
  return [...errors, ...texts.map((text) => fieldInvalid(`${field}.endpointsNamespace`, endpointsNamespace, text))];
}

function validateIscsi(source: ISCSIPersistentVolumeSource, field: string, volume: string): Errors {
  const { targetPortal, initiatorName, iqn, lun, chapAuthDiscovery, chapAuthSession, secretRef } = source;
  const errors = [...requiredText(targetPortal, `${field}.targetPortal`)];
  if (initiatorName !== undefined && `${volume}:${targetPortal}`.length > 64) {
    const why =
      'Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if iscsi.initiatorName is specified.';
    errors.push(fieldInvalid(`${field}.targetportal`, targetPortal, why));
  }
  errors.push(...(iqn === '' ? [fieldRequired(`${field}.iqn`, '')] : validateIscsiName(iqn, `${field}.iqn`)));
  errors.push(...validateLun(lun, `${field}.lun`));
  if ((chapAuthDiscovery === true || chapAuthSession === true) && secretRef === undefined)
    errors.push(fieldRequired(`${field}.secretRef`, ''));
  if (secretRef !== undefined) errors.push(...requiredText(secretRef.name, `${field}.secretRef.name`));
  if (initiatorName !== undefined) errors.push(...validateIscsiName(initiatorName, `${field}.initiatorname`));
  return errors;
}

function validateFlex({ driver, options = {} }: FlexPersistentVolumeSource, field: string): Errors {
  const errors = [...requiredText(driver, `${field}.driver`)];
  for (const key of Object.keys(options)) {
    const namespace = `.${(key.split('/')[0] ?? '').toLowerCase()}`;
    if (namespace.endsWith('.kubernetes.io') || namespace.endsWith('.k8s.io'))
      errors.push(fieldInvalid(`${field}.options[${key}]`, key, 'kubernetes.io and k8s.io namespaces are reserved'));
  }
  return errors;
}

function validateStorageOs(
  { volumeName = '', volumeNamespace = '', secretRef }: StorageOSPersistentVolumeSource,
  field: string,
): Errors {
  const errors: FieldError[] = [];
  if (volumeName === '') errors.push(fieldRequired(`${field}.volumeName`, ''));
  else errors.push(...dns1123Label(volumeName).map((text) => fieldInvalid(`${field}.volumeName`, volumeName, text)));
  if (volumeNamespace !== '')
    errors.push(
      ...dns1123Label(volumeNamespace).map((text) => fieldInvalid(`${field}.volumeNamespace`, volumeNamespace, text)),
    );
  return secretRef === undefined ? errors : [...errors, ...wholeSecret(secretRef, `${field}.secretRef`)];
}

function validateCsi(source: CSIPersistentVolumeSource, field: string): Errors {
  const errors = [
    ...validateDriverName(source.driver, `${field}.driver`),
    ...requiredText(source.volumeHandle, `${field}.volumeHandle`),
  ];
  // kube-apiserver does not validate nodeStageSecretRef.
  for (const name of [
    'controllerPublishSecretRef',
    'controllerExpandSecretRef',
    'nodePublishSecretRef',
    'nodeExpandSecretRef',
  ] as const) {
    const secret = source[name];
    if (secret !== undefined) errors.push(...namedSecret(secret, `${field}.${name}`));
  }
  return errors;
}

const wholeSecret = ({ name, namespace }: SecretReference, field: string): Errors => [
  ...requiredText(name, `${field}.name`),
  ...requiredText(namespace, `${field}.namespace`),
];

function namedSecret({ name = '', namespace = '' }: SecretReference, field: string): Errors {
  const validator = (value: string, rule: (value: string) => readonly string[], at: string): Errors =>
    value === '' ? [fieldRequired(at, '')] : rule(value).map((text) => fieldInvalid(at, value, text));
  return [
    ...validator(name, dns1123Subdomain, `${field}.name`),
    ...validator(namespace, dns1123Label, `${field}.namespace`),
  ];
}
