import { type FieldError, fieldInvalid, fieldNotSupported, fieldRequired } from '../../../errors.ts';
import { configMapKey, subdomainName } from '../../../scheme/names.ts';
import { noBacksteps, requiredText } from '../volume-source-rules.ts';
import type { EnvFromSource, EnvVar, EnvVarSource } from './environment.ts';
import type { FileKeySelector, ObjectFieldSelector, ResourceFieldSelector } from './field-selectors.ts';
import { type Errors, envName, label, qualified } from './text-rules.ts';

/**
 * Validates environment variables and their sources. Source: Kubernetes apis/core/validation ValidateEnv and its kin.
 */

export const validateEnv = (variables: readonly EnvVar[], field: string): Errors =>
  variables.flatMap(({ name, value = '', valueFrom }, i) => {
    const place = `${field}[${i}]`;
    return [
      ...(name === '' ? [fieldRequired(`${place}.name`, '')] : envName(name, `${place}.name`)),
      ...(valueFrom === undefined ? [] : validateSource(valueFrom, value, `${place}.valueFrom`)),
    ];
  });

const ENV_FIELDS = [
  'metadata.name',
  'metadata.namespace',
  'metadata.uid',
  'spec.nodeName',
  'spec.serviceAccountName',
  'status.hostIP',
  'status.hostIPs',
  'status.podIP',
  'status.podIPs',
];

function validateSource(source: EnvVarSource, value: string, field: string): Errors {
  const { fieldRef, resourceFieldRef, configMapKeyRef, secretKeyRef, fileKeyRef } = source;
  const errors: FieldError[] = [];
  if (fieldRef !== undefined) errors.push(...validateFieldRef(fieldRef, ENV_FIELDS, `${field}.fieldRef`));
  if (resourceFieldRef !== undefined)
    errors.push(...validateResourceRef(resourceFieldRef, `${field}.resourceFieldRef`, { inVolume: false }));
  if (configMapKeyRef !== undefined) errors.push(...validateKeyRef(configMapKeyRef, `${field}.configMapKeyRef`));
  if (secretKeyRef !== undefined) errors.push(...validateKeyRef(secretKeyRef, `${field}.secretKeyRef`));
  if (fileKeyRef !== undefined) errors.push(...validateFileRef(fileKeyRef, `${field}.fileKeyRef`));
  const count = Object.values(source).filter((one) => one !== undefined).length;
  const known = '`fieldRef`, `resourceFieldRef`, `configMapKeyRef`, `secretKeyRef` or `fileKeyRef`';
  if (count === 0) errors.push(fieldInvalid(field, '', `must specify one of: ${known}`));
  else if (value !== '') errors.push(fieldInvalid(field, '', 'may not be specified when `value` is not empty'));
  else if (count > 1) errors.push(fieldInvalid(field, '', 'may not have more than one field specified at a time'));
  return errors;
}

/** All Pod fields that can be referenced, including their names from before v1. */
const POD_FIELDS = new Set([
  ...ENV_FIELDS,
  'metadata.annotations',
  'metadata.labels',
  'spec.restartPolicy',
  'spec.schedulerName',
  'status.phase',
  'spec.host',
]);
/** The lookahead keeps a mismatch linear. */
const SUBSCRIPTED = /^(?=.*'\]$)(.+?)\['(.*)'\]$/s;

/** Validates a reference such as `metadata.labels['app']` or `status.podIP`. `known`: the fields allowed here. */
export function validateFieldRef(
  { apiVersion = '', fieldPath }: ObjectFieldSelector,
  known: readonly string[],
  field: string,
): Errors {
  if (apiVersion === '') return [fieldRequired(`${field}.apiVersion`, '')];
  if (fieldPath === '') return [fieldRequired(`${field}.fieldPath`, '')];
  const unusable = (why: string): Errors => [
    fieldInvalid(`${field}.fieldPath`, fieldPath, `error converting fieldPath: ${why}`),
  ];
  if (apiVersion !== 'v1') return unusable(`unsupported pod version: ${apiVersion}`);
  const [, path, key = ''] = SUBSCRIPTED.exec(fieldPath) ?? [];
  if (path === 'metadata.annotations') return qualified(key.toLowerCase(), field);
  if (path === 'metadata.labels') return qualified(key, field);
  if (path !== undefined) return unusable(`field label does not support subscript: ${fieldPath}`);
  if (!POD_FIELDS.has(fieldPath)) return unusable(`field label not supported: ${fieldPath}`);
  const name = fieldPath === 'spec.host' ? 'spec.nodeName' : fieldPath;
  return known.includes(name) ? [] : [fieldNotSupported(`${field}.fieldPath`, name, known)];
}

const RESOURCE_FIELDS = ['limits', 'requests'].flatMap((part) =>
  ['cpu', 'ephemeral-storage', 'memory'].map((name) => `${part}.${name}`),
);
const SIZES = ['1', '1k', '1M', '1G', '1T', '1P', '1E', '1Ki', '1Mi', '1Gi', '1Ti', '1Pi', '1Ei'];

/** Validates a reference such as `limits.cpu`. In a volume it must name the container. */
export function validateResourceRef(
  { containerName = '', resource, divisor }: ResourceFieldSelector,
  field: string,
  { inVolume }: { readonly inVolume: boolean },
): Errors {
  const errors: FieldError[] = [];
  const isHugePages = /^(limits|requests)\.hugepages-/.test(resource);
  if (inVolume && containerName === '') errors.push(fieldRequired(`${field}.containerName`, ''));
  else if (resource === '') errors.push(fieldRequired(`${field}.resource`, ''));
  else if (!RESOURCE_FIELDS.includes(resource) && !isHugePages)
    errors.push(fieldNotSupported(`${field}.resource`, resource, RESOURCE_FIELDS));
  if (divisor === undefined || divisor === '0') return errors;
  const name = resource.slice(resource.indexOf('.') + 1);
  const refuse = (values: string, what: string): void => {
    const why = `only divisor's values ${values} are supported with the ${what} resource`;
    errors.push(fieldInvalid(`${field}.divisor`, resource, why));
  };
  if (name === 'cpu') {
    if (divisor !== '1m' && divisor !== '1') refuse('1m and 1', 'cpu');
  } else if (!SIZES.includes(divisor)) {
    if (name === 'memory') refuse(SIZES.join(', '), 'memory');
    if (name === 'ephemeral-storage') refuse(SIZES.join(', '), 'local ephemeral storage');
    if (isHugePages) refuse(SIZES.join(', '), 'hugepages');
  }
  return errors;
}

const validateKeyRef = (
  { name = '', key }: { readonly name?: string | undefined; readonly key: string },
  field: string,
): Errors => [
  ...subdomainName(name, false).map((why) => fieldInvalid(`${field}.name`, name, why)),
  ...(key === ''
    ? [fieldRequired(`${field}.key`, '')]
    : configMapKey(key).map((why) => fieldInvalid(`${field}.key`, key, why))),
];

const validateFileRef = ({ key, volumeName, path }: FileKeySelector, field: string): Errors => [
  ...(key === '' ? [fieldRequired(`${field}.key`, '')] : envName(key, `${field}.key`)),
  ...(volumeName === '' ? [fieldRequired(`${field}.volumeName`, '')] : label(volumeName, `${field}.volumeName`)),
  ...requiredText(path, `${field}.path`),
  ...noBacksteps(path, `${field}.path`),
];

export const validateEnvFrom = (sources: readonly EnvFromSource[], field: string): Errors =>
  sources.flatMap(({ prefix = '', configMapRef, secretRef }, i) => {
    const place = `${field}[${i}]`;
    const errors: FieldError[] = prefix === '' ? [] : [...envName(prefix, `${place}.prefix`)];
    if (configMapRef !== undefined) errors.push(...validateName(configMapRef.name, `${place}.configMapRef.name`));
    if (secretRef !== undefined) errors.push(...validateName(secretRef.name, `${place}.secretRef.name`));
    if (configMapRef === undefined && secretRef === undefined)
      errors.push(fieldInvalid(field, '', 'must specify one of: `configMapRef` or `secretRef`'));
    else if (configMapRef !== undefined && secretRef !== undefined)
      errors.push(fieldInvalid(field, '', 'may not have more than one field specified at a time'));
    return errors;
  });

const validateName = (name = '', field: string): Errors =>
  name === '' ? [fieldRequired(field, '')] : subdomainName(name, true).map((why) => fieldInvalid(field, name, why));
