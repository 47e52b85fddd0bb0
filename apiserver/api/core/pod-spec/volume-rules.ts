import { type FieldError, fieldDuplicate, fieldForbidden, fieldInvalid, fieldRequired } from '../../../errors.ts';
import { isAmong } from '../../../scheme/lists.ts';
import { validateTemplateMetadata } from '../../../scheme/metadata.ts';
import { subdomainName } from '../../../scheme/names.ts';
import { quantityOf } from '../resource-names.ts';
import { validateClaimSpec } from '../volume-claim-rules.ts';
import type { PersistentVolumeClaimTemplate } from '../volume-claims.ts';
import {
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
} from '../volume-source-rules.ts';
import { validatePullPolicy } from './container-rules.ts';
import type { Volumes } from './mount-rules.ts';
import { validateDownwardApi, validateItems, validateProjected } from './projection-rules.ts';
import { descendingPath, type Errors, fileMode, label, unixId } from './text-rules.ts';
import type { CSIVolumeSource, FlexVolumeSource, ISCSIVolumeSource, StorageOSVolumeSource, Volume } from './volumes.ts';

/** The context of a volume. The Pods of a template have no names yet. */
interface Place {
  readonly podName: string;
}

/**
 * Validates volumes and their sources, and also returns the valid volumes. Source: Kubernetes apis/core/validation
 * ValidateVolumes.
 */
export function validateVolumes(
  volumes: readonly Volume[],
  field: string,
  place: Place,
): { readonly errors: Errors; readonly valid: Volumes } {
  const valid = new Map<string, Volume>();
  const errors: FieldError[] = [];
  const claims =
    place.podName === '' ? [] : volumes.filter((one) => one.ephemeral).map(({ name }) => `${place.podName}-${name}`);
  for (const [i, volume] of volumes.entries()) {
    const { name, persistentVolumeClaim } = volume;
    const at = `${field}[${i}]`;
    const found = [
      ...validateSource(volume, at, place),
      ...(name === '' ? [fieldRequired(`${at}.name`, '')] : label(name, `${at}.name`)),
      ...(valid.has(name) ? [fieldDuplicate(`${at}.name`, name)] : []),
    ];
    if (found.length === 0) valid.set(name, volume);
    errors.push(...found);
    const claim = persistentVolumeClaim?.claimName ?? '';
    const why = 'must not reference a PVC that gets created for an ephemeral volume';
    if (persistentVolumeClaim !== undefined && isAmong(claims, claim))
      errors.push(fieldInvalid(`${at}.persistentVolumeClaim.claimName`, claim, why));
  }
  return { errors, valid };
}

type SourceName = Exclude<keyof Volume, 'name'>;
type Validator<K extends SourceName> = (
  source: NonNullable<Volume[K]>,
  field: string,
  volume: Volume,
  place: Place,
) => Errors;
interface Row {
  readonly name: SourceName;
  /** The source's name in messages, if kube-apiserver uses a different one there. */
  readonly refusedAs: string;
  readonly validator: (volume: Volume, field: string, place: Place) => Errors;
}

function row<K extends SourceName>(
  name: K,
  validator: Validator<K>,
  names: { refusedAs?: string; validatedAs?: string } = {},
): Row {
  const { refusedAs = name, validatedAs = name } = names;
  return {
    name,
    refusedAs,
    validator: (volume, field, place) => {
      const source = volume[name];
      return source === undefined
        ? []
        : validator(source as NonNullable<Volume[K]>, `${field}.${validatedAs}`, volume, place);
    },
  };
}

const needs =
  <K extends string>(...names: readonly K[]) =>
  (source: { readonly [name in K]?: string | undefined }, field: string): Errors =>
    names.flatMap((name) => requiredText(source[name], `${field}.${name}`));

const needsMonitors = ({ monitors }: { readonly monitors: readonly string[] | null }, field: string): Errors =>
  (monitors ?? []).length === 0 ? [fieldRequired(`${field}.monitors`, '')] : [];

/** In the order in which kube-apiserver checks them; the first one that is set is used. */
const SOURCES: readonly Row[] = [
  row('emptyDir', ({ sizeLimit, mode = 0 }, field) => [
    ...(quantityOf(sizeLimit).nanos < 0n
      ? [fieldForbidden(`${field}.sizeLimit`, 'SizeLimit field must be a valid resource quantity')]
      : []),
    ...(mode < 0 || mode > 0o1777
      ? [fieldInvalid(`${field}.mode`, mode, 'must be a number between 0 and 01777 (octal), both inclusive')]
      : []),
  ]),
  row('hostPath', validateHostPath),
  row('gitRepo', ({ repository, directory = '' }, field) => [
    ...requiredText(repository, `${field}.repository`),
    ...descendingPath(directory, `${field}.directory`),
  ]),
  row('gcePersistentDisk', validateGceDisk, { validatedAs: 'persistentDisk' }),
  row('awsElasticBlockStore', validateAwsDisk),
  row('secret', ({ secretName, defaultMode, defaultUser, items = [] }, field) => [
    ...requiredText(secretName, `${field}.secretName`),
    ...fileMode(defaultMode, `${field}.defaultMode`),
    ...unixId(defaultUser, `${field}.defaultUser`),
    ...validateItems(items, `${field}.items`),
  ]),
  row('nfs', validateNfs),
  row('iscsi', validateIscsi),
  row('glusterfs', needs('endpoints', 'path')),
  row('flocker', validateFlocker),
  row('persistentVolumeClaim', needs('claimName')),
  row('rbd', (source, field) => [...needsMonitors(source, field), ...requiredText(source.image, `${field}.image`)]),
  row('cinder', ({ volumeID, secretRef }, field) => [
    ...requiredText(volumeID, `${field}.volumeID`),
    ...(secretRef === undefined ? [] : requiredText(secretRef.name, `${field}.secretRef.name`)),
  ]),
  row('cephfs', needsMonitors, { refusedAs: 'cephFS' }),
  row('quobyte', validateQuobyte),
  row('downwardAPI', validateDownwardApi, { refusedAs: 'downwarAPI' }),
  row('fc', validateFibreChannel),
  row('flexVolume', validateFlexVolume),
  row('configMap', ({ name, defaultMode, defaultUser, items = [] }, field) => [
    ...requiredText(name, `${field}.name`),
    ...fileMode(defaultMode, `${field}.defaultMode`),
    ...unixId(defaultUser, `${field}.defaultUser`),
    ...validateItems(items, `${field}.items`),
  ]),
  row('azureFile', needs('secretName', 'shareName')),
  row('vsphereVolume', validateVsphere),
  row('photonPersistentDisk', validatePhoton),
  row('portworxVolume', validatePortworx),
  row('azureDisk', validateAzureDisk),
  row('storageos', validateStorageOs),
  row('projected', validateProjected),
  row('scaleIO', needs('gateway', 'system', 'volumeName')),
  row('csi', validateCsi),
  row('ephemeral', ({ volumeClaimTemplate }, field, { name }, { podName }) => [
    ...(volumeClaimTemplate === undefined
      ? [fieldRequired(`${field}.volumeClaimTemplate`, '')]
      : validateClaimTemplate(volumeClaimTemplate, `${field}.volumeClaimTemplate`)),
    ...validateClaimName(podName, name, field.slice(0, -'.ephemeral'.length)),
  ]),
  row('image', ({ reference, pullPolicy }, field) => [
    ...requiredText(reference, `${field}.reference`),
    ...validatePullPolicy(pullPolicy, `${field}.pullPolicy`),
  ]),
];

function validateSource(volume: Volume, field: string, place: Place): Errors {
  const given = SOURCES.filter(({ name }) => volume[name] !== undefined);
  const [first, ...others] = given;
  if (first === undefined) return [fieldRequired(field, 'must specify a volume type')];
  const why = 'may not specify more than 1 volume type';
  return [
    ...first.validator(volume, field, place),
    ...others.map(({ refusedAs }) => fieldForbidden(`${field}.${refusedAs}`, why)),
  ];
}

function validateIscsi(source: ISCSIVolumeSource, field: string, { name }: Volume): Errors {
  const { targetPortal, iqn, lun, initiatorName } = source;
  const needsSecret = (source.chapAuthDiscovery || source.chapAuthSession) && source.secretRef === undefined;
  const tooLong =
    'Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if iscsi.initiatorName is specified.';
  return [
    ...requiredText(targetPortal, `${field}.targetPortal`),
    ...(iqn === '' ? [fieldRequired(`${field}.iqn`, '')] : validateIscsiStart(iqn, `${field}.iqn`)),
    ...validateLun(lun, `${field}.lun`),
    ...(needsSecret ? [fieldRequired(`${field}.secretRef`, '')] : []),
    ...(initiatorName === undefined ? [] : validateIscsiStart(initiatorName, `${field}.initiatorname`)),
    ...(initiatorName !== undefined && `${name}:${targetPortal}`.length > 64
      ? [fieldInvalid(field.replace(/iscsi$/, 'name'), name, tooLong)]
      : []),
  ];
}

const validateIscsiStart = (name: string, field: string): Errors =>
  /^(iqn|eui|naa)/.test(name)
    ? validateIscsiName(name, field)
    : [fieldInvalid(field, name, 'must be valid format starting with iqn, eui, or naa')];

function validateFlexVolume({ driver, options = {} }: FlexVolumeSource, field: string): Errors {
  return [
    ...requiredText(driver, `${field}.driver`),
    ...Object.keys(options)
      .filter((key) => /\.(kubernetes|k8s)\.io$/.test(`.${(key.split('/')[0] ?? '').toLowerCase()}`))
      .map((key) => fieldInvalid(`${field}.options[${key}]`, key, 'kubernetes.io and k8s.io namespaces are reserved')),
  ];
}

function validateStorageOs({ volumeName, volumeNamespace, secretRef }: StorageOSVolumeSource, field: string): Errors {
  return [
    ...(volumeName ? label(volumeName, `${field}.volumeName`) : [fieldRequired(`${field}.volumeName`, '')]),
    ...(volumeNamespace ? label(volumeNamespace, `${field}.volumeNamespace`) : []),
    ...(secretRef === undefined ? [] : requiredText(secretRef.name, `${field}.secretRef.name`)),
  ];
}

function validateCsi({ driver, nodePublishSecretRef: secret }: CSIVolumeSource, field: string): Errors {
  const errors = [...validateDriverName(driver, `${field}.driver`)];
  if (secret === undefined) return errors;
  const { name = '' } = secret;
  if (name === '') return [...errors, fieldRequired(`${field}.nodePublishSecretRef.name`, '')];
  return [...errors, ...subdomainName(name, false).map((why) => fieldInvalid(`${field}.name`, name, why))];
}

/** A template may set only labels and annotations in metadata. */
function validateClaimTemplate({ metadata, spec }: PersistentVolumeClaimTemplate, field: string): Errors {
  return [...validateTemplateMetadata(metadata, `${field}.metadata`), ...validateClaimSpec(spec, `${field}.spec`)];
}

function validateClaimName(podName: string, volume: string, field: string): Errors {
  if (podName === '' || volume === '') return [];
  const name = `${podName}-${volume}`;
  return subdomainName(name, false).map((why) =>
    fieldInvalid(`${field}.name`, volume, `PVC name ${JSON.stringify(name)}: ${why}`),
  );
}
